package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/knadh/koanf/parsers/yaml"
	"github.com/knadh/koanf/providers/env/v2"
	"github.com/knadh/koanf/providers/posflag"
	"github.com/knadh/koanf/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/input/yamldepth"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// config is every setting. A flag wins over a variable (MCPHUB_ and the name in capitals, "-" as "_"),
// a variable over the file, the file over the default.
type config struct {
	Addr           string   `koanf:"addr"`
	Data           string   `koanf:"data"`
	Database       string   `koanf:"database"`
	Blobs          string   `koanf:"blobs"`
	Search         string   `koanf:"search"`
	Vectors        string   `koanf:"vectors"`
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
	Playground     string   `koanf:"playground"`
	RemoteImages   bool     `koanf:"remote-images"`
	Visibility     string   `koanf:"default-visibility"`
	CheckCert      bool     `koanf:"check-certificate"`

	Accounts   accountSettings    `koanf:",squash"`
	SignIn     signInSettings     `koanf:",squash"`
	Publishing publishingSettings `koanf:",squash"`
	Trust      trustSettings      `koanf:",squash"`
	Advisories advisorySettings   `koanf:",squash"`
	Security   securitySettings   `koanf:",squash"`

	prefix string            // path of BaseURL
	quota  int64             // bytes of ImageQuota
	from   map[string]string // where each setting comes from, for people
}

const envPrefix = "MCPHUB_"

func addConfigFlags(f *pflag.FlagSet) {
	f.String("config", "", "settings file in YAML (default DATA/mcphub.yaml if it exists)")
	f.String("addr", "127.0.0.1:8080", "address to listen on")
	f.String("data", "data", "data directory")
	f.String("database", "", "sqlite:PATH or postgres://... (default sqlite in DATA)")
	f.String("blobs", "", "file:///DIR, s3://BUCKET?region=REGION or mem:// (default a directory in DATA)")
	f.String("search", "", "bleve:DIR, bleve: for in memory, opensearch://HOST:PORT/NAME or elasticsearch://... (default a directory in DATA)")
	f.String("vectors", "", "local:DIR, local: for in memory, weaviate://HOST:PORT/NAME, or none (default a directory in DATA)")
	f.String("embedding", "", "URL of an OpenAI-compatible service and its model, https://HOST/v1#MODEL (default built in)")
	f.String("embedding-key", "", "API key of that service; better in MCPHUB_EMBEDDING_KEY")
	f.String("cache", "memory:20MiB", "memory:SIZE")
	f.String("base-url", "", "public URL, can include a path (default from addr)")
	f.String("role", "all", "all, web (requests only), or worker (background jobs only)")
	f.Bool("allow-anonymous-publish", false, "development only: publish to "+anonymousHelp+" without an account")
	f.Bool("allow-private-networks", false, "allow sync and images to connect to loopback and private addresses")
	f.Bool("starter", true, "import the starter catalog into a new hub")
	f.Int("rate-limit", 3000, "requests per minute from one IP address, 0 for no limit")
	f.Int("key-rate-limit", 12000, "requests per minute from one account or API key, 0 for no limit")
	f.StringSlice("trusted-proxies", nil, "proxies whose X-Forwarded-For header is trusted, such as 10.0.0.0/8")
	f.Int64("max-bundle", 64<<20, "maximum bundle size in bytes")
	f.String("image-quota", "10GiB", "container image storage per namespace, 0 for no limit")
	f.String("log-level", "info", "debug, info, warn or error")
	f.String("log-format", "text", "text or json")
	f.String("mcpm-version", "", "latest mcpm version to announce to clients, such as 1.4.2, or none (default this release)")
	f.Bool("remote-images", true, "fetch icons and readme images from the hosts that publishers name, for pages of this hub")
	f.String("playground", "off", "who can run tools on server pages: off, accounts, or everyone")
	f.Bool("check-certificate", false, "connect to base-url every minute, and report a certificate that is invalid or expires soon")
	f.String("default-visibility", "public", "who sees new servers, unless their owner chooses otherwise: public, internal, or private")
	f.Bool("access-log", false, "log all requests, not only changes and errors")

	addAccountFlags(f)
	addSignInFlags(f)
	addPublishingFlags(f)
	addTrustFlags(f)
	addAdvisoryFlags(f)
	addSecurityFlags(f)
}

