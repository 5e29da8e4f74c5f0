package pypi

import (
	"strings"
	"sync"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi/wheel"
)

// TestGatheredReleasesKeepTheEra: an index with only the gathered releases, and a newer one for another server, gives the same choice.
func TestGatheredReleasesKeepTheEra(t *testing.T) {
	const server, newer = "server 1.0 2026-01-10 | mcp\n", "mcp 2.0 2026-07-01\n"

	w, _ := parseWorld(server + newer + "mcp 1.2 2026-01-01\nmcp 1.9 2026-09-01")
	connected, _ := serve(t, w)

	var mu sync.Mutex

	carried, files := server+newer, 0

	_, err := connected.Gather(t.Context(), Package{Name: "server", Version: "1.0"}, []wheel.Python{linux()},
		func(item fetch.Item, _ string, download func() (*fetch.Archive, error)) error {
			mu.Lock()
			defer mu.Unlock()

			if item.Name != "server" {
				carried += item.Name + " " + item.Version + " " + item.Released[:10] + "\n"
			}

			if download != nil {
				files++
			}

			return nil
		})
	if err != nil || files != 2 {
		t.Fatalf("%d files, %v", files, err)
	}

	w, _ = parseWorld(strings.TrimSpace(carried))
	isolated, _ := serve(t, w)

	l, err := isolated.Resolve(t.Context(), Package{Name: "server", Version: "1.0"})
	if err != nil {
		t.Fatal(err)
	}

	if got := here(t, l, linux()); got != "mcp 1.9, server 1.0" {
		t.Errorf("%s from\n%s", got, carried)
	}
}
