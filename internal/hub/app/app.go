// Package app assembles a hub from its settings: it chooses the backends, connects the services, and runs them. cmd/mcphub
// and tests start hubs with it.
package app

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/release"
	"github.com/mcphub/mcphub/internal/hub/api"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/federation"
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
	"github.com/mcphub/mcphub/internal/hub/auth/scim"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/community"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/governance/auditlog"
	"github.com/mcphub/mcphub/internal/hub/governance/compliance"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/governance/leavers"
	"github.com/mcphub/mcphub/internal/hub/governance/rules"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/blobstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/hub/platform/cdn"
	"github.com/mcphub/mcphub/internal/hub/platform/certificates"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/platform/limiter"
	"github.com/mcphub/mcphub/internal/hub/platform/region"
	"github.com/mcphub/mcphub/internal/hub/platform/selfcheck"
	"github.com/mcphub/mcphub/internal/hub/platform/telemetry"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/contents"
	"github.com/mcphub/mcphub/internal/hub/registry/enrichment"
	"github.com/mcphub/mcphub/internal/hub/registry/mirror"
	"github.com/mcphub/mcphub/internal/hub/registry/oci"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/runtime/callstats"
	"github.com/mcphub/mcphub/internal/hub/runtime/changelog"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/status"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
	"github.com/mcphub/mcphub/internal/hub/web/brand"
	"github.com/prometheus/client_golang/prometheus"
)

// Hub has the backends and services of a hub.
type Hub struct {
	Config *config.Config
	Log    *slog.Logger

	// Open sets these fields.
	Store     *sqlstore.Store
	Blobs     *blobstore.Store
	Series    core.TimeSeries
	Registry  *registry.Service
	Auth      *auth.Service
	Ownership *ownership.Service
	Mirror    *mirror.Service
	Releases  *release.Store
	Jobs      *jobs.Runner // Jobs.Run starts the background work.
	Metrics   *prometheus.Registry

	// New also sets these fields.
	Instance   string // Instance identifies this hub among those that share a database.
	Search     *search.Service
	Images     *oci.Service
	SSO        *sso.Service
	SCIM       *scim.Service
	OAuth      *oauth.Service
	Federation *federation.Service
	Notary     *notary.Service
	Advisories *advisories.Service
	Scans      *scans.Service
	Uptime     *uptime.Service
	Status     *status.Service
	Changes    *changelog.Service
	Approved   *approved.Service
	Profiles   *enrichment.Service
	Health     *selfcheck.Monitor
	Usage      *callstats.Service
	Community  *community.Service
	Inventory  *inventory.Service
	Leavers    *leavers.Service
	Rules      *rules.Service
	Compliance *compliance.Service
	Hosting    *hosting.Service
	Handler    http.Handler

	schema          sqlstore.SchemaUse
	brand           brand.Brand
	cache, searches core.Cache
	limiter         core.Limiter
	failures        core.Limiter // failures counts wrong secrets.
	rendering       *limiter.Limiter
	clientOf        func(*http.Request) string // clientOf returns the address of a caller, also behind a proxy.
	required        map[string]core.Pinger     // required has the parts without which the hub cannot answer reads.
	seriesServer    core.Pinger                // seriesServer is nil if the series are in the database.
	parts           []selfcheck.Part           // parts has further checks for /readyz.
	stopping        atomic.Bool                // stopping is set during shutdown-delay.
	certificate     certificates.Source        // certificate is nil for plain HTTP.
	packages        *contents.Packages
	counts          *telemetry.Counters
	streams         []*auditlog.Stream
	closers         []io.Closer
	caching         cdn.Policy
	redirects       cdn.Downloads
	primary         *region.Primary // At most one of primary and replica is set.
	replica         *region.Replica
	progress        *region.Progress // progress is set on a replica.
}

// Open opens the data of a hub for a command. The hub itself can be running or stopped.
func Open(ctx context.Context, c *config.Config, log *slog.Logger) (*Hub, error) {
	h := &Hub{Config: c, Log: log, Instance: "command-" + core.NewID(), schema: unlessMigrateIsOff(c, sqlstore.CreateSchema)}
	return h.assemble(ctx, h.openStorage, h.openAuth)
}

// OpenForBackup is like Open, but also accepts the schema of an earlier release. Only the methods for backups may be used.
func OpenForBackup(ctx context.Context, c *config.Config, log *slog.Logger) (*Hub, error) {
	h := &Hub{Config: c, Log: log, Instance: "command-" + core.NewID(), schema: sqlstore.AnySchema}
	return h.assemble(ctx, h.openStorage)
}

