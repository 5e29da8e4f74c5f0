package checks_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/engine/scan/prepare"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func TestOfflineScansOnlyUseNamedRegistries(t *testing.T) {
	var requests atomic.Int64

	outside := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		http.NotFound(w, r)
	}))
	defer outside.Close()

	pkg := func(kind, identifier, more string) string {
		return fmt.Sprintf(`{"package": {"registryType": %q, "identifier": %q, "transport": {"type": "stdio"}%s}}`, kind, identifier, more)
	}

	const version = `, "version": "1.0.0"`

	for name, tt := range map[string]struct {
		entry, variable string
		asked           bool
	}{
		"default npm":        {entry: pkg("npm", "db", version)},
		"default PyPI":       {entry: pkg("pypi", "db", version)},
		"publisher's npm":    {entry: pkg("npm", "db", version+`, "registryBaseUrl": "`+outside.URL+`"`)},
		"publisher's PyPI":   {entry: pkg("pypi", "db", version+`, "registryBaseUrl": "`+outside.URL+`"`)},
		"image":              {entry: pkg("oci", outside.Listener.Addr().String()+"/db@sha256:"+strings.Repeat("a", 64), "")},
		"archive":            {entry: pkg("mcpb", outside.URL+"/db.mcpb", `, "fileSha256": "`+strings.Repeat("a", 64)+`"`)},
		"remote server":      {entry: `{"url": "` + outside.URL + `/mcp"}`},
		"the operator's npm": {entry: pkg("npm", "db", version), variable: "NPM_CONFIG_REGISTRY", asked: true},
		"the operator's pip": {entry: pkg("pypi", "db", version), variable: "PIP_INDEX_URL", asked: true},
	} {
		t.Run(name, func(t *testing.T) {
			// Requests for the public registries would go to the proxy, which counts them.
			for _, v := range []string{"NPM_CONFIG_REGISTRY", "npm_config_registry", "PIP_INDEX_URL", "UV_DEFAULT_INDEX", "UV_INDEX_URL", "NO_PROXY", "no_proxy"} {
				t.Setenv(v, "")
			}

			for v, value := range map[string]string{"HOME": t.TempDir(), "PIP_CONFIG_FILE": os.DevNull, "HTTPS_PROXY": outside.URL, "https_proxy": outside.URL} {
				t.Setenv(v, value)
			}

			if tt.variable != "" {
				t.Setenv(tt.variable, outside.URL)
			}

			m, _, err := manifest.Parse(fmt.Appendf(nil,
				`{"name": "@acme/db", "version": "1.0.0", "repository": "%s/db.git", "servers": {"db": %s}}`, outside.URL, tt.entry))
			if err != nil {
				t.Fatal(err)
			}

			p := checks.Job{Dir: t.TempDir(), AllowPrivate: true, Options: checks.Options{Offline: true}}.Preparer("test")
			defer p.Packages.Close()

			requests.Store(0)

			target := p.Target(t.Context(), &prepare.Subject{Manifest: m})
			if asked := requests.Load() > 0; asked != tt.asked || len(target.Missing) == 0 {
				t.Errorf("%d requests, gaps %v", requests.Load(), target.Missing)
			}

			t.Log(target.Missing, target.Unlisted)
		})
	}
}
