package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const good = `{"servers": [{"server": {"name": "io.github.acme/weather", "description": "Tells the weather", "version": "1.0.0"}}]}`

// TestImportReports: the exit code says whether each path had something to import, and names from catalogs cannot
// control the terminal.
func TestImportReports(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	path := func(name, text string) string {
		p := filepath.Join(dir, name)
		if err := os.WriteFile(p, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		return p
	}

	valid := path("good.json", good)
	broken := path("broken.json", "{\n  \"servers\": [\n    {\"name\": \"io.github.acme/weather\",}\n  ]\n}")
	hostile := path("hostile.json", `{"servers": [{"server": {"name": "io.x/\u001b[31mred\nimported\tio.y/fake\u202e", "description": "d", "version": "1.0.0"}}]}`)

	for _, tt := range []struct {
		name, in   string
		args       []string
		code       int
		out, wrong string
	}{
		{"a good file", "", []string{valid}, 0, "1 imported", ""},
		{"standard input", "\ufeff" + good, []string{"-"}, 0, "1 imported", ""},
		{"a broken file", "", []string{broken}, 1, "invalid JSON on line 3, column 39: invalid character '}'", "nothing could be imported from " + broken},
		{"a good and a broken file", "", []string{valid, broken}, 1, "1 imported", "nothing could be imported from " + broken},
		{"HTML", "<!doctype html>", []string{"-"}, 1, "invalid JSON on line 1, column 1", "nothing could be imported from -"},
		{
			"an entry without a name", strings.Replace(good, "[", `[{"server": {"description": "a", "version": "1"}}, `, 1),
			[]string{"-"}, 0, "(in standard input[0])", "",
		},
		{"an empty directory", "", []string{t.TempDir()}, 1, "", "has no catalog entries"},
		{"escape codes", "", []string{hostile}, 1, "refused  io.x/red imported io.y/fake ", ""},
	} {
		var out, errs bytes.Buffer

		code := run(t.Context(), append([]string{"import", "--data", t.TempDir()}, tt.args...), strings.NewReader(tt.in), &out, &errs)
		if code != tt.code || !strings.Contains(out.String(), tt.out) ||
			!strings.Contains(errs.String(), tt.wrong) || strings.ContainsAny(out.String(), "\x1b\u202e") {
			t.Errorf("%s: exit %d\n%q\n%q", tt.name, code, out.String(), errs.String())
		}
	}
}
