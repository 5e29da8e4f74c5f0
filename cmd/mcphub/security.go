package main

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/hub/api"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/hub/security/alerts"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
	"github.com/mcphub/mcphub/internal/hub/web"
	"github.com/spf13/pflag"
)

type securitySettings struct {
	Scan          string   `koanf:"scan"`
	Hold          string   `koanf:"scan-hold"`
	Require       []string `koanf:"scan-require"`
	AllowFailures bool     `koanf:"scan-allow-failures"`
	Nightly       string   `koanf:"scan-nightly"`
	Workers       int      `koanf:"scan-workers"`
	YARARules     string   `koanf:"scan-yara-rules"`
	Contact       string   `koanf:"security-contact"`
	Clamd         string   `koanf:"scan-clamd"`
}

func addSecurityFlags(f *pflag.FlagSet) {
	f.String("scan", "full", "quick (download and run nothing), full, or first (publish nothing before its full scan)")
	f.String("scan-hold", "", "hold new versions with findings of this severity for a moderator (default only evidence of malware)")
	f.StringSlice("scan-require", nil, "checks that must have run before a version is published, such as semgrep")
	f.Bool("scan-allow-failures", false, "publish although a check failed or the advisories are outdated")
	f.String("scan-nightly", "03:00", "local time at which all servers are scanned again, or off")
	f.Int("scan-workers", 1, "number of scans at once in the background")
	f.String("scan-yara-rules", "", "directory with further YARA rules")
	f.String("security-contact", "", "mailto: or https URL for reports of vulnerabilities in this hub, for security.txt")
	f.String("scan-clamd", "", "address of clamd, as HOST:PORT or the path of its socket")
}

func (c securitySettings) policy() (p scans.Policy, err error) {
	p = scans.Policy{Require: c.Require, AllowFailures: c.AllowFailures, Everything: c.Scan == "first"}

	if !slices.Contains([]string{"quick", "full", "first"}, c.Scan) {
		return p, core.Errorf(core.Invalid, "scan: %q is not quick, full, or first", c.Scan)
	}

	if _, err := time.Parse("15:04", c.Nightly); err != nil && c.Nightly != "off" {
		return p, core.Errorf(core.Invalid, "scan-nightly: %q is not a time such as 03:00, or off", c.Nightly)
	}

	if c.Workers < 1 || c.Workers > 256 {
		return p, core.Errorf(core.Invalid, "scan-workers: %d is not between 1 and 256", c.Workers)
	}

	if u, err := url.Parse(c.Contact); c.Contact != "" && (err != nil || u.Scheme != "mailto" && u.Scheme != "https") {
		return p, core.Errorf(core.Invalid, "security-contact: %q is not a mailto: or https URL", c.Contact)
	}

	if c.Hold != "" {
		if p.Hold, err = core.ParseRisk(c.Hold); err != nil {
			return p, err
		}
	}

	return p, checks.Known(c.Require)
}

func (p *hubProgram) openSecurity(_ context.Context, pages *web.Config, apis *api.Config) error {
	settings, base := p.config.Security, p.config.BaseURL

	policy, err := settings.policy()
	if err != nil {
		return err
	}

	dir, err := filepath.Abs(filepath.Join(p.config.Data, "scans"))
	if err != nil {
		return err
	}

	c := scans.Config{
		Store: p.store, Registry: p.registry, Notary: apis.Notary, Log: p.log, Now: now, BaseURL: base, Policy: policy,
		Moderation: &moderation.Service{Store: p.store, Registry: p.registry, Notifier: p.auth, Now: now, BaseURL: base},
		Alerts: &alerts.Service{Store: p.store, Notifier: p.auth, ViewerOf: p.auth.ViewerOf, Changed: p.registry.Changed, Now: now, BaseURL: base,
			HTTP: safehttp.NewClient(safehttp.Options{AllowPrivate: p.config.AllowPrivate, UserAgent: "mcphub/" + programVersion()})},
		Dir: filepath.Join(dir, "work"), Environ: scannerEnvironment(os.Environ(), dir), Workers: settings.Workers, Nightly: strings.TrimSuffix(settings.Nightly, "off"),
		AllowPrivate: p.config.AllowPrivate, Layers: p.images.ReadLayers,
		Options: func(ctx context.Context) (checks.Options, bool, error) {
			return settings.checkOptions(ctx, apis.Advisories)
		},
	}

	if settings.Scan != "quick" {
		self, err := os.Executable()
		if err != nil {
			return err
		}

		c.Command = []string{self, "scan", "--job"}
	}

	if err := os.RemoveAll(c.Dir); err != nil { // what a killed hub left
		p.log.Warn("could not remove the files of earlier scans", "error", err)
	}

	p.security = scans.New(c)
	pages.Security, pages.SecurityContact, apis.Security = p.security, settings.Contact, p.security
	p.tasks = append(p.tasks, func(ctx context.Context) { p.security.Run(ctx, p.config.Role != "web") })

	return nil
}

// scannerEnvironment leaves out the hub's secrets and the operator's logins, with which publishers could have it download private
// packages. Settings for scans go into the home directory that it names.
func scannerEnvironment(all []string, home string) []string {
	kept := slices.DeleteFunc(all, func(kv string) bool {
		name, _, _ := strings.Cut(strings.ToUpper(kv), "=")

		return !strings.HasSuffix(name, "_PROXY") && !slices.Contains([]string{"PATH", "LANG", "TMPDIR", "SYSTEMROOT", "PYENV_ROOT", "SSL_CERT_FILE", "SSL_CERT_DIR",
			"NODE_EXTRA_CA_CERTS", "NPM_CONFIG_REGISTRY", "PIP_INDEX_URL", "UV_DEFAULT_INDEX"}, name)
	})

	return append(kept, "HOME="+home, "USERPROFILE="+home)
}

// checkOptions also reports whether the advisories are outdated.
func (c securitySettings) checkOptions(ctx context.Context, from *advisories.Service) (o checks.Options, outdated bool, err error) {
	o = checks.Options{YARARules: c.YARARules, Clamd: c.Clamd}

	db, err := from.Database(ctx)
	if core.KindOf(err) == core.NotFound {
		return o, false, nil
	}

	if err != nil {
		return o, false, err
	}

	o.Database = db.Path

	return o, now().Sub(db.Date()) > osv.MaxAge, nil
}