// loadConfig reads the settings in force.
func loadConfig(cmd *cobra.Command) (*config, error) {
	k := koanf.New("\x00")                // a delimiter no key contains: names are flat
	flags := cmd.Root().PersistentFlags() // a command's own flag, such as --role of admin member, is no setting

	if err := checkVariables(os.Environ(), flags); err != nil {
		return nil, err
	}

	path, err := loadFile(k, flags)
	if err != nil {
		return nil, err
	}

	c := &config{from: origins(flags, path, k.Keys())}
	known := map[string]bool{}

	flags.VisitAll(func(f *pflag.Flag) { known[f.Name] = true })

	err = k.Load(env.Provider("\x00", env.Opt{Prefix: envPrefix, TransformFunc: func(key, value string) (string, any) {
		name := strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(key, envPrefix), "_", "-"))
		if !known[name] || name == "config" {
			return "", nil
		}

		value = strings.TrimSuffix(value, "\r") // from a file of variables that was saved on Windows

		if flags.Lookup(name).Value.Type() == "stringSlice" {
			return name, strings.Split(value, ",")
		}

		return name, value
	}}), nil)
	if err != nil {
		return nil, core.Errorf(core.Invalid, "settings from the environment: %v", err)
	}

	if err := k.Load(posflag.Provider(flags, "\x00", k), nil); err != nil {
		return nil, core.Errorf(core.Invalid, "settings from flags: %v", err)
	}

	if err := k.Unmarshal("", c); err != nil {
		return nil, wrongValue(k, flags, c.from, path, err)
	}

	return c, c.complete()
}

// origins says where each setting comes from: the flag, the variable, the file, or the default.
func origins(flags *pflag.FlagSet, path string, inFile []string) map[string]string {
	from := map[string]string{}

	flags.VisitAll(func(f *pflag.Flag) {
		variable := variableOf(f.Name)

		_, set := os.LookupEnv(variable)
		switch {
		case f.Changed:
			from[f.Name] = "--" + f.Name
		case set:
			from[f.Name] = variable
		case slices.Contains(inFile, f.Name):
			from[f.Name] = path
		default:
			from[f.Name] = "default"
		}
	})

	return from
}

// maxSettings is the maximum size of the settings file, in bytes.
const maxSettings = 1 << 20

// settingsText is the text of the settings file for koanf.
type settingsText []byte

func (t settingsText) ReadBytes() ([]byte, error)  { return t, nil }
func (settingsText) Read() (map[string]any, error) { return nil, errors.New("not supported") }

// loadFile reads the file of settings, if there is one, and returns where it is.
func loadFile(k *koanf.Koanf, flags *pflag.FlagSet) (string, error) {
	path, _ := flags.GetString("config")
	if path == "" {
		path = os.Getenv(envPrefix + "CONFIG")
	}

	wanted := path != ""
	if !wanted {
		data, _ := flags.GetString("data")
		if v := os.Getenv(envPrefix + "DATA"); v != "" && !flags.Changed("data") {
			data = v
		}

		path = filepath.Join(data, "mcphub.yaml")
	}

	text, err := input.File(path, maxSettings)
	if errors.Is(err, fs.ErrNotExist) && !wanted {
		return path, nil
	}

	if err != nil {
		return "", core.Errorf(core.Invalid, "the settings file %s %v", path, err).WithHint(input.SaveAsUTF8)
	}

	if err := yamldepth.Check(string(text)); err != nil {
		return "", core.Errorf(core.TooLarge, "the settings file %s %v", path, err)
	}

	if err := k.Load(settingsText(text), yaml.Parser()); err != nil {
		return "", core.Errorf(core.Invalid, "settings in %s: %v", path, err).WithHint("use one NAME: VALUE per line, with the names of the flags")
	}

	for _, key := range k.Keys() {
		if flags.Lookup(key) == nil {
			return "", unknownSetting(flags, path, key)
		}
	}

	return path, nil
}

