package config

import (
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/modelcontextprotocol/registry/pkg/model"
	"github.com/spf13/pflag"
)

// Accounts has the settings for sign-up, sign-in, and email.
type Accounts struct {
	SignUp           string   `koanf:"signup"`
	SignUpDomains    []string `koanf:"signup-domains"`
	SSOOnly          bool     `koanf:"sso-only"`
	SMTP             string   `koanf:"smtp-url" secret:"true"`
	MailFrom         string   `koanf:"mail-from"`
	CheckDomains     bool     `koanf:"check-email-domains"`
	RequireMFA       bool     `koanf:"require-mfa"`
	PasskeyThreshold int64    `koanf:"passkey-threshold"`
	LeakedURL        string   `koanf:"leaked-passwords-url"`
	Providers        []string `koanf:"sso-providers" secret:"true"`
	RequireSignIn    bool     `koanf:"require-sign-in"`

	HubName    string `koanf:"hub-name"`
	HubLogo    string `koanf:"hub-logo"`
	HubContact string `koanf:"hub-contact"`
	Terms      string `koanf:"terms"`
	Privacy    string `koanf:"privacy"`
}

// checkSignIn refuses settings that would let visitors without an account into a hub that requires sign-in.
func (c *Config) checkSignIn() error {
	other := ""

	switch {
	case !c.Accounts.RequireSignIn:
		return nil
	case c.AllowAnonymous:
		other = "allow-anonymous-publish"
	case c.Publishing.OpenLogins:
		other = "publisher-logins"
	default:
		return nil
	}

	return core.Errorf(core.Invalid, "require-sign-in does not work with %s, which serves visitors without an account", other).WithHint("remove one of them")
}

func addAccountFlags(f *pflag.FlagSet) {
	f.Bool("require-sign-in", false, "show nothing to visitors without an account, not even public servers")
	f.String("signup", string(auth.SignUpClosed), "who can create an account: closed, invite, domain, or open")
	f.StringSlice("signup-domains", nil, "email domains for --signup domain, such as example.com")
	f.Bool("sso-only", false, "sign in only with identity providers: no passwords, sign-up form, or resets")
	f.String("smtp-url", "", "smtp://USER:PASSWORD@HOST:587 or smtps://...; better in MCPHUB_SMTP_URL (default files in DATA/mail)")
	f.String("mail-from", "", "sender of email (default noreply at the host of base-url)")
	f.Bool("check-email-domains", true, "with smtp-url: check DNS daily, and stop trusting addresses at abandoned domains")
	f.Bool("require-mfa", false, "require a second factor for publishers and administrators")
	f.Int64("passkey-threshold", 0, "require a passkey to change servers with this many installs or yearly downloads, 0 for never")
	f.String("leaked-passwords-url", "", "range API for leaked passwords, such as https://api.pwnedpasswords.com/range (default only the built-in list)")
	f.StringSlice("sso-providers", nil,
		"identity providers to sign in with, such as 'id=github client-id=ID client-secret=SECRET'; better in MCPHUB_SSO_PROVIDERS")
	f.String("hub-name", "", "name of this hub in pages, feeds, and email (default mcphub)")
	f.String("hub-logo", "", "PNG, JPEG, or SVG file with the logo of this hub")
	f.String("hub-contact", "", "email address or URL at which users get help")
	f.String("terms", "", "Markdown file or URL with the terms of use")
	f.String("privacy", "", "Markdown file or URL with the privacy policy")
}

// Publishing has the settings for trusted publishing and verified namespaces.
type Publishing struct {
	Issuers        []string `koanf:"trusted-issuers"`
	OpenLogins     bool     `koanf:"publisher-logins"`
	GitHubAPI      string   `koanf:"publisher-github-api"`
	GitHubIssuer   string   `koanf:"publisher-github-issuer"`
	GitHubClientID string   `koanf:"publisher-github-client-id"`
	Resolver       string   `koanf:"publisher-dns-resolver"`
	ScannerKeys    string   `koanf:"secret-scanning-keys"`
}

func addPublishingFlags(f *pflag.FlagSet) {
	f.StringSlice("trusted-issuers", nil, "further issuers for trusted publishing, as KIND=URL; KIND is github, gitlab or oidc")
	f.Bool("publisher-logins", false, "let mcp-publisher users without an account publish to free namespaces that they control")
	f.String("publisher-github-api", "https://api.github.com", "GitHub API for verifying namespaces and looking up repositories")
	f.String("publisher-github-issuer", "https://token.actions.githubusercontent.com", "issuer of the Actions of that GitHub")
	f.String("publisher-github-client-id", "", "client ID of a GitHub OAuth app with device flow, for mcp-publisher login github")
	f.String("publisher-dns-resolver", "", "DNS server for verifying namespaces, as HOST:PORT (default: the system's)")
	f.String("secret-scanning-keys", "https://api.github.com/meta/public_keys/secret_scanning",
		"URL of the keys that sign reports of leaked API keys; empty to refuse reports")
}

