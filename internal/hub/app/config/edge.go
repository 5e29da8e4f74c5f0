package config

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// Edge has the settings for a CDN and for hubs in further regions.
type Edge struct {
	Purge     []string      `koanf:"cdn-purge"`
	Downloads string        `koanf:"downloads"`
	Primary   string        `koanf:"primary"`
	MaxLag    time.Duration `koanf:"max-replica-lag"`
}

func addEdgeFlags(f *pflag.FlagSet) {
	f.StringSlice("cdn-purge", nil, "caches to purge after changes, as cloudfront://DISTRIBUTION-ID or http://VARNISH:PORT")
	f.String("downloads", "hub", "where clients get bundles and image layers: hub, bucket (signed redirects), or cdn")
	f.String("primary", "", "URL of the hubs in the primary region, for a hub whose database is a read-only replica")
	f.Duration("max-replica-lag", 10*time.Second, "how far a replica may be behind before its hubs stop trusting it")
}

func (c *Config) checkEdge() error {
	e := c.Edge
	b := c.Backends()

	switch {
	case !slices.Contains([]string{"hub", "bucket", "cdn"}, e.Downloads):
		return core.Errorf(core.Invalid, "unknown downloads setting %q: use hub, bucket, or cdn", e.Downloads)
	case e.MaxLag < 3*time.Second || e.MaxLag > 24*time.Hour:
		return core.Errorf(core.Invalid, "max-replica-lag: %s is not between 3s and 24h", e.MaxLag)
	case e.Primary == "":
		return nil
	}

	u, err := url.Parse(e.Primary)
	switch {
	case err != nil || !IsHTTP(e.Primary) || u.User != nil || strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "":
		return core.Errorf(core.Invalid, "primary %q is not an http or https URL without a path", redact.Address(e.Primary)).
			WithHint("example: https://eu.hub.example.com")
	case !strings.HasPrefix(b.Database, "postgres"):
		return core.Errorf(core.Invalid, "primary requires a PostgreSQL replica").WithHint("set --database to the replica in this region")
	case c.Role == "worker":
		return core.Errorf(core.Invalid, "a worker cannot run on a replica").WithHint("run workers in the primary region")
	case !strings.HasPrefix(b.Search, "bleve:") || (b.Vectors != "none" && !strings.HasPrefix(b.Vectors, "local:")):
		return core.Errorf(core.Invalid, "hubs on a replica cannot share search engines").WithHint("remove --search and --vectors")
	}

	return nil
}
