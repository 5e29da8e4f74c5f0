// Package hubtest starts whole hubs for tests, in the test's own process.
package hubtest

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/engine/skillserver"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/storetest"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const checkedEvents = 1000

// isScanner says that this test program can act as the scanner. Any other would run all its tests again for each scan.
var isScanner bool

// Main runs the tests of a package whose hubs scan. A hub starts its own program as the scanner, which is then the test program.
func Main(m *testing.M) {
	sandbox.Init()
	skillserver.Init()

	if len(os.Args) > 1 && os.Args[1] == "scan" {
		if err := checks.Serve(context.Background(), os.Stdin, os.Stdout, "test"); err != nil {
			os.Exit(1)
		}

		return
	}

	isScanner = true

	m.Run()
}

// Hub is a hub with its log.
type Hub struct {
	*app.Hub

	Logged Log
}

// New returns an empty hub that connects to nothing, and is closed when the test ends. The flags of `mcphub serve` change
// its settings. Its background work only runs when the test asks for it, with Jobs.Drain, Jobs.RunTask, or Jobs.Start.
// Without Main, it runs only the quick checks.
func New(t testing.TB, flags ...string) *Hub {
	t.Helper()

	data := t.TempDir()
	storetest.Create(t, filepath.Join(data, config.DatabaseFile))

	defaults := []string{"--data", data, "--starter=false", "--vectors=none", "--offline", "--osv-url=off"}
	if !isScanner {
		defaults = append(defaults, "--scan=quick")
	}

	c, err := config.Parse(append(defaults, flags...)...)
	if err != nil {
		t.Fatal(err)
	}

	c.Relaxed = true

	h := &Hub{}

	log, err := app.NewLog(c, &h.Logged)
	if err != nil {
		t.Fatal(err)
	}

	h.Hub, err = app.New(t.Context(), c, log)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(h.Close)
	t.Cleanup(func() { h.checkAuditLog(t) })

	return h
}

// checkAuditLog fails the test if it has recorded an action for which the site has no sentence.
func (h *Hub) checkAuditLog(t testing.TB) {
	events, err := h.Store.SearchEvents(context.Background(), core.EventQuery{Limit: checkedEvents})
	if err != nil {
		return // Some tests break the database.
	}

	for _, e := range events {
		if !view.HasSentence(e.Action) {
			t.Errorf("the action %q has no sentence: add one to web/view/event_sentences.go", e.Action)
			return
		}
	}
}

// Log is the text of a log. A test can read it while the hub writes.
type Log struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write implements io.Writer.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.text.Write(p)
}

// String returns all lines so far.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.text.String()
}
