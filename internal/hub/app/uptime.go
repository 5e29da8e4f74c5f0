package app

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/probe"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/status"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

func checkProbes(p config.Probes) error {
	u, err := url.Parse(p.NetworkCheck)
	noHost := func(host string) bool {
		return host == "" || strings.ContainsAny(strings.TrimPrefix(host, "*."), "/* ") || strings.Count(host, ":") == 1
	}

	switch {
	case !slices.Contains([]uptime.Scope{uptime.Off, uptime.Used, uptime.All}, uptime.Scope(p.Scope)):
		return core.Errorf(core.Invalid, "probes: %q is not used, all, or off", p.Scope)
	case p.Interval < time.Second || p.Interval > 24*time.Hour:
		return core.Errorf(core.Invalid, "probe-interval: %s is not between 1s and 24h", p.Interval)
	case p.Timeout < 100*time.Millisecond || p.Timeout > 30*time.Second:
		return core.Errorf(core.Invalid, "probe-timeout: %s is not between 100ms and 30s", p.Timeout)
	case p.HostRate < 1:
		return core.Errorf(core.Invalid, "probe-host-rate: %d is less than 1", p.HostRate).WithHint("to send no probes, set probes to off")
	case slices.ContainsFunc(p.Hosts, noHost):
		return core.Errorf(core.Invalid, "probe-hosts: %q is not a list of host names", strings.Join(p.Hosts, ",")).
			WithHint("leave out the scheme and the port, as in mcp.example.com or *.example.com")
	case p.NetworkCheck != "" && (err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http")):
		return core.Errorf(core.Invalid, "probe-network-check: %q is not an http or https URL", redact.Address(p.NetworkCheck))
	}

	return nil
}

func (h *Hub) openUptime(context.Context) error {
	c := h.Config
	p := h.Config.Probes
	if err := checkProbes(p); err != nil {
		return err
	}

	scope := uptime.Scope(p.Scope)
	if c.Offline && len(p.Hosts) == 0 {
		scope = uptime.Off
	}

	h.Uptime = uptime.New(uptime.Config{
		Store:    h.Store,
		Series:   h.Series,
		Registry: h.Registry,
		Sealer:   h.Auth,
		Log:      h.Log,
		Now:      Now,
		Prober: &probe.Prober{
			HTTP:    probeClient(c, probe.TimeoutsPerProbe*p.Timeout),
			Timeout: p.Timeout,
			Version: c.Version,
		},
		Scope:        scope,
		Hosts:        p.Hosts,
		Interval:     p.Interval,
		HostGap:      time.Minute / time.Duration(p.HostRate),
		NetworkCheck: p.NetworkCheck,
		CheckAddress: h.checkUserAddress,
	})
	h.Uptime.Listed = h.noteProbe
	h.Uptime.AddJobs(h.Jobs)

	h.Status = status.New(status.Config{
		Store:    h.Store,
		Registry: h.Registry,
		Uptime:   h.Uptime,
		Now:      Now,
		Instance: h.Instance,
		Failing:  h.failingServices,
	})
	h.Uptime.Maintenance = h.Status.MaintenanceOf
	h.Status.AddJobs(h.Jobs, c.Role != "worker")

	return nil
}

// noteProbe passes on the tools and prompts that a probe saw. It leaves out resources, which are often data. The verdict comes
// first, so that it is right when followers hear of the change.
func (h *Hub) noteProbe(ctx context.Context, srv *core.Server, entry string, list []core.Capability) error {
	ctx = core.SeeingAll(ctx)
	list = slices.DeleteFunc(slices.Clone(list), func(c core.Capability) bool { return c.Type == core.Resource })

	v, err := h.Store.VersionByID(ctx, srv.Latest.VersionID)
	if err != nil {
		return err
	}

	judged := h.Scans.Probed(ctx, v, entry, list)

	isNews, shown := h.Profiles.NoteProbe(ctx, srv, v, list)
	if isNews && shown == nil {
		shown = h.Approved.Refresh(ctx, srv.ID)
	}

	return errors.Join(judged, shown, h.Changes.Listed(ctx, srv, entry, list))
}

// failingServices translates the problems of this hub for its status page. A hub without its database stores no heartbeat at all.
func (h *Hub) failingServices() map[string]string {
	failing := map[string]string{}

	if _, ok := h.Health.Degraded()["storage"]; ok {
		failing[status.Downloads] = "the storage for bundles and images is unavailable"
	}

	if h.Search.Degraded()["index"].Err != nil {
		failing[status.Search] = "the search engine is unavailable"
	}

	return failing
}
