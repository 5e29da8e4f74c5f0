package app

import (
	"context"

	"github.com/mcphub/mcphub/internal/hub/api"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/platform/selfcheck"
	"github.com/mcphub/mcphub/internal/hub/platform/telemetry"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

func (h *Hub) openHandler(ctx context.Context) error {
	h.Metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))

	h.Health = selfcheck.New(selfcheck.Config{
		Settings: h.Config,
		Instance: h.Instance,
		Store:    h.Store,
		Blobs:    h.Blobs,
		Registry: h.Registry,
		Search:   h.Search,
		Jobs:     h.Jobs,
		Required: h.required,
		Series:   h.seriesServer,
		Parts:    h.parts,
		Metrics:  h.Metrics,
		Log:      h.Log,
	})
	h.Jobs.AddTask(jobs.Task{Name: "warnings", Run: h.logWarnings, OnWeb: true})

	var document func() ([]byte, error) // api.New sets this. The site must be created first, so it gets a closure.

	site, err := h.newSite(ctx, func() ([]byte, error) { return document() })
	if err != nil {
		return err
	}

	c := h.APIConfig()
	c.Pages = site
	c.Describe = func(build func() ([]byte, error)) { document = build }

	h.Handler, err = api.New(c, h.APIFeatures()...)
	if err != nil {
		return err
	}

	return h.startTracing()
}

// APIConfig returns the configuration of the API's middleware.
func (h *Hub) APIConfig() api.Config {
	c := api.Config{
		Auth:          h.Auth,
		OAuth:         h.OAuth,
		SCIM:          h.SCIM,
		Notary:        h.Notary,
		Hosting:       h.Hosting,
		Ownership:     h.Ownership,
		RequireSignIn: h.Config.Accounts.RequireSignIn,

		Limiter:        h.limiter,
		RateLimit:      h.Config.RateLimit,
		KeyRateLimit:   h.Config.KeyRateLimit,
		TrustedProxies: h.Config.TrustedProxies,

		Registry:  h.Registry,
		Cache:     h.counts.Cache("answers", h.cache),
		Searches:  h.counts.Cache("searches", h.searches),
		Caching:   h.caching,
		Redirects: h.redirects,

		Log:         h.Log,
		AccessLog:   h.Config.AccessLog,
		Metrics:     h.Metrics,
		HideMetrics: h.Config.Operation.MetricsAddr != "",
		Status:      h.Status,

		BaseURL:    h.Config.BaseURL,
		Prefix:     h.Config.Prefix,
		Version:    h.Config.Version,
		HealthOnly: h.Config.Role == "worker",
		Images:     h.Images,
	}
	if h.Config.Operation.OTLPEndpoint != "" {
		c.NoteRoute = telemetry.SetRoute
	}

	return c
}

// APIFeatures returns the routes of the hub, each group with the services that it uses.
func (h *Hub) APIFeatures() []api.Feature {
	c := h.Config

	health := &api.Health{
		Search:   h.Search,
		Checks:   h.required,
		Degraded: h.Health.Degraded,
		BlobsUp:  h.Health.BlobsUp,
		Stopping: h.stopping.Load,
		Log:      h.Log,
	}
	if h.replica != nil {
		health.ReplicaLag = h.replica.Lag
	}

	trust := &api.Trust{Notary: h.Notary, Registry: h.Registry}
	security := &api.Security{Security: h.Scans, Registry: h.Registry, Limiter: h.limiter}
	servers := &api.Servers{
		Registry:  h.Registry,
		Search:    h.Search,
		Uptime:    h.Uptime,
		Trust:     trust,
		Redirects: h.redirects,
		Now:       Now,
	}

	return []api.Feature{
		// Registry and search
		servers,
		&api.Publishing{Registry: h.Registry, Servers: servers, BaseURL: c.BaseURL},
		&api.Official{
			Registry:       h.Registry,
			Search:         h.Search,
			Auth:           h.Auth,
			Trusted:        h.Federation,
			Approved:       h.Approved,
			Log:            h.Log,
			AllowAnonymous: c.AllowAnonymous,
			BaseURL:        c.BaseURL,
			Version:        c.Version,
			Commit:         c.Commit,
		},
		&api.Assistants{
			Registry: h.Registry,
			Search:   h.Search,
			Security: security,
			Log:      h.Log,
			BaseURL:  c.BaseURL,
			Version:  c.Version,
		},
		&api.Files{Registry: h.Registry, Packages: h.packages, Security: h.Scans},
		&api.Feedback{Registry: h.Registry, Limiter: h.limiter},
		&api.HostConfigs{Registry: h.Registry},
		&api.Organizations{Ownership: h.Ownership},
		&api.Ownership{Ownership: h.Ownership, Registry: h.Registry},
		&api.Publishers{Trusted: h.Federation, Registry: h.Registry, BaseURL: c.BaseURL},
		&api.Mcpm{Downloads: h.Releases, Latest: c.LatestMcpm(), BaseURL: c.BaseURL},
		&api.Depot{Depot: h.depot()},

		// Security
		trust,
		security,
		&api.Advisories{Advisories: h.Advisories, Registry: h.Registry, BaseURL: c.BaseURL},
		&api.Exceptions{Exceptions: h.Scans.Exceptions},
		&api.Moderation{Moderation: h.Scans.Moderation, Registry: h.Registry, Limiter: h.limiter},

		// Runtime
		health,
		&api.Endpoints{Hosting: h.Hosting, Log: h.Log},
		&api.Uptime{Uptime: h.Uptime, Status: h.Status, Registry: h.Registry},
		&api.Usage{Usage: h.Usage, Registry: h.Registry, Limiter: h.limiter},
		&api.Changes{Changes: h.Changes, Registry: h.Registry},

		// Accounts
		&api.Accounts{Auth: h.Auth, Limiter: h.limiter, ImageUsage: h.imageUsage, BaseURL: c.BaseURL},
		&api.Keys{Auth: h.Auth},
		&api.People{People: h.People()},
		&api.Holdings{Leavers: h.Leavers},
		&api.OAuth{OAuth: h.OAuth, Log: h.Log, BaseURL: c.BaseURL, Prefix: c.Prefix},
		&api.SCIM{SCIM: h.SCIM},
		&api.Notifications{Alerts: h.Scans.Alerts, Now: Now},

		// Community
		&api.Community{Community: h.Community},
		&api.Collections{Community: h.Community},
		&api.Discussions{Community: h.Community},

		// Governance
		&api.Rules{Notary: h.Notary, Rules: h.Rules},
		&api.Configuration{Notary: h.Notary},
		&api.Approved{Approved: h.Approved, Notary: h.Notary},
		&api.Compliance{Compliance: h.Compliance, Inventory: h.Inventory},
	}
}
