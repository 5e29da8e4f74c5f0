package publishcmd

import (
	"context"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
)

// TestWizard answers every question with Enter, but names a file instead of a command: init starts it with its runner, and adds
// its tools.
func TestWizard(t *testing.T) {
	// The form listens for signals. The goroutine that delivers them must start outside of synctest, because it never ends.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	signal.Stop(signals)

	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // The timers of the cursor must end before the test does.

		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "server.mjs"), nil, 0o644); err != nil {
			t.Fatal(err)
		}

		in, keys := io.Pipe()
		defer in.Close()

		go func() {
			for _, k := range []string{"\r", "\r", "\r", "\r", "\r", "server.mjs", "\r", "\r"} {
				time.Sleep(700 * time.Millisecond) // The form discards what is typed before it is drawn.

				if _, err := io.WriteString(keys, k); err != nil {
					return
				}
			}
		}()

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		o := &initOptions{name: "@acme/weather", version: "1.0.0", App: app.NewApp(&app.Env{
			IO: &term.IO{In: in, Out: io.Discard, Err: io.Discard}, Dir: dir, UserHome: dir, Getenv: func(string) string { return "" },
		})}
		if err := o.wizard(ctx); err != nil {
			t.Fatal(err)
		}

		m, err := o.build()
		if err != nil {
			t.Fatal(err)
		}

		spec := m.Servers["default"]
		if diff := cmp.Diff([]string{"node", "${bundle}/server.mjs"}, append([]string{spec.Command}, spec.Args...)); diff != "" || !o.probe {
			t.Errorf("probe %t (-want +got):\n%s", o.probe, diff)
		}
	})
}
