package files_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/format/findings"
)

func TestMemoReadsEachDependencyOnce(t *testing.T) {
	memo := t.TempDir()

	// scan returns the files that a check reads, and those in which it reports the word bad.
	scan := func(kind findings.PartKind, own, rules string, failure error, texts ...string) string {
		part := findings.Part{Kind: kind, Name: own, Dir: t.TempDir(), Own: []string{own}}

		for _, text := range texts {
			name, text, _ := strings.Cut(text, "=")
			path := filepath.Join(part.Dir, name)

			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
				t.Fatal(err)
			}
		}

		var read, reported []string

		check := findings.Check{Name: "words", Run: func(ctx context.Context, t *findings.Target) ([]findings.Finding, error) {
			found, err := files.Inspect(ctx, t, func(f files.File) ([]findings.Finding, error) {
				read = append(read, f.Path)

				if text, err := f.Read(); err != nil || string(text.Bytes) != "bad" {
					return nil, err
				}

				return []findings.Finding{f.Place(findings.Finding{Rule: "words/bad"}, 1, "")}, nil
			})

			return found, errors.Join(err, failure)
		}}

		found, _ := (&files.Memo{Dir: memo}).Remembering(check, rules).Run(t.Context(), &findings.Target{Parts: []findings.Part{part}})
		for _, f := range found {
			if reported = append(reported, f.File); f.Part != own {
				t.Errorf("%+v is in the part of another scan", f)
			}
		}

		slices.Sort(reported)

		return strings.ReplaceAll(strings.Join(read, " ")+" | "+strings.Join(reported, " "), "node_modules", "n")
	}

	const a, b, lib = "node_modules/a", "node_modules/b", "node_modules/lib/x.js"

	for i, step := range [][2]string{
		{scan(findings.NPM, a, "1", errors.New("it broke"), a+"/i.js=ok", lib+"=bad"), "n/a/i.js n/lib/x.js | n/lib/x.js"},
		{scan(findings.NPM, a, "1", nil, a+"/i.js=ok", lib+"=bad"), "n/a/i.js n/lib/x.js | n/lib/x.js"},
		{scan(findings.NPM, b, "1", nil, b+"/i.js=ok", b+"/"+lib+"=bad"), "n/b/i.js | n/b/n/lib/x.js"},
		{scan(findings.NPM, b, "1", nil, lib+"=fun"), "n/lib/x.js | "},
		{scan(findings.NPM, b, "2", nil, lib+"=bad"), "n/lib/x.js | n/lib/x.js"},
		{scan(findings.NPM, "node_modules/lib", "1", nil, lib+"=bad"), "n/lib/x.js | n/lib/x.js"},
		{scan(findings.PyPI, "a", "1", nil, "a/i.py=ok", "lib/x.py=bad", "six.py=ok"), "a/i.py lib/x.py six.py | lib/x.py"},
		{scan(findings.PyPI, "b", "1", nil, "b/i.py=ok", "lib/x.py=bad"), "b/i.py | lib/x.py"},
	} {
		if step[0] != step[1] {
			t.Errorf("scan %d: %q, want %q", i+1, step[0], step[1])
		}
	}
}
