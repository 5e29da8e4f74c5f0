package config

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func readWith(t *testing.T, uv string, env map[string]string) (*Config, error) {
	env["UV_CONFIG_FILE"], env["PIP_CONFIG_FILE"] = filepath.Join(t.TempDir(), "uv.toml"), "/dev/null"
	if err := os.WriteFile(env["UV_CONFIG_FILE"], []byte(uv), 0o600); err != nil {
		t.Fatal(err)
	}

	return Read(Machine{OS: "linux", Getenv: func(name string) string { return env[name] }})
}

func TestReleaseAges(t *testing.T) {
	const index = "[[index]]\nurl = 'https://me:pw@acme.example/simple/'\nexclude-newer = false\n"

	for _, c := range []struct {
		uv   string
		env  map[string]string
		want string // want has the days for any package, for own-sdk, and for one from the index.
	}{
		{"exclude-newer = '7 days'", map[string]string{}, "7 7 7"},
		{"exclude-newer = '7 days'", map[string]string{"UV_EXCLUDE_NEWER": "P1D"}, "1 1 1"},
		{"exclude-newer = '1 week'\nexclude-newer-package = { Own_SDK = false }\n" + index, map[string]string{}, "7 0 0"},
		{"[pip]\nexclude-newer-package = { own-sdk = '48 hours' }", map[string]string{}, "0 2 0"},
		{index, map[string]string{"PIP_UPLOADED_PRIOR_TO": "P3D"}, "3 3 3"},
		{"exclude-newer = " + time.Now().Add(-49*time.Hour).Format(time.RFC3339), map[string]string{}, "2 2 2"},
	} {
		config, err := readWith(t, c.uv, c.env)
		if err != nil {
			t.Fatal(c.uv, err)
		}

		days := func(name, index string) int {
			if before := config.ReleaseAges.For(name, index).Before; !before.IsZero() {
				return int(time.Since(before).Hours() / 24)
			}

			return 0
		}

		if got := fmt.Sprint(days("a", ""), days("own-sdk", ""), days("a", config.Indexes[0].URL)); got != c.want {
			t.Errorf("%s: %s, want %s", c.uv, got, c.want)
		}
	}

	if _, err := readWith(t, "exclude-newer = 'last week'", map[string]string{}); err == nil {
		t.Error("an invalid waiting time is ignored")
	}
}

func TestStatusesForMissingProjects(t *testing.T) {
	c, err := readWith(t, "[[index]]\nurl = 'https://download.pytorch.org/whl/cpu'\n[[index]]\nurl = 'https://notpytorch.org/simple'\n"+
		"[[index]]\nurl = 'https://acme.example/simple'\nignore-error-codes = [401, 403]\n", map[string]string{})
	if err != nil {
		t.Fatal(err)
	}

	if got := fmt.Sprint(c.Indexes[0].Absent, c.Indexes[1].Absent, c.Indexes[2].Absent); got != "[403] [] [401 403]" {
		t.Error(got)
	}
}