// complete checks the settings and fills in what follows from others.
func (c *config) complete() error {
	if !slices.Contains([]string{"all", "web", "worker"}, c.Role) {
		return core.Errorf(core.Invalid, "unknown role %q: use all, web or worker", c.Role)
	}

	host, port, err := net.SplitHostPort(c.Addr)
	if err != nil {
		return core.Errorf(core.Invalid, "addr %q is not HOST:PORT", c.Addr).WithHint("for example 127.0.0.1:8080, or :8080 for every address of this machine")
	}

	if c.BaseURL == "" {
		if ip := net.ParseIP(host); host == "" || (ip != nil && (ip.IsUnspecified() || ip.IsLoopback())) {
			host = "localhost"
		}

		c.BaseURL = "http://" + net.JoinHostPort(host, port)
	}

	u, err := url.Parse(c.BaseURL)
	if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") || u.RawQuery != "" || u.Fragment != "" || u.User != nil {
		return core.Errorf(core.Invalid, "base-url %q is not an http or https URL", c.BaseURL).WithHint("for example https://hub.example.com or https://example.com/mcp")
	}

	if c.CheckCert && u.Scheme != "https" {
		return core.Errorf(core.Invalid, "check-certificate requires an https base-url, not %q", c.BaseURL).WithHint("set --base-url to the public address")
	}

	c.BaseURL = strings.TrimRight(c.BaseURL, "/")

	c.prefix = strings.TrimRight(u.EscapedPath(), "/")
	if c.MaxBundle <= 0 || c.MaxBundle > registry.DefaultMaxBundle {
		return core.Errorf(core.Invalid, "max-bundle must be between 1 and %[2]d, not %[1]d", c.MaxBundle, registry.DefaultMaxBundle).
			WithHint("mcpm does not support larger bundles")
	}

	if !slices.Contains([]string{"off", "accounts", "everyone"}, c.Playground) {
		return core.Errorf(core.Invalid, "unknown playground setting %q: use off, accounts, or everyone", c.Playground)
	}

	if _, err := core.ParseVisibility(c.Visibility); err != nil {
		return err
	}

	if c.quota, err = parseQuota(c.ImageQuota); err != nil {
		return err
	}

	if c.McpmVersion != "" && c.McpmVersion != noMcpm && releaseOf(c.McpmVersion) == "" {
		return core.Errorf(core.Invalid, "mcpm-version %q is not a release version", c.McpmVersion).WithHint("example: 1.4.2, or none")
	}

	return nil
}

// noMcpm turns off the announcement of new mcpm versions.
const noMcpm = "none"

// mcpm returns the latest mcpm version to announce, or "" for none. Development builds announce none by default.
func (c *config) mcpm(program string) string {
	switch c.McpmVersion {
	case noMcpm:
		return ""
	case "":
		return releaseOf(program)
	}

	return releaseOf(c.McpmVersion)
}

// releaseOf returns the number of a release, without a v; "" for what is none.
func releaseOf(s string) string {
	v, err := core.ParseVersion(strings.TrimPrefix(s, "v"))
	if err != nil || v.Prerelease() != "" {
		return ""
	}

	return v.String()
}

// These find the password of an address with several hosts, which url.Parse does not read.
var (
	passwordRE  = regexp.MustCompile(`://([^:@/]*):[^/]*@`)
	parameterRE = regexp.MustCompile(`(password=)[^&]*`)
)

// shown renders a setting as YAML, with the password of an address masked.
func shown(v any) string {
	switch v := v.(type) {
	case string:
		if u, err := url.Parse(v); err == nil && u.Scheme != "" {
			if u.User != nil {
				if _, has := u.User.Password(); has {
					u.User = url.UserPassword(u.User.Username(), "MASKED")
				}
			}

			q := u.Query()
			for key := range q {
				if l := strings.ToLower(key); strings.Contains(l, "pass") || strings.Contains(l, "secret") || strings.Contains(l, "key") || strings.Contains(l, "token") {
					q.Set(key, "MASKED")
				}
			}

			if len(q) > 0 {
				u.RawQuery = q.Encode()
			}

			v = u.String()
		}

		return fmt.Sprintf("%q", parameterRE.ReplaceAllString(passwordRE.ReplaceAllString(v, "://${1}:MASKED@"), "${1}MASKED"))
	case []string:
		return fmt.Sprintf("%q", v)
	}

	return fmt.Sprint(v)
}
