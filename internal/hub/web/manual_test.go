package web_test

import (
	"io/fs"
	"net/http"
	"path"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/docs"
)

func TestEveryPageOfTheManualIsServed(t *testing.T) {
	t.Parallel()

	s := newSite(t)

	names, err := fs.Glob(docs.Files, "*/*.md")
	must(t, err)

	for _, name := range append(names, "ARCHITECTURE.md") {
		slug := strings.TrimSuffix(strings.ToLower(path.Base(name)), ".md")

		if w := s.send("GET", "/docs/"+slug, nil); w.Code != http.StatusOK {
			t.Errorf("/docs/%s: got status %d, want 200; add %s to manualFiles", slug, w.Code, name)
		}
	}
}
