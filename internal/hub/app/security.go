package app

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
	"github.com/mcphub/mcphub/internal/hub/registry/contents"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
)

func scanPolicy(c config.Security) (p scans.Policy, err error) {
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

	if u, err := url.Parse(c.Contact); c.Contact != "" && (err != nil || (u.Scheme != "mailto" && u.Scheme != "https")) {
		return p, core.Errorf(core.Invalid, "security-contact: %q is not a mailto: or https URL", c.Contact)
	}

	if c.Hold != "" {
		if p.Hold, err = core.ParseRisk(c.Hold); err != nil {
			return p, err
		}
	}

	return p, checks.Known(c.Require)
}

func scanBudget(c config.Security) (b scans.Cost, err error) {
	b.CPU = c.BudgetCPU
	if b.CPU < 0 {
		return b, core.Errorf(core.Invalid, "scan-budget-cpu: %s is negative", b.CPU)
	}

	if c.BudgetDownloads == "0" {
		return b, nil
	}

	if b.Downloads, err = config.ParseSize(c.BudgetDownloads); err != nil {
		return b, core.Errorf(core.Invalid, "scan-budget-downloads: %q is not a size such as 5GiB, or 0", c.BudgetDownloads)
	}

	return b, nil
}

func (h *Hub) openScans(context.Context) error {
	settings := h.Config.Security
	base := h.Config.BaseURL

	policy, err := scanPolicy(settings)
	if err != nil {
		return err
	}

	_, policy.AllowOutdated = h.Config.OSVSource()

	budget, err := scanBudget(settings)
	if err != nil {
		return err
	}

	dir, err := filepath.Abs(filepath.Join(h.Config.Data, "scans"))
	if err != nil {
		return err
	}

	c := scans.Config{
		Store:      h.Store,
		Registry:   h.Registry,
		Notary:     h.Notary,
		Log:        h.Log,
		Now:        Now,
		BaseURL:    base,
		Policy:     policy,
		Moderation: &moderation.Service{Store: h.Store, Registry: h.Registry, Notifier: h.Auth, Now: Now, BaseURL: base},
		Alerts: &alerts.Service{
			Store:    h.Store,
			Notifier: h.Auth,
			ActorOf:  h.Auth.ActorOf,
			Changed:  h.Registry.Changed,
			Now:      Now,
			BaseURL:  base,
			Limiter:  h.limiter,
			HTTP:     userClient(h.Config, time.Minute),

			CheckWebhook: h.checkUserAddress,
		},
		Dir:          filepath.Join(dir, "work"),
		Analyzers:    filepath.Join(dir, "analyzers"),
		Environ:      scannerEnvironment(os.Environ(), dir, h.Config.EgressProxy),
		Workers:      settings.Workers,
		Nightly:      strings.TrimSuffix(settings.Nightly, "off"),
		Memo:         filepath.Join(dir, "findings"),
		Budget:       budget,
		OnBattery:    scans.OnBattery,
		AllowPrivate: h.Config.AllowPrivate,
		Offline:      h.Config.Offline,
		Layers:       h.Images.ReadLayers,
		Options:      h.checkOptions,
		Advisories:   h.Advisories.Findings,
		Started:      h.Uptime.NoteStart,
		Finished:     h.counts.Scans(checks.Names()),
	}

	if settings.Scan != "quick" {
		self, err := os.Executable()
		if err != nil {
			return err
		}

		c.Command = []string{self, "scan", "--job"}
	}

	if err := os.RemoveAll(c.Dir); err != nil { // A killed hub leaves the files of its scans behind.
		h.Log.Warn("could not remove the files of earlier scans", "error", err)
	}

	h.Scans = scans.New(c)
	h.Scans.Moderation.Live = h.Scans.LiveFindings
	h.packages = packageFiles(h.Config)
	h.Scans.AddJobs(h.Jobs)
	h.Advisories.Announced = h.Scans.Moderation.Announced
	h.Advisories.Rate = h.Scans.Rate
	h.Scans.Alerts.AddJobs(h.Jobs)
	h.Registry.SetInbox(h.Scans.Alerts.Keep)
	h.Auth.Accounts.AddExport("notifications", h.Scans.Alerts.Export)

	return nil
}

// packageFiles shows the files of packages. An offline hub only shows those in a registry that the operator named.
func packageFiles(c *config.Config) *contents.Packages {
	registry := func(setting, address string) string {
		if c.Offline && !c.IsSet(setting) {
			return ""
		}

		return strings.TrimRight(address, "/")
	}

	return contents.NewPackages(contents.PackageConfig{
		NPM:          registry("provenance-npm", c.Trust.NPM),
		PyPI:         registry("provenance-pypi", c.Trust.PyPI),
		OperatorHTTP: defaultsClient(c),
		UserHTTP:     userClient(c, time.Minute),
		Now:          Now,
	})
}

// scannerEnvironment returns the environment for scans. It drops the hub's secrets and the operator's logins, with which a
// publisher could make a scan download private packages. Scans read their settings from home instead.
func scannerEnvironment(all []string, home, proxy string) []string {
	kept := slices.DeleteFunc(all, func(kv string) bool {
		name, _, _ := strings.Cut(strings.ToUpper(kv), "=")

		return !strings.HasSuffix(name, "_PROXY") && !slices.Contains([]string{"PATH", "LANG", "TMPDIR", "SYSTEMROOT", "PYENV_ROOT", "SSL_CERT_FILE", "SSL_CERT_DIR",
			"NODE_EXTRA_CA_CERTS", "NPM_CONFIG_REGISTRY", "PIP_INDEX_URL", "UV_DEFAULT_INDEX"}, name)
	})

	if proxy != "" { // Publishers choose most addresses that a scan contacts.
		kept = append(kept, "HTTPS_PROXY="+proxy, "HTTP_PROXY="+proxy, "https_proxy="+proxy, "http_proxy="+proxy)
	}

	return append(kept, "HOME="+home, "USERPROFILE="+home)
}

// checkOptions returns the options of a scan, and whether the advisories are outdated.
func (h *Hub) checkOptions(ctx context.Context) (o checks.Options, outdated bool, err error) {
	o = checks.Options{YARARules: h.Config.Security.YARARules, Clamd: h.Config.Security.Clamd, Offline: h.Config.Offline}

	db, err := h.Advisories.Database(ctx)
	if core.KindOf(err) == core.NotFound {
		return o, false, nil
	}

	if err != nil {
		return o, false, err
	}

	o.Database = db.Path

	return o, Now().Sub(db.Date()) > osv.MaxAge, nil
}
