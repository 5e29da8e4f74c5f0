package uptime

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
)

const (
	usedDays = 90     // usedDays is how long a mirrored server counts as installed after mcpm fetched it.
	maxUsed  = 50_000 // maxUsed limits the memory for fetched servers.
)

// endpoint is the remote entry of a server that the hub probes.
type endpoint struct {
	Entry           string            `json:"entry"`
	Transport       string            `json:"transport"`
	URL             string            `json:"url"`
	Headers         map[string]string `json:"headers,omitempty"`
	NeedsCredential bool              `json:"needsCredential,omitempty"`
}

func (e *endpoint) url() *url.URL {
	u, _ := url.Parse(e.URL) // endpointOf has checked it.
	return u
}

func (e *endpoint) hostname() string { return strings.ToLower(e.url().Hostname()) }

// origin returns the part of the URL to which a credential is bound.
func (e *endpoint) origin() string { return e.url().Scheme + "://" + strings.ToLower(e.url().Host) }

// endpointOf returns mcpm's preferred remote entry among those whose URL needs no user input, or nil.
func endpointOf(m *manifest.Manifest) *endpoint {
	rest := *m
	rest.Servers = maps.Clone(m.Servers)

	maps.DeleteFunc(rest.Servers, func(_ string, spec manifest.ServerSpec) bool {
		return spec.Remote == nil && (spec.URL == "" || spec.Command != "")
	})

	for len(rest.Servers) > 0 {
		key, spec, _ := rest.Entry("") // It only fails without entries.
		delete(rest.Servers, key)

		l, missing, err := manifest.Launch(m, spec, nil)
		needsCredential := len(missing) > 0

		if needsCredential {
			l, missing, err = manifest.Launch(m, withoutHeaders(spec), nil)
		}

		if u, bad := url.Parse(l.URL); err == nil && bad == nil && len(missing) == 0 && u.Hostname() != "" && !strings.ContainsAny(l.URL, "{}") {
			return &endpoint{Entry: key, Transport: l.Transport, URL: l.URL, Headers: l.Headers, NeedsCredential: needsCredential}
		}
	}

	return nil
}

// Addresses returns the address of each remote entry. It leaves out the query and the login, which rarely lead to another server.
func Addresses(m *manifest.Manifest) map[string]string {
	all := map[string]string{}

	for key, spec := range m.Servers {
		l, _, err := manifest.Launch(m, withoutHeaders(spec), nil)
		if err != nil {
			continue
		}

		if u, err := url.Parse(l.URL); err == nil && u.Host != "" {
			all[key] = strings.ToLower(u.Host) + strings.TrimRight(u.Path, "/")
		}
	}

	return all
}

func withoutHeaders(spec manifest.ServerSpec) manifest.ServerSpec {
	spec.Headers = nil

	if spec.Remote != nil {
		spec.Remote = new(*spec.Remote)
		spec.Remote.Headers = nil
	}

	return spec
}

// latestEndpoint returns the endpoint of a server's latest version, or nil.
func (s *Service) latestEndpoint(ctx context.Context, srv *core.Server) (*endpoint, error) {
	if !isRemote(srv) || !srv.Latest.State.Resolvable() {
		return nil, nil
	}

	v, err := s.Store.VersionByID(ctx, srv.Latest.VersionID)
	if err != nil {
		return nil, err
	}

	m, _, err := manifest.Parse(v.Manifest)
	if err != nil {
		return nil, nil //nolint:nilerr // One damaged manifest must not stop the probes of all other servers.
	}

	return endpointOf(m), nil
}

func isRemote(srv *core.Server) bool {
	return slices.Contains(srv.Latest.PackageTypes, core.RemotePackage)
}

func (s *Service) allowsHost(host string) bool {
	return len(s.Hosts) == 0 || safehttp.MatchesHost(s.Hosts, host)
}

// isUsed reports whether a server was published on this hub or installed from it.
func (s *Service) isUsed(ctx context.Context, srv *core.Server) (bool, error) {
	s.mu.Lock()
	_, today := s.used[srv.ID]
	s.mu.Unlock()

	if today || !srv.Mirrored() {
		return true, nil
	}

	n, err := s.Registry.Statistics.Downloads(ctx, srv.ID, usedDays)

	return n > 0, err
}

// choose decides whether and where a server is probed, from its latest version and the settings of the hub.
func (s *Service) choose(ctx context.Context, c *change) (err error) {
	var (
		e    *endpoint
		used bool
	)

	if s.Scope != Off && isRemote(c.srv) {
		if used, err = s.isUsed(ctx, c.srv); err == nil && (used || s.Scope == All) {
			e, err = s.latestEndpoint(ctx, c.srv)
		}
	}

	if err != nil {
		return err
	}

	if e != nil && !s.allowsHost(e.hostname()) {
		e = nil
	}

	if c.VersionID != c.srv.Latest.VersionID {
		c.VersionID = c.srv.Latest.VersionID
		c.Start = nil
	}

	if e == nil {
		s.stopProbing(c)
	} else if !reflect.DeepEqual(e, c.Endpoint) || (used && c.Rarely) {
		c.Due = c.now

		if !used { // Spread out the first probes, because an import brings thousands of servers at once.
			c.Due = s.nextProbeTime(c.srv.ID, c.now, rareFactor*s.Interval)
		}
	}

	c.Endpoint = e
	c.Rarely = e != nil && !used

	return s.followRename(ctx, c)
}

