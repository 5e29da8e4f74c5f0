// Package config defines and reads the settings of a hub. A flag wins over an environment variable, a variable over the
// settings file, and the file over the default.
package config

import (
	"cmp"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/spf13/pflag"
)

// Config has all settings of a hub. Use Load or Parse to get one.
type Config struct {
	Addr           string   `koanf:"addr"`
	Data           string   `koanf:"data"`
	Database       string   `koanf:"database"`
	Connections    int      `koanf:"database-connections"`
	Blobs          string   `koanf:"blobs"`
	Search         string   `koanf:"search"`
	Vectors        string   `koanf:"vectors"`
	Series         string   `koanf:"series"`
	UsageSenders   int      `koanf:"usage-min-senders"`
	Embedding      string   `koanf:"embedding"`
	EmbeddingKey   string   `koanf:"embedding-key" secret:"true"`
	Cache          string   `koanf:"cache"`
	BaseURL        string   `koanf:"base-url"`
	Role           string   `koanf:"role"`
	AllowAnonymous bool     `koanf:"allow-anonymous-publish"`
	AllowPrivate   bool     `koanf:"allow-private-networks"`
	Starter        bool     `koanf:"starter"`
	RateLimit      int      `koanf:"rate-limit"`
	KeyRateLimit   int      `koanf:"key-rate-limit"`
	TrustedProxies []string `koanf:"trusted-proxies"`
	MaxBundle      int64    `koanf:"max-bundle"`
	ImageQuota     string   `koanf:"image-quota"`
	LogLevel       string   `koanf:"log-level"`
	LogFormat      string   `koanf:"log-format"`
	AccessLog      bool     `koanf:"access-log"`
	McpmVersion    string   `koanf:"mcpm-version"`
	McpmProgram    string   `koanf:"mcpm-program"`
	Playground     string   `koanf:"playground"`
	RemoteImages   bool     `koanf:"remote-images"`
	Visibility     string   `koanf:"default-visibility"`
	CheckCert      bool     `koanf:"check-certificate"`
	Offline        bool     `koanf:"offline"`
	EgressProxy    string   `koanf:"egress-proxy"`

	Accounts   Accounts   `koanf:",squash"`
	Publishing Publishing `koanf:",squash"`
	Trust      Trust      `koanf:",squash"`
	Advisories Advisories `koanf:",squash"`
	Security   Security   `koanf:",squash"`
	Probes     Probes     `koanf:",squash"`
	Community  Community  `koanf:",squash"`
	Edge       Edge       `koanf:",squash"`
	Operation  Operation  `koanf:",squash"`
	TLS        TLS        `koanf:",squash"`
	Backups    Backups    `koanf:",squash"`
	Audit      Audit      `koanf:",squash"`
	Hosting    Hosting    `koanf:",squash"`

	Prefix  string // Prefix is the path of BaseURL.
	Quota   int64  // Quota is ImageQuota in bytes.
	Version string // Version is the version of the program.
	Commit  string // Commit is the commit that the program was built from.
	Relaxed bool   // Relaxed is for tests, whose commits need not wait for the disk.

	from map[string]string // from has the origin of each setting: a flag, a variable, the file, or "default".
}

//go:generate go test -run TestReferenceIsFresh -update

// groups are the sections of the reference. Each defines the flags of its settings.
var groups = []struct {
	title string
	add   func(*pflag.FlagSet)
}{
	{"Server", addServerFlags}, {"Storage and search", addStorageFlags}, {"Limits", addLimitFlags}, {"Outgoing connections", addNetworkFlags},
	{"Catalog", addCatalogFlags}, {"Accounts", addAccountFlags}, {"Trusted publishing", addPublishingFlags}, {"Scans", addSecurityFlags},
	{"Advisories", addAdvisoryFlags}, {"Log and provenance", addTrustFlags}, {"Health", addProbeFlags},
	{"Community", addCommunityFlags}, {"Hosted endpoints", addHostingFlags}, {"CDN and regions", addEdgeFlags},
	{"Upgrades and monitoring", addOperationFlags}, {"TLS", addTLSFlags}, {"Backups", addBackupFlags}, {"Audit log", addAuditFlags},
}

// AddFlags defines a flag for each setting.
func AddFlags(f *pflag.FlagSet) {
	for _, g := range groups {
		g.add(f)
	}
}

