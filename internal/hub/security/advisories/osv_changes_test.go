package advisories_test

import (
	"archive/zip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
)

func TestDownloadOnlyChanges(t *testing.T) {
	now := time.Now().UTC().Truncate(time.Second)
	entries := []*osv.Entry{osvtest.Entry("GHSA-1", osv.NPM, "lib", "1.0.0", now.Add(-time.Hour))}

	var (
		asked  []string
		broken string
	)

	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		file := path.Base(r.URL.Path)
		asked = append(asked, file)

		if file == broken {
			http.NotFound(w, r)
			return
		}

		w.Header().Set("Last-Modified", now.Format(http.TimeFormat))

		export := zip.NewWriter(w)

		for _, e := range entries {
			switch file {
			case "modified_id.csv":
				fmt.Fprintf(w, "%s,%s\n", e.Modified.Format(time.RFC3339Nano), e.ID)
			case e.ID + ".json":
				_, _ = w.Write(core.JSON(e))
			case "all.zip":
				one, _ := export.Create(e.ID + ".json")
				_, _ = one.Write(core.JSON(e))
			}
		}

		if file == "all.zip" {
			_ = export.Close()
		}
	}))
	defer web.Close()

	h := newHub(t, openStore(t))
	h.OSVURL, h.Ecosystems, h.HTTP = web.URL, []string{osv.NPM}, web.Client()

	download := func(added, want string) {
		t.Helper()

		if asked = nil; added != "" {
			entries = append([]*osv.Entry{osvtest.Entry(added, osv.NPM, "lib", "2.0.0", now)}, entries...)
		}

		_, err := h.Download(t.Context(), admin)
		if got := strings.Join(asked, " "); err != nil || got != want || !strings.Contains(h.lookUp(t), added) {
			t.Fatalf("asked for %q, want %q: %v, %s", got, want, err, h.lookUp(t))
		}
	}

	download("", "all.zip")
	download("GHSA-2", "modified_id.csv GHSA-2.json")
	download("", "modified_id.csv")

	broken = "GHSA-3.json"

	download("GHSA-3", "modified_id.csv GHSA-3.json all.zip")

	broken = "modified_id.csv"

	download("GHSA-4", "modified_id.csv all.zip")

	h.ahead = 4 * 24 * time.Hour

	download("", "all.zip")
}