// stopProbing forgets the results of probes, since nothing keeps them up to date.
func (s *Service) stopProbing(c *change) {
	c.Due = time.Time{}
	c.AnsweredAt = time.Time{}
	c.CheckedAt = time.Time{}
	c.Last = ""
	c.Open = false
	c.Streak = 0
	c.Protocol = ""

	if c.Start == nil {
		c.setState("", "", time.Time{})
	} else {
		c.setState(c.Start.State, c.Start.Reason, c.Start.At)
	}
}

// refresh brings the monitor of a server up to date. It ignores a server that does not exist.
func (s *Service) refresh(ctx context.Context, serverID string, more func(*change)) error {
	err := s.update(ctx, serverID, func(c *change) error {
		lastProbe := c.CheckedAt

		if err := s.choose(ctx, c); err != nil {
			return err
		}

		if more != nil {
			more(c)
		}

		if c.Endpoint == nil && c.Outage != nil {
			return s.endOutage(ctx, c, lastProbe)
		}

		return nil
	})
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	return err
}

// NoteStart records how a version started in a scan. If the server is probed, the probes determine its state instead.
func (s *Service) NoteStart(ctx context.Context, v *core.Version, start findings.Start, at time.Time) error {
	if start.State == "" {
		return nil
	}

	return s.refresh(ctx, v.ServerID, func(c *change) {
		if c.VersionID != v.ID || (c.Start != nil && !at.After(c.Start.At)) {
			return
		}

		c.Start = &wire.ServerStart{State: start.State, Reason: start.Reason, Millis: start.Millis, At: at}

		if c.Endpoint == nil {
			c.setState(start.State, start.Reason, at)
			c.Days.count(c.now, start.State, time.Duration(start.Millis)*time.Millisecond)
		}
	})
}

// NoteUse tells the service that mcpm fetched a version. It does not wait for the store.
func (s *Service) NoteUse(v *core.Version) {
	if s.Scope == Off || !v.Mirrored || !slices.Contains(v.Facts.PackageTypes, core.RemotePackage) {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if _, known := s.used[v.ServerID]; !known && len(s.used) < maxUsed {
		s.used[v.ServerID] = true
	}
}

// chooseUsed starts to probe the servers that mcpm has fetched since the last call.
func (s *Service) chooseUsed(ctx context.Context) error {
	var ids []string

	s.mu.Lock()
	for id, waiting := range s.used {
		if waiting {
			ids = append(ids, id)
			s.used[id] = false
		}
	}
	s.mu.Unlock()

	for _, id := range ids {
		if err := s.refresh(ctx, id, nil); err != nil {
			return err // chooseAll finds the remaining servers by their downloads within a day.
		}
	}

	return nil
}

// handleEvents follows new versions, withdrawals, and renames.
func (s *Service) handleEvents(ctx context.Context, events []core.Event) error {
	ids := map[string]bool{}

	for _, ev := range events {
		var after struct{ VersionID string }

		state, ofVersion := strings.CutPrefix(ev.Action, "version.")
		switch {
		case s.Now().Sub(ev.At) > 24*time.Hour: // chooseAll covers old events in its daily run.
		case ev.Action == core.ActionServerRenamed:
			ids[ev.Subject] = true
		case !ofVersion || !core.State(state).Visible() || json.Unmarshal(ev.After, &after) != nil:
		case after.VersionID != ev.Subject: // In an import's event, the subject is the server.
			ids[ev.Subject] = true
		default:
			v, err := s.Store.VersionByID(ctx, after.VersionID)
			if core.KindOf(err) == core.NotFound {
				continue
			}

			if err != nil {
				return err
			}

			ids[v.ServerID] = true
		}
	}

	for id := range ids {
		if err := s.refresh(ctx, id, nil); err != nil {
			return err
		}
	}

	return nil
}

// choiceTable has one row, with the day and the settings of the last run of chooseAll.
func choiceTable(s *Service) core.Table[string] {
	return core.Table[string]{Store: s.Store, Kind: "monitor choice"}
}

// chooseAll looks at all servers once a day, and after the settings have changed.
func (s *Service) chooseAll(ctx context.Context) error {
	current := fmt.Sprint(core.DayOf(s.Now()).Format(time.DateOnly), s.Scope, s.Hosts, s.Interval)

	done, err := choiceTable(s).GetOrNew(ctx, "all")
	if err != nil {
		return err
	}

	if done.Value == current {
		return nil
	}

	s.mu.Lock()
	maps.DeleteFunc(s.used, func(_ string, waiting bool) bool { return !waiting })
	s.mu.Unlock()

	// If the interval was shortened, reschedule now instead of after the next probe.
	sooner := func(c *change) {
		if c.Endpoint != nil && c.Due.After(c.now.Add(2*s.pause(c))) {
			c.Due = s.nextProbeTime(c.srv.ID, c.now, s.pause(c))
		}
	}

	ids := map[string]bool{}

	for row, err := range monitorTable(s).All(ctx, core.Query{OrderBy: "due_at"}) {
		if err != nil {
			return err
		}

		ids[row.Key] = true
	}

	if s.Scope != Off {
		for srv, err := range core.AllServers(core.SeeingAll(ctx), s.Store, core.ServerQuery{PackageType: core.RemotePackage}) {
			if err != nil {
				return err
			}

			ids[srv.ID] = true
		}
	}

	for id := range ids {
		if err := s.refresh(ctx, id, sooner); err != nil {
			return err
		}
	}

	done.Value = current
	if err := choiceTable(s).Save(ctx, done, core.Event{}); !core.LostRace(err) {
		return err
	}

	return nil
}
