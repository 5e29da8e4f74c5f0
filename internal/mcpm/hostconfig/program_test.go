package hostconfig

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/store"
)

func TestCommandOutlastsUpgrades(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("creating links needs a privilege")
	}

	for _, c := range []struct{ exe, link, want string }{
		{"tools/mcpm", "", "tools/mcpm"},
		{"brew/Cellar/mcpm/1.0.0/bin/mcpm", "brew/bin/mcpm", "brew/bin/mcpm"},
		{"store/abc-mcpm-1.0.0/bin/mcpm", "path/mcpm", "path/mcpm"},
		{"scoop/apps/mcpm/1.0.0/mcpm", "scoop/apps/mcpm/current/mcpm", "scoop/apps/mcpm/current/mcpm"},
		{"mise/installs/mcpm/1.0.0/mcpm", "", "home/bin/mcpm"},
		{"nvm/versions/node/v20.1.0/lib/node_modules/mcpm/mcpm", "", "home/bin/mcpm"},
	} {
		dir := t.TempDir()
		p := Program{Exe: filepath.Join(dir, c.exe), Machine: store.Machine{
			Home:   func() (store.Home, error) { return store.Home{Dir: filepath.Join(dir, "home")}, nil },
			Getenv: func(string) string { return filepath.Join(dir, "path") },
		}}

		if err := store.WriteFile(p.Exe, []byte("program"), 0o755); err != nil {
			t.Fatal(err)
		}

		if c.link != "" {
			link := filepath.Join(dir, c.link)
			if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
				t.Fatal(err)
			}

			if err := os.Symlink(p.Exe, link); err != nil {
				t.Fatal(err)
			}
		}

		if err := p.Provide(); err != nil {
			t.Fatal(err)
		}

		if got := p.Command(); got != filepath.Join(dir, c.want) || !isFile(got) {
			t.Errorf("%s: got %s, want the file %s", c.exe, got, c.want)
		}
	}
}