func addServerFlags(f *pflag.FlagSet) {
	f.String("config", "", "settings file in YAML (default DATA/mcphub.yaml if it exists)")
	f.String("addr", "127.0.0.1:8080", "address to listen on")
	f.String("data", "data", "data directory")
	f.String("base-url", "", "public URL, can include a path (default from addr)")
	f.String("role", "all", "all, web (requests only), or worker (background jobs only)")
	f.Bool("starter", true, "import the starter catalog into a new hub")
	f.String("log-level", "info", "debug, info, warn or error")
	f.String("log-format", "text", "text or json")
	f.Bool("access-log", false, "log all requests, not only changes and errors")
	f.Bool("check-certificate", false, "connect to base-url every minute, and report a certificate that is invalid or expires soon")
	f.String("mcpm-program", "", "mcpm for this machine, to offer for download until a release is imported; make run sets it")
	f.String("mcpm-version", "", "latest mcpm version to announce to clients, such as 1.4.2, or none (default this release)")
}

func addStorageFlags(f *pflag.FlagSet) {
	f.String("database", "", "sqlite:PATH or postgres://... (default sqlite in DATA)")
	f.Int("database-connections", 16, "maximum connections of this hub to PostgreSQL; those of all hubs must fit in its max_connections")
	f.String("blobs", "", "file:///DIR, s3://BUCKET?region=REGION or mem:// (default a directory in DATA)")
	f.String("search", "", "bleve:DIR, bleve: for in memory, opensearch://HOST:PORT/NAME or elasticsearch://... (default a directory in DATA)")
	f.String("vectors", "", "local:DIR, local: for in memory, weaviate://HOST:PORT/NAME, or none (default a directory in DATA)")
	f.String("series", "", "influxdb://HOST:PORT/DATABASE for daily figures (default in the database)")
	f.String("embedding", "", "URL of an OpenAI-compatible service and its model, https://HOST/v1#MODEL (default built in)")
	f.String("embedding-key", "", "API key of that service; better in MCPHUB_EMBEDDING_KEY")
	f.String("cache", "memory:20MiB", "memory:SIZE, or redis://HOST:PORT to share responses and rate limits with other hubs")
}

func addLimitFlags(f *pflag.FlagSet) {
	f.Int("rate-limit", 3000, "requests per minute from one IP address, 0 for no limit")
	f.Int("key-rate-limit", 12000, "requests per minute from one account or API key, 0 for no limit")
	f.StringSlice("trusted-proxies", nil, "proxies whose X-Forwarded-For header is trusted, such as 10.0.0.0/8")
	f.Int64("max-bundle", 64<<20, "maximum bundle size in bytes")
	f.String("image-quota", "10GiB", "container image storage per namespace, 0 for no limit")
}

func addNetworkFlags(f *pflag.FlagSet) {
	f.Bool("offline", false, "connect only to addresses that a setting names")
	f.String("egress-proxy", "", "proxy for addresses that users choose, such as webhooks and icons; it must block internal addresses (default none)")
	f.Bool("allow-private-networks", false, "allow sync and images to connect to loopback and private addresses")
	f.Bool("remote-images", true, "fetch icons and readme images from the hosts that publishers name, for pages of this hub")
}

func addCatalogFlags(f *pflag.FlagSet) {
	f.String("default-visibility", "public", "who sees new servers, unless their owner chooses otherwise: public, internal, or private")
	f.Int("usage-min-senders", 5, "addresses that must report a day before pages show its calls; below 3, one can skew them")
	f.String("playground", "off", "who can run tools on server pages: off, accounts, or everyone")
	f.Bool("allow-anonymous-publish", false, "development only: publish to "+auth.AnonymousNamespace+" without an account")
}

// DatabaseFile is the name of the embedded database in the data directory.
const DatabaseFile = "mcphub.db"

// Backends are the URLs of the places where a hub keeps its data.
type Backends struct{ Database, Blobs, Search, Vectors string }

// Backends returns the configured backends, and embedded ones in the data directory for the others.
func (c *Config) Backends() Backends {
	inData := func(name string) string { return filepath.Join(c.Data, name) }

	blobs, err := filepath.Abs(inData("blobs")) // A file URL cannot be relative.
	if err != nil {
		blobs = inData("blobs") // Without a working directory, opening this path reports the error.
	}

	return Backends{
		Database: cmp.Or(c.Database, "sqlite:"+inData(DatabaseFile)),
		Blobs:    cmp.Or(c.Blobs, "file://"+filepath.ToSlash(blobs)),
		Search:   cmp.Or(c.Search, "bleve:"+inData("index")),
		Vectors:  cmp.Or(c.Vectors, "local:"+inData("vectors")),
	}
}

// Worker reports whether the hub runs background jobs.
func (c *Config) Worker() bool { return c.Role != "web" }

// IsSet reports whether the operator gave a setting a value.
func (c *Config) IsSet(name string) bool { return c.from[name] != "default" }
