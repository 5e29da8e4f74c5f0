package pypi

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages/build"
	machine "github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
	"github.com/mcphub/mcphub/internal/format/pep508"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

var update = flag.Bool("update", false, "ask uv for the expected choices")

// TestChoices compares chosen releases with those of uv in testdata/choices.txt. Each part has an index, the requirements
// after "?", and the choice of uv after "=".
func TestChoices(t *testing.T) { compare(t, "testdata/choices.txt", false) }

// TestRandomChoices does the same with random dependencies.
func TestRandomChoices(t *testing.T) {
	testenv.Slow(t, "compares thousands of cases")

	writeRandom(t, "testdata/random.txt", 300, "a b", []string{""})
	compare(t, "testdata/random.txt", false)
}

// TestSourceChoices does the same with releases that must be built, or that cannot be used on Linux.
func TestSourceChoices(t *testing.T) {
	testenv.Slow(t, "compares thousands of cases")

	writeRandom(t, "testdata/sources.txt", 150, "a", []string{
		"", "", "static ", "tag:py3-none-win_amd64 ", "static tag:py3-none-win_amd64 ", "static tag:py3-none-any ",
	})
	compare(t, "testdata/sources.txt", true)
}

// writeRandom writes random parts if the expected choices are updated. files are the kinds of releases.
func writeRandom(t *testing.T, path string, parts uint64, asked string, files []string) {
	t.Helper()

	if !*update {
		return
	}

	var b strings.Builder
	for seed := range parts {
		fmt.Fprintf(&b, "# seed %d\n%s? %s\n\n", seed, random(seed, files), asked)
	}

	if err := os.WriteFile(path, []byte(strings.TrimSuffix(b.String(), "\n")), 0o644); err != nil {
		t.Fatal(err)
	}
}

// compare compares choices. With builds, releases may be source distributions.
func compare(t *testing.T, path string, builds bool) {
	t.Helper()

	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	parts := strings.Split(strings.TrimSpace(string(raw)), "\n\n")
	same := 0

	for i, part := range parts {
		w, lines := parseWorld(part)
		e, index := serve(t, w)

		if builds {
			home := machine.Home{Dir: t.TempDir()}
			e.Store = contentstore.Store{Dir: t.TempDir()}
			e.Build = &build.Builder{Consent: &build.Consent{Allow: true, Home: func() (machine.Home, error) { return home, nil }}}
		}

		var (
			asked []string
			want  string
		)

		for _, line := range lines {
			if text, ok := strings.CutPrefix(line, "? "); ok {
				asked = strings.Fields(text)
			}

			if text, ok := strings.CutPrefix(line, "= "); ok {
				want = text
			}
		}

		if *update {
			want = askUV(t, index, asked, builds)
			head, _, _ := strings.Cut(part, "\n= ")
			parts[i] = head + "\n= " + want
		}

		got := choice(t, e, asked)
		if reason, failed := strings.CutPrefix(got, "none "); failed && want == "none" {
			got = "none"

			t.Logf("%s: %s", lines[0], reason)
		}

		if got == want {
			same++
			continue
		}

		t.Errorf("%s: %s\nwant %s", lines[0], got, want)
	}

	t.Logf("%d of %d like uv", same, len(parts))

	if *update {
		if err := os.WriteFile(path, []byte(strings.Join(parts, "\n\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// choice returns what the engine chooses for Linux, or "none" with the error.
func choice(t *testing.T, e *Engine, asked []string) string {
	t.Helper()

	first, err := pep508.ParseRequirement(asked[0])
	if err != nil {
		t.Fatal(err)
	}

	p := Package{Name: first.Name, With: asked[1:]}
	if len(first.Extras) > 0 {
		p.Extras = "[" + strings.Join(first.Extras, ",") + "]"
	}

	if exact, ok := strings.CutPrefix(first.Range.String(), "=="); ok && !strings.HasPrefix(exact, "=") {
		p.Version = exact
	} else if len(first.Range) > 0 {
		p.With = append(p.With, asked[0])
	}

	l, err := e.Resolve(t.Context(), p)
	if err != nil {
		return "none " + says(err)
	}

	return here(t, l, linux())
}

// askUV returns what uv chooses.
func askUV(t *testing.T, index string, asked []string, builds bool) string {
	t.Helper()

	cmd := exec.Command("uv", "pip", "compile", "-", "--no-config", "--no-cache", "--default-index", index, "--no-header", "--no-annotate", "--quiet",
		"--python-version", "3.11.7", "--python-platform", "x86_64-manylinux_2_40", "--no-strip-extras")
	if !builds {
		cmd.Args = append(cmd.Args, "--no-build")
	}

	cmd.Stdin = strings.NewReader(strings.Join(asked, "\n"))
	cmd.Env = slices.DeleteFunc(os.Environ(), func(kv string) bool { return strings.HasPrefix(kv, "UV_") })

	out, err := cmd.Output()
	if err != nil {
		return "none"
	}

	var names []string

	for line := range strings.Lines(string(out)) {
		name, version, _ := strings.Cut(strings.TrimSpace(line), "==")
		name, _, _ = strings.Cut(name, "[")
		names = append(names, name+" "+version)
	}

	return strings.Join(names, ", ")
}

// random returns an index with a few projects that need each other.
func random(seed uint64, files []string) string {
	r := rand.New(rand.NewPCG(seed, 27))
	names := strings.Split("abcdefg", "")[:4+r.IntN(4)]

	var b strings.Builder

	for _, name := range names {
		for v := 1; v <= 1+r.IntN(4); v++ {
			kind := files[0]
			if len(files) > 1 {
				kind = files[r.IntN(len(files))]
			}

			fmt.Fprintf(&b, "%s %d.0 %s|", name, v, kind)

			separator := " "

			for _, other := range names {
				if other != name && r.IntN(len(names)) < 2 {
					operator := []string{">=", "<=", "==", "!=", ">", "<"}[r.IntN(6)]
					fmt.Fprintf(&b, "%s%s%s%d", separator, other, operator, 1+r.IntN(4))

					separator = " & "
				}
			}

			b.WriteString("\n")
		}
	}

	return b.String()
}