// New assembles a whole hub, which has the data directory to itself until it is closed. Jobs.Run starts its background work.
func New(ctx context.Context, c *config.Config, log *slog.Logger) (*Hub, error) {
	h := &Hub{Config: c, Log: log, schema: unlessMigrateIsOff(c, sqlstore.UpdateSchema)}

	// Each step uses the services of earlier steps. The order also determines the order of the checks on a new version.
	return h.assemble(ctx, h.claimDataDir, h.openStorage, h.openAuth, h.openLimits, h.openRegion, h.openSearch, h.seed, h.openCDN,
		h.openImages, h.openSignIn, h.openFederation, h.openNotary, h.openChanges, h.openAdvisories, h.openUptime, h.openProfiles, h.openScans,
		h.openApproved, h.openUsage, h.openCommunity, h.openAudit, h.openHosting, h.openCompliance, h.OpenSCIM, h.openReminders, h.openLeavers,
		h.openBackups, h.openTLS, h.openHandler, h.joinRegions)
}

func (h *Hub) assemble(ctx context.Context, steps ...func(context.Context) error) (*Hub, error) {
	h.Metrics = prometheus.NewRegistry()
	h.counts = telemetry.NewCounters(h.Metrics)

	for _, step := range steps {
		if err := step(ctx); err != nil {
			h.Close()
			return nil, err
		}
	}

	return h, nil
}

// Close closes the backends, and releases the data directory.
func (h *Hub) Close() {
	for _, c := range slices.Backward(h.closers) {
		if err := c.Close(); err != nil {
			h.Log.Error("closing", "error", err)
		}
	}
}

func (h *Hub) claimDataDir(context.Context) error {
	if err := MakeDataDir(h.Config.Data); err != nil {
		return err
	}

	lock, err := LockDataDir(h.Config.Data)
	if err != nil {
		return err
	}

	h.closers = append(h.closers, lock)
	h.Instance, err = instanceID(h.Config.Data)

	return err
}

func (h *Hub) openStorage(ctx context.Context) (err error) {
	c := h.Config
	if h.Store, err = openStore(ctx, c, sqlstore.Options{Log: h.Log, Relaxed: c.Relaxed, Schema: h.schema}); err != nil {
		return err
	}

	h.closers = append(h.closers, h.Store)

	if err := h.openSeries(); err != nil {
		return err
	}

	if err := h.openBlobs(ctx); err != nil {
		return err
	}

	h.required = map[string]core.Pinger{"database": h.Store}
	h.Releases = &release.Store{Settings: h.Store, Blobs: h.Blobs, BaseURL: c.BaseURL}
	h.Registry = registry.New(registry.Config{
		Store:      h.regional(),
		Blobs:      h.Blobs,
		Log:        h.Log,
		Now:        Now,
		MaxBytes:   c.MaxBundle,
		BaseURL:    c.BaseURL,
		Visibility: core.Visibility(c.Visibility),
	})
	h.Ownership = ownership.New(h.Registry)
	h.Mirror = mirror.New(h.Registry)
	h.Jobs = jobs.New(jobs.Config{Store: h.Store, Log: h.Log, Now: Now, Worker: h.Instance, WebOnly: !c.Worker()})
	h.Registry.AddJobs(h.Jobs)

	return nil
}

func (h *Hub) openLimits(ctx context.Context) (err error) {
	if err := h.openCache(ctx); err != nil {
		return err
	}

	h.clientOf, err = api.ClientOf(h.Config.TrustedProxies)

	return err
}

// seed imports the starter catalog into a hub that has never had a server. It may already have accounts and keys.
func (h *Hub) seed(ctx context.Context) error {
	if !h.Config.Starter || h.OnReplica() {
		return nil
	}

	servers, _, err := h.Store.CountServers(ctx)
	if err != nil {
		return err
	}

	if servers > 0 {
		return nil
	}

	// The catalog is empty. It must not be seeded again if its servers were removed.
	for seq := int64(0); ; {
		events, err := h.Store.EventsAfter(ctx, seq, 500) //nolint:forbidigo // It looks once for an earlier server.
		if err != nil {
			return err
		}

		if slices.ContainsFunc(events, func(e core.Event) bool { return e.Action == core.ActionServerCreated }) {
			return nil
		}

		if len(events) == 0 {
			break
		}

		seq = events[len(events)-1].Seq
	}

	entries, err := catalogs.Starter()
	if err != nil {
		return err
	}

	if _, err = h.Mirror.Import(ctx, core.System("starter"), entries); err != nil {
		return err
	}

	return scans.Seed(ctx, h.Store, entries)
}
