package templates_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/templates"
)

var values = templates.Values{Name: "acme/words", Version: "1.0.0", Description: `Counts "words".`, Transport: templates.Stdio}

func TestBuiltin(t *testing.T) {
	for _, language := range templates.Languages {
		for _, transport := range []string{templates.Stdio, templates.HTTP} {
			v := values
			v.Transport = transport

			files, err := templates.Builtin(language, v)
			if err != nil {
				t.Fatal(err)
			}

			for _, f := range files {
				if bytes.Contains(f.Data, []byte("{{mcpm")) {
					t.Errorf("%s %s: %s has a placeholder", language, transport, f.Path)
				}
			}

			m, issues, err := manifest.Parse(files[slices.IndexFunc(files, func(f templates.File) bool { return f.Path == "mcp.json" })].Data)
			if err != nil || core.HasErrors(append(issues, m.Validate(manifest.ForPublish)...)) || (m.Servers["default"].Listen != "") != (transport == templates.HTTP) {
				t.Errorf("%s %s: %v, %v", language, transport, issues, err)
			}
		}
	}
}

// archive returns a zip of names and contents. A content that starts with "->" is a link.
func archive(pairs ...string) []byte {
	var b bytes.Buffer

	w := zip.NewWriter(&b)

	for pair := range slices.Chunk(pairs, 2) {
		header := &zip.FileHeader{Name: pair[0]}
		if strings.HasPrefix(pair[1], "->") {
			header.SetMode(fs.ModeSymlink)
		}

		f, _ := w.CreateHeader(header) // A buffer does not fail.
		fmt.Fprint(f, pair[1])
	}

	_ = w.Close()

	return b.Bytes()
}

func TestPlaceholders(t *testing.T) {
	const text = "{{mcpm:base}} {{mcpm:description}} ${{ other }}\n{{mcpm:http}}http\n{{mcpm:stdio}}stdio\n"

	files, err := templates.FromArchive(archive("a.json.tmpl", text, "b.md", text, "c.png", "\x00"+text), values)
	if err != nil {
		t.Fatal(err)
	}

	for i, want := range []string{"a.json words Counts \\\"words\\\". ${{ other }}\nstdio\n", "b.md words Counts \"words\". ${{ other }}\nstdio\n", "c.png \x00" + text} {
		if got := files[i].Path + " " + string(files[i].Data); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRefusedTemplates(t *testing.T) {
	var many []string
	for i := range 1001 {
		many = append(many, fmt.Sprint(i), "")
	}

	long := values
	long.Description = strings.Repeat("x", 1000)

	for name, pairs := range map[string][]string{
		"a link": {"key", "->../secret"}, "a parent": {"../x", ""}, "Git's settings": {"sub/.GIT/config", ""}, "a Git file": {".git.tmpl", ""},
		"a short name": {"GIT~1/config", ""}, "a dot": {".git..tmpl", ""}, "twice": {"a", "", "A.tmpl", ""}, "many": many,
		"growth": {"a", strings.Repeat("{{mcpm:description}}", 20_000)},
	} {
		if _, err := templates.FromArchive(archive(pairs...), long); core.KindOf(err) == "" {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestParseSource(t *testing.T) {
	for text, valid := range map[string]bool{
		"https://acme.example/a/b.git#v1::path:x/y": true, "git@acme.example:a/b": true, "git+ssh://git@acme.example/a": true, "file:///srv/a": true,
		"rust": false, "ext::sh -c id": false, "--upload-pack=x": false, "ssh://-oProxyCommand=x/a": false, "https://acme.example/a#-x": false,
		"https://acme.example/a#a:b": false, "https://acme.example/a#::path:../x": false, "https://me:secret@acme.example/a": false,
	} {
		if _, err := templates.ParseSource(text); (err == nil) != valid {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestWriteFollowsNoLink(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()

	for name, target := range map[string]string{"src": outside, "README.md": filepath.Join(outside, "file")} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Skip("this account cannot create links:", err)
		}
	}

	if err := templates.Write(dir, []templates.File{{Path: "src/index.ts"}}); core.KindOf(err) != core.Exists {
		t.Error(err)
	}

	if err := templates.Write(dir, []templates.File{{Path: "README.md"}}); err != nil {
		t.Error(err)
	}

	if written, _ := os.ReadDir(outside); len(written) > 0 {
		t.Errorf("wrote %v", written)
	}
}

func FuzzArchive(f *testing.F) {
	f.Add(archive("a/b.tmpl", "{{mcpm:stdio}}{{mcpm:name}}"))

	f.Fuzz(func(t *testing.T, data []byte) {
		files, _ := templates.FromArchive(data, values)
		for _, file := range files {
			if !filepath.IsLocal(file.Path) {
				t.Error(file.Path)
			}
		}
	})
}
