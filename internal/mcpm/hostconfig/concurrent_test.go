package hostconfig_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
)

// TestApplicationWritesMeanwhile: an application saves its settings after mcpm read the file and before it writes. The
// clock is called in between, for the backup.
func TestApplicationWritesMeanwhile(t *testing.T) {
	names := []core.Name{"acme/db"}

	global := func(r *hostconfig.Registrar) store.Project { return r.Home.Global() }
	for name, edit := range map[string]func(r *hostconfig.Registrar) ([]hostconfig.Change, error){
		"register": func(r *hostconfig.Registrar) ([]hostconfig.Change, error) {
			return r.Register(global(r), []core.Name{"acme/mail"})
		},
		"unregister": func(r *hostconfig.Registrar) ([]hostconfig.Change, error) { return r.Unregister(global(r), names) },
		"restore": func(r *hostconfig.Registrar) ([]hostconfig.Change, error) {
			cursor, _ := hosts.ByID("cursor")

			all, err := r.Backups(cursor)
			if err != nil {
				return nil, err
			}

			return nil, r.Restore(cursor, all[len(all)-1])
		},
	} {
		t.Run(name, func(t *testing.T) {
			r, home := registrar(t)
			file := filepath.Join(home, ".cursor", "mcp.json")
			write(t, file, `{"theme":"light","mcpServers":{"mine":{"command":"x"}}}`)

			if _, err := r.Register(global(r), names); err != nil {
				t.Fatal(err)
			}

			fresh := &hostconfig.Registrar{Home: r.Home, Command: r.Command, Env: r.Env}
			saved := 0
			fresh.Now = func() time.Time {
				saved++

				if saved == 1 {
					text, err := os.ReadFile(file)
					if err != nil {
						t.Error(err)
					}

					write(t, file, strings.Replace(string(text), "light", "dark", 1))
				}

				return time.Now()
			}

			changes, err := edit(fresh)
			if err != nil || (len(changes) > 0 && changes[0].Err != nil) {
				t.Fatalf("%+v %v", changes, err)
			}

			text, err := os.ReadFile(file)
			if err != nil || saved == 0 {
				t.Fatal("the application never saved", err)
			}

			if name == "restore" {
				cursor, _ := hosts.ByID("cursor")

				all, err := fresh.Backups(cursor)
				if err != nil {
					t.Fatal(err)
				}

				text, _ = os.ReadFile(all[0].Path)
			}

			if !strings.Contains(string(text), "dark") || !strings.Contains(string(text), "mine") {
				t.Errorf("what the application saved is lost: %s", text)
			}
		})
	}
}

// TestApplicationThatNeverStops: an application saves a number again and again while mcpm edits the same file. The
// application must find each number on its next read.
func TestApplicationThatNeverStops(t *testing.T) {
	r, home := registrar(t)
	file := filepath.Join(home, ".cursor", "mcp.json")
	write(t, file, `{"n":0,"mcpServers":{"mine":{"command":"x"}}}`)

	done := make(chan struct{})
	go func() {
		defer close(done)

		for n := range 400 {
			text, err := os.ReadFile(file)
			if err != nil || !strings.Contains(string(text), fmt.Sprintf(`"n":%d,`, n)) {
				t.Errorf("%d is lost: %s, %v", n, text, err)
				return
			}

			next := strings.Replace(string(text), fmt.Sprintf(`"n":%d,`, n), fmt.Sprintf(`"n":%d,`, n+1), 1)
			if err := os.WriteFile(file+".new", []byte(next), 0o600); err != nil {
				t.Error(err)
			}

			if err := os.Rename(file+".new", file); err != nil {
				t.Error(err)
			}
		}
	}()

	edits := 0
	for running := true; running; edits++ {
		select {
		case <-done:
			running = false
		default:
		}

		for _, edit := range []func(store.Project, []core.Name) ([]hostconfig.Change, error){r.Register, r.Unregister} {
			if _, err := edit(r.Home.Global(), []core.Name{"acme/db"}); err != nil {
				t.Fatal(err)
			}
		}
	}

	if text, err := os.ReadFile(file); err != nil || !strings.Contains(string(text), `"n":400,`) {
		t.Errorf("after %d edits: %s, %v", edits, text, err)
	}
}
