package e2e

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync"

	"github.com/mcphub/mcphub/internal/engine/packages/mirror"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	apiv0 "github.com/modelcontextprotocol/registry/pkg/api/v0"
)

// source serves the npm and PyPI packages that mcpm installs, so that tests do not depend on the package registries. It
// is nil without npm.
var source *mirror.Mirror

// startMirror starts the mirror and configures the package managers to use it. It keeps its packages for later runs,
// also of other clones, because the first download takes minutes. MCPHUB_TEST_PACKAGES changes the directory.
func startMirror(ctx context.Context) (stop func(), err error) {
	if _, err := exec.LookPath("npm"); err != nil {
		return func() {}, nil // Scripts that need it are skipped.
	}

	dir := os.Getenv("MCPHUB_TEST_PACKAGES")
	if dir == "" {
		caches, err := os.UserCacheDir()
		if err != nil {
			return nil, err
		}

		dir = filepath.Join(caches, "mcphub-test-packages")
	}

	if source, err = mirror.New(ctx, mirror.Options{Dir: dir, Log: os.Stderr}); err != nil {
		return nil, err
	}

	s := httptest.NewServer(source.Handler())

	for _, name := range []string{"NPM_CONFIG_REGISTRY", "UV_INDEX_URL"} {
		os.Unsetenv(name)
	}

	for name, value := range map[string]string{
		"npm_config_registry": s.URL + "/npm/",
		"UV_DEFAULT_INDEX":    s.URL + "/simple/",
		"PIP_INDEX_URL":       s.URL + "/simple/",
		"UV_HTTP_TIMEOUT":     "600", // A response may wait for a download.

		"npm_config_update_notifier": "false", // Otherwise, npm asks for its own package.
	} {
		if err := os.Setenv(name, value); err != nil {
			return nil, err
		}
	}

	return s.Close, nil
}

// needs has the packages that scripts install with a program. They are downloaded before the first of these scripts,
// because some steps have short time limits. Servers of the starter catalog have the version from there.
var needs = map[string][]struct{ kind, name, version string }{
	"npx": {
		{"npm", "@modelcontextprotocol/server-everything", ""},
		{"npm", "@modelcontextprotocol/server-filesystem", ""},
		{"npm", "@modelcontextprotocol/server-memory", ""},
		{"npm", "@modelcontextprotocol/inspector", "1.0.2"},
		{"npm", "@modelcontextprotocol/conformance", suiteVersion},
	},
	"uvx":     {{"pypi", "mcp-server-time", ""}},
	"python3": {{"pypi", "mcp-server-time", ""}, {"pypi", "mcp-server-git", ""}, {"pypi", "docopt", "0.6.2"}, {"pypi", "setuptools", ""}},
	"make":    {{"npm", "unix-dgram", "2.0.7"}},
}

// starterVersions returns the versions of the packages in the starter catalog.
var starterVersions = sync.OnceValues(func() (map[string]string, error) {
	starter, err := catalogs.Starter()
	if err != nil {
		return nil, err
	}

	versions := map[string]string{}

	for _, e := range starter {
		var server apiv0.ServerJSON
		if err := json.Unmarshal(e.Version.ServerJSON, &server); err != nil {
			return nil, err
		}

		for _, p := range server.Packages {
			versions[p.Identifier] = p.Version
		}
	}

	return versions, nil
})

func prepare(program string) error {
	if source == nil || needs[program] == nil {
		return nil
	}

	versions, err := starterVersions()
	if err != nil {
		return err
	}

	for _, p := range needs[program] {
		if err := source.Fill(p.kind, p.name, cmp.Or(p.version, versions[p.name])); err != nil {
			return err
		}
	}

	return nil
}
