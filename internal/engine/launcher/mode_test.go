package launcher

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func launcherOn(t *testing.T, system string) *Launcher {
	h, getenv := store.Home{Dir: t.TempDir()}, func(string) string { return "" }
	m := store.Machine{
		Home: func() (store.Home, error) { return h, nil }, Getenv: getenv,
		Settings: func() (*store.Settings, error) { return store.LoadSettings(h.Dir, h.Dir, getenv) },
	}

	return &Launcher{Machine: m, OS: system, Packages: &packages.Manager{Machine: m}}
}

func TestSandboxesOfAServer(t *testing.T) {
	both := []grants.Sandbox{grants.Native, grants.Container}

	for _, c := range []struct {
		spec manifest.ServerSpec
		want []grants.Sandbox
	}{
		{manifest.ServerSpec{Command: "npx", Args: []string{"-y", "tool@1.0.0"}}, both},
		{manifest.ServerSpec{Command: "python3", Args: []string{"${bundle}/s.py"}}, both},
		{manifest.ServerSpec{Command: "docker", Args: []string{"run", "-i", "acme/tool:1"}}, both[1:]},
		{manifest.ServerSpec{Command: "${bundle}/tool"}, both[:1]},
		{manifest.ServerSpec{URL: "https://acme.example/mcp"}, nil},
	} {
		m := &manifest.Manifest{Servers: map[string]manifest.ServerSpec{"default": c.spec}}
		if got := launcherOn(t, "windows").Sandboxes(m); !slices.Equal(got, c.want) {
			t.Errorf("%s%s: %v, want %v", c.spec.Command, c.spec.URL, got, c.want)
		}
	}
}

func TestServerKeepsTheSandboxOfItsInstallation(t *testing.T) {
	for _, chosen := range []grants.Sandbox{"", grants.Native, grants.Container} {
		ln := launcherOn(t, "darwin")
		in := &Installed{Name: "acme/tool", Project: store.Project{Dir: t.TempDir()}, Locked: &store.Locked{Registry: "https://hub.example"}}

		if err := ln.UseSandbox(in, chosen); err != nil {
			t.Fatal(err)
		}

		in.Locked.Registry = "https://other.example" // An edited lockfile must not switch the sandbox off.

		c, err := ln.Confinement(in, Asked{})
		if err != nil || c.On != (chosen != "") || c.Container != (chosen == grants.Container) || (len(c.Grants.Waived()) > 0) != (chosen == grants.Native) {
			t.Errorf("%q: %+v, %v", chosen, c, err)
		}
	}
}

func TestMemberOfAWorkspaceTurnsTheSandboxOff(t *testing.T) {
	ln := launcherOn(t, "linux")
	root := t.TempDir()
	in := &Installed{Name: "acme/tool", Project: store.Project{Dir: filepath.Join(root, "member"), Root: root}, Locked: &store.Locked{}}

	if err := ln.UseSandbox(in, ""); err != nil {
		t.Fatal(err)
	}

	c, err := ln.Confinement(in, Asked{})
	if err != nil {
		t.Fatal(err)
	}

	if c.On {
		t.Error("the server still runs in a sandbox")
	}
}