// Trust has the settings for the transparency log and provenance.
type Trust struct {
	Witnesses    []string `koanf:"witnesses"`
	SigstoreRoot string   `koanf:"sigstore-root"`
	Rebuild      bool     `koanf:"rebuild"`
	NPM          string   `koanf:"provenance-npm"`
	PyPI         string   `koanf:"provenance-pypi"`
	GoProxy      string   `koanf:"provenance-go-proxy"`
	GitHubToken  string   `koanf:"provenance-github-token" secret:"true"`
	Repositories bool     `koanf:"repository-figures"`
}

func addTrustFlags(f *pflag.FlagSet) {
	f.StringSlice("witnesses", nil, "witnesses that cosign the transparency log, as URL#KEY")
	f.String("sigstore-root", "", "file with a Sigstore trusted root; with it, scans look for attestations at GitHub, npm, PyPI, and container registries")
	f.Bool("rebuild", false, "build bundles from their source in a sandbox, and compare the files")
	f.String("provenance-npm", model.RegistryURLNPM, "npm registry for attestations, rebuilds, readmes, and showing code")
	f.String("provenance-pypi", model.RegistryURLPyPI, "Python package index for attestations, readmes, and showing code")
	f.String("provenance-go-proxy", "", "Go module proxies for rebuilds, as in GOPROXY (default none)")
	f.String("provenance-github-token", "", "token for GitHub's attestations and figures, for a higher rate limit; better in MCPHUB_PROVENANCE_GITHUB_TOKEN")
	f.Bool("repository-figures", true, "ask GitHub for the stars and the last commit of the repositories of public servers")
}

// Advisories has the settings for advisories and recalls.
type Advisories struct {
	OSVURL         string        `koanf:"osv-url"`
	Ecosystems     []string      `koanf:"osv-ecosystems"`
	OSVInterval    time.Duration `koanf:"osv-interval"`
	Upstreams      []string      `koanf:"advisories-from"`
	RecallInterval time.Duration `koanf:"recall-interval"`
}

// OSVExports is the address at which OSV publishes its database.
const OSVExports = "https://storage.googleapis.com/osv-vulnerabilities"

// OSVSource returns the address from which the hub downloads advisories, or "", and whether it is the default.
func (c *Config) OSVSource() (address string, isDefault bool) {
	named := c.IsSet("osv-url")
	switch {
	case c.Advisories.OSVURL == "off", c.Offline && !named:
		return "", false
	default:
		return c.Advisories.OSVURL, !named
	}
}

func addAdvisoryFlags(f *pflag.FlagSet) {
	f.String("osv-url", OSVExports, "download advisories from below this URL, or off; an offline hub does not use the default")
	f.StringSlice("osv-ecosystems", []string{osv.NPM, osv.PyPI, osv.Go, osv.Debian, osv.Alpine}, "ecosystems to download from osv-url")
	f.Duration("osv-interval", 6*time.Hour, "time between downloads from osv-url")
	f.StringSlice("advisories-from", nil, "hubs whose advisories and recalls apply to the servers mirrored from them")
	f.Duration("recall-interval", 10*time.Minute, "time after which a machine with running servers asks for recalls again, at most 24h; 0 for every start")
}

// Security has the settings for scans.
type Security struct {
	Scan            string        `koanf:"scan"`
	Hold            string        `koanf:"scan-hold"`
	Require         []string      `koanf:"scan-require"`
	AllowFailures   bool          `koanf:"scan-allow-failures"`
	Nightly         string        `koanf:"scan-nightly"`
	BudgetCPU       time.Duration `koanf:"scan-budget-cpu"`
	BudgetDownloads string        `koanf:"scan-budget-downloads"`
	Workers         int           `koanf:"scan-workers"`
	YARARules       string        `koanf:"scan-yara-rules"`
	Contact         string        `koanf:"security-contact"`
	Clamd           string        `koanf:"scan-clamd"`
}

func addSecurityFlags(f *pflag.FlagSet) {
	f.String("scan", "full", "quick (download and run nothing), full, or first (publish nothing before its full scan)")
	f.String("scan-hold", "", "hold new versions with proven findings of this severity for a moderator (default only evidence of malware)")
	f.StringSlice("scan-require", nil, "checks that must have run before a version is published, such as semgrep")
	f.Bool("scan-allow-failures", false, "publish although a check failed or the advisories are outdated")
	f.String("scan-nightly", "03:00", "local time at which servers with new rules or without a scan are scanned, or off")
	f.Duration("scan-budget-cpu", time.Hour, "CPU time of the background scans in a day; 0 for no limit")
	f.String("scan-budget-downloads", "5GiB", "downloads of the background scans in a day; 0 for no limit")
	f.Int("scan-workers", 1, "number of scans at once in the background")
	f.String("scan-yara-rules", "", "directory with further YARA rules")
	f.String("security-contact", "", "mailto: or https URL for reports of vulnerabilities in this hub, for security.txt")
	f.String("scan-clamd", "", "address of clamd, as HOST:PORT or the path of its socket")
}
