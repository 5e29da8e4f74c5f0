package snippet_test

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// brief returns a server on one line.
func brief(s snippet.Server) string {
	var b strings.Builder
	if s.Name != "" {
		b.WriteString(s.Name + ": ")
	}

	if s.Problem != nil {
		return b.String() + "! " + s.Problem.Error()
	}

	b.WriteString(s.Type + " " + s.ID + s.Extras)

	if s.Version != "" {
		b.WriteString(" " + s.Version)
	}

	for _, f := range []struct{ name, value string }{
		{"path", s.Path}, {"registry", s.Registry}, {"python", s.Python}, {"with", strings.Join(s.With, " ")}, {"command", s.Command}, {"by", s.Transport},
	} {
		if f.value != "" {
			b.WriteString(" " + f.name + "=" + f.value)
		}
	}

	if len(s.Args) > 0 {
		fmt.Fprintf(&b, " %q", s.Args)
	}

	for _, m := range s.Mounts {
		fmt.Fprintf(&b, " mount=%+v", m)
	}

	for _, o := range s.Options {
		b.WriteString(" option" + o)
	}

	for _, in := range s.Inputs {
		b.WriteString("\n   ")

		if in.Header {
			b.WriteString(" header")
		}

		if in.Secret {
			b.WriteString(" secret")
		}

		b.WriteString(" " + in.Name + "=" + in.Prefix + in.Value)

		if in.Value == "" {
			b.WriteString(strings.TrimRight("? "+in.Example, " "))
		}
	}

	return strings.TrimSpace(b.String())
}

func briefs(all []snippet.Server, err error) string {
	if err != nil {
		return "error: " + err.Error()
	}

	lines := make([]string, len(all))
	for i, s := range all {
		lines[i] = brief(s)
	}

	return strings.Join(lines, "\n")
}

// TestREADMEs has snippets of the forms that READMEs of popular servers show. Each is read as text and, if it is a
// command, as the words that a shell makes of it.
func TestREADMEs(t *testing.T) {
	const file = "testdata/readmes.txt"

	golden, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	var out strings.Builder

	for _, example := range strings.Split("\n"+string(golden), "\n### ")[1:] {
		title, rest, _ := strings.Cut(example, "\n")
		text, want, _ := strings.Cut(rest+"\n", "\n=>\n")
		got := briefs(snippet.ParseText([]byte(text)))

		if want = strings.TrimSpace(want); got != want && !*update {
			t.Errorf("%s\n%s", title, cmp.Diff(want, got))
		}

		if one := briefs(snippet.Parse([]string{text})); one != got {
			t.Errorf("%s as one argument:\n%s", title, cmp.Diff(got, one))
		}

		if !snippet.Is(text) {
			t.Errorf("%s: Is returns false", title)
		}

		fmt.Fprintf(&out, "### %s\n%s\n=>\n%s\n", title, text, got)
	}

	if *update {
		if err := os.WriteFile(file, []byte(out.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
