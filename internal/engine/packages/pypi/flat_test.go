package pypi

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

// TestFlat: packages come from a directory and from a page with the files of many projects, without any index.
func TestFlat(t *testing.T) {
	w, _ := parseWorld("a 1.0 | b & other-name\nb 1.0\nb 2.0\nother-name 1.5")
	dir := t.TempDir()

	for _, name := range []string{"a 1.0", "b 1.0", "b 2.0"} {
		project, version, _ := strings.Cut(name, " ")

		file := filepath.Join(dir, project+"-"+version+"-py3-none-any.whl")
		if err := os.WriteFile(file, w[name].wheel(project, version), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if err := os.WriteFile(filepath.Join(dir, "readme.txt"), []byte("wheels"), 0o600); err != nil {
		t.Fatal(err)
	}

	e, base := serve(t, http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/all.html" {
			w.ServeHTTP(out, r)
			return
		}

		fmt.Fprintf(out, `<a href="/files/other-name%%201.5/other_name-1.5-py3-none-any.whl#sha256=%x">x</a><a href="unrelated-1.0.tar.gz">y</a>`,
			sha256.Sum256(w["other-name 1.5"].wheel("other-name", "1.5")))
	}))

	e.Store = contentstore.Store{Dir: t.TempDir()}
	e.Indexes = []Index{{URL: FileURL(dir), Flat: true}, {URL: strings.TrimSuffix(base, "/simple") + "/all.html", Flat: true}}

	l, err := e.Resolve(t.Context(), Package{Name: "a"})
	if err != nil {
		t.Fatal(says(err))
	}

	if got := slices.Sorted(maps.Keys(l.Packages)); !slices.Equal(got, []string{"a", "b", "other-name"}) || !strings.Contains(string(l.Packages["b"]), `"2.0"`) {
		t.Errorf("%v, b is %s", got, l.Packages["b"])
	}

	if _, err := install(t, e, l.Packages); err != nil {
		t.Fatal(says(err))
	}

	if _, err := e.Resolve(t.Context(), Package{Name: "missing"}); core.KindOf(err) != core.NotFound {
		t.Errorf("a package that is nowhere: %v", err)
	}
}
