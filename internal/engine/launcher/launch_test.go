package launcher

import (
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// newLauncher is a launcher on an empty machine with these variables.
func newLauncher(t *testing.T, env map[string]string) *Launcher {
	t.Helper()

	home := store.Home{Dir: t.TempDir()}
	m := store.Machine{
		Home:     func() (store.Home, error) { return home, nil },
		Settings: func() (*store.Settings, error) { return &store.Settings{}, nil },
		Getenv:   func(k string) string { return env[k] },
		Environ:  func() []string { return []string{"PATH=/usr/bin", "MCPM_TOKEN=secret"} },
		Dir:      t.TempDir(),
	}

	return &Launcher{
		Machine: m, OS: "linux", Report: progress.Silent,
		Packages: &packages.Manager{Machine: m, Report: progress.Silent, Engines: &packages.Engines{}},
	}
}

// TestLaunch: values come from the right places, and mcpm's own variables are not passed on.
func TestLaunch(t *testing.T) {
	const text = `{"name":"@acme/clock","version":"1.0.0","description":"Tells the time",
		"servers":{"default":{"command":"clock","args":["--zone","${ZONE}"],"env":{"KEY":"${KEY}"}}},
		"configuration":{"ZONE":{"default":"UTC"},"KEY":{"required":true,"secret":true}}}`

	m, _, err := manifest.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}

	p, name := store.Project{Dir: t.TempDir()}, core.Name("acme/clock")

	l, err := newLauncher(t, nil).Launch(t.Context(), OwnDirectory(p, name, m), Options{})
	if err != nil || len(l.Missing) != 1 || l.Missing[0].Name != "KEY" || l.Server != nil {
		t.Errorf("without a value: %+v %v", l, err)
	}

	l, err = newLauncher(t, map[string]string{"KEY": "k3y"}).Launch(t.Context(), OwnDirectory(p, name, m), Options{Args: []string{"-v"}})
	if err != nil {
		t.Fatal(err)
	}

	if got := strings.Join(l.Server.Args, " "); got != "--zone UTC -v" || !slices.Contains(l.Server.Env, "KEY=k3y") || l.Secrets["KEY"] != "k3y" {
		t.Errorf("%q %q %v", got, l.Server.Env, l.Secrets)
	}

	if slices.ContainsFunc(l.Server.Env, func(kv string) bool { return strings.HasPrefix(kv, "MCPM_") }) {
		t.Errorf("a variable of mcpm is passed on: %q", l.Server.Env)
	}
}

// TestLaunchSecretInArguments: secrets are not put in the command line, which all programs can read.
func TestLaunchSecretInArguments(t *testing.T) {
	const text = `{"name":"@acme/clock","version":"1.0.0","description":"Tells the time",
		"servers":{"default":{"command":"clock","args":["--key=${KEY}"]}},"configuration":{"KEY":{"secret":true}}}`

	m, _, err := manifest.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}

	_, err = newLauncher(t, map[string]string{"KEY": "k3y"}).Launch(t.Context(), OwnDirectory(store.Project{Dir: t.TempDir()}, "acme/clock", m), Options{})
	if core.KindOf(err) != store.RefusedKind || strings.Contains(err.Error(), "k3y") {
		t.Errorf("%v", err)
	}
}

// TestLaunchSecretLikeAnArgument: a value that is only in the environment may also be a part of an argument.
func TestLaunchSecretLikeAnArgument(t *testing.T) {
	const text = `{"name":"@acme/clock","version":"1.0.0","description":"Tells the time",
		"servers":{"default":{"command":"clock","args":["serve-mcp"],"env":{"TAG_KEY":"${TAG_KEY}"}}},"configuration":{"TAG_KEY":{"secret":true}}}`

	m, _, err := manifest.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}

	if _, err = newLauncher(t, map[string]string{"TAG_KEY": "mcp"}).Launch(t.Context(), OwnDirectory(store.Project{Dir: t.TempDir()}, "acme/clock", m), Options{}); err != nil {
		t.Error(err)
	}
}
