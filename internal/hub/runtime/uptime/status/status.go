// Package status has the status pages of the hub and of organizations: their services, announcements, and monthly SLA reports. It also
// records when the hub itself ran, and how fast it answered.
package status

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
)

// PageDays is how far back a status page goes.
const PageDays = 90

// Store is the part of the store that the service uses.
type Store interface {
	core.Records
	core.Accounts
	core.Namespaces
}

// Config configures a Service.
type Config struct {
	Store    Store
	Registry *registry.Service
	Uptime   *uptime.Service
	Now      func() time.Time
	Instance string // Instance identifies this hub among those that share a database.

	// Failing returns the services of this hub that do not work now, each with a reason that anyone may read.
	Failing func() map[string]string
}

// Service serves status pages.
type Service struct {
	Config

	mu       sync.Mutex
	requests map[string]uptime.Figures // requests has the figures since the last heartbeat, by service.
	beaten   bool                      // beaten reports whether this process has stored a heartbeat.
}

func New(c Config) *Service { return &Service{Config: c, requests: map[string]uptime.Figures{}} }

// StatusPage is the current state of the hub, or of the servers of an organization.
type StatusPage struct {
	Organization   string          `json:"organization,omitempty" example:"acme" doc:"Missing for the hub."`
	Total          int             `json:"total" example:"3" doc:"Number of services on all pages."`
	Failing        int             `json:"failing" example:"0" doc:"Number of those that are down, or are no MCP servers."`
	Unknown        int             `json:"unknown" example:"0" doc:"Number of those whose state is unknown."`
	Services       []ServiceStatus `json:"services" doc:"At most 100: the services of the hub, or the servers that you can see. Failing servers come first."`
	Announcements  []Announcement  `json:"announcements" doc:"Planned maintenance and incident reports, the latest start first."`
	HistoryMissing bool            `json:"historyMissing,omitempty" doc:"True if the time-series store is unavailable, so that earlier days are missing."`
}

// ServiceStatus is a service of the hub, or a server.
type ServiceStatus struct {
	Name   string           `json:"name" example:"Search" doc:"Name of the service or server."`
	State  core.Health      `json:"state" enum:"up,sign-in,not-mcp,down,unknown" doc:"The current state."`
	Local  bool             `json:"local,omitempty" doc:"True for a package or a bundle, whose state is that of its start in a scan."`
	Uptime *float64         `json:"uptime,omitempty" example:"99.95" doc:"Percent of the observed time of 90 days in which it worked."`
	Days   []wire.HealthDay `json:"days" doc:"The last 90 days, oldest first. Days without data are left out."`

	Maintenance bool `json:"maintenance,omitempty" doc:"True during announced maintenance."`
}

// subject is the hub or an organization.
type subject struct {
	id, name string // name is empty for the hub.
	scopes   []string
	servers  []*core.Server // servers has those that the viewer can see.
}

// subjectOf returns an organization, or the hub for an empty name. An organization has a status page for its members, and for those who
// can see one of its servers.
func (s *Service) subjectOf(ctx context.Context, actor core.Actor, org string) (*subject, error) {
	if org == "" {
		return &subject{id: uptime.Hub}, nil
	}

	account, err := s.organization(ctx, org)
	if err != nil {
		return nil, err
	}

	sub := &subject{id: account.ID, name: account.Name}
	if sub.scopes, err = s.Store.NamespacesOf(ctx, account.ID); err != nil {
		return nil, err
	}

	for _, scope := range sub.scopes {
		servers, err := s.Registry.InNamespace(ctx, scope)
		if err != nil {
			return nil, err
		}

		sub.servers = append(sub.servers, slices.DeleteFunc(servers, func(srv *core.Server) bool { return !srv.Latest.State.Resolvable() })...)
	}

	if len(sub.servers) == 0 && !actor.May(core.MayRead, account.Name) {
		return nil, noPage(org)
	}

	return sub, nil
}

func noPage(org string) error {
	return core.Errorf(core.NotFound, "there is no status page for %.60q", org).WithHint("only organizations with servers have one")
}

func (s *Service) organization(ctx context.Context, org string) (*core.Account, error) {
	name, err := s.Registry.CurrentName(ctx, registry.PlainName(org))
	if err != nil {
		return nil, err
	}

	account, err := s.Store.Account(ctx, name)
	noSuchOrganization := err == nil && (account.Role != core.RoleOrganization || account.Name != name)
	if core.KindOf(err) == core.NotFound || noSuchOrganization {
		return nil, noPage(org)
	}

	return account, err
}

// Exists reports whether a name is that of an organization. The caller knows that the viewer can see one of its servers.
func (s *Service) Exists(ctx context.Context, org string) bool {
	_, err := s.organization(ctx, org)
	return err == nil
}

// row is a service with its figures.
type row struct {
	name  string
	state core.Health
	days  uptime.Days
	local bool
}

// serverRows returns one page of servers with their days.
func (s *Service) serverRows(ctx context.Context, all []*core.Server, offset int, from, to time.Time) (rows []row, missing bool, err error) {
	servers, _ := core.First(all[min(offset, len(all)):], core.MaxReadSubjects)

	days, missing, err := s.Uptime.Histories(ctx, servers, from, to)
	if err != nil {
		return nil, false, err
	}

	for _, srv := range servers {
		rows = append(rows, row{srv.Name.String(), srv.Health.OrUnknown(), days[srv.ID], !slices.Contains(srv.Latest.PackageTypes, core.RemotePackage)})
	}

	return rows, missing, nil
}

// Page returns the status page of an organization, or of the hub for an empty name. The offset skips services.
func (s *Service) Page(ctx context.Context, actor core.Actor, org string, offset int) (*StatusPage, error) {
	sub, err := s.subjectOf(ctx, actor, org)
	if err != nil {
		return nil, err
	}

	var (
		rows   []row
		states []core.Health
	)

	p := &StatusPage{Organization: sub.name, Services: []ServiceStatus{}}
	today := core.DayOf(s.Now())

	if org == "" {
		rows, p.HistoryMissing, err = s.hubRows(ctx, today.AddDate(0, 0, 1-PageDays), today)
		for _, r := range rows {
			states = append(states, r.state)
		}
	} else {
		slices.SortStableFunc(sub.servers, func(a, b *core.Server) int { return cmp.Compare(urgency(b.Health), urgency(a.Health)) })

		rows, p.HistoryMissing, err = s.serverRows(ctx, sub.servers, offset, today.AddDate(0, 0, 1-PageDays), today)
		for _, srv := range sub.servers {
			states = append(states, srv.Health)
		}
	}

	if err != nil {
		return nil, err
	}

	for _, state := range states {
		p.Total++
		if state.Failing() {
			p.Failing++
		} else if !state.Working() {
			p.Unknown++
		}
	}

	p.Announcements, err = s.announcementsOf(ctx, sub.id)
	if err != nil {
		return nil, err
	}

	for _, r := range rows {
		sum := r.days.Sum()
		p.Services = append(p.Services, ServiceStatus{
			Name:   r.name,
			State:  r.state,
			Local:  r.local,
			Uptime: sum.Uptime(),
			Days:   r.days.Wire(),

			Maintenance: !r.local && s.inMaintenance(p.Announcements, r.name),
		})
	}

	return p, nil
}

func urgency(h core.Health) int {
	switch {
	case h.Failing():
		return 2
	case h.Working():
		return 1
	}

	return 0
}

// Incidents returns one page of the incidents of an organization's servers, or of the hub's own services for an empty name.
func (s *Service) Incidents(ctx context.Context, actor core.Actor, org string, offset int) (*uptime.IncidentList, error) {
	sub, err := s.subjectOf(ctx, actor, org)
	if err != nil {
		return nil, err
	}

	if org == "" {
		return s.Uptime.ListIncidents(ctx, offset, core.Query{Owner: uptime.Hub})
	}

	var queries []core.Query
	for _, scope := range sub.scopes {
		queries = append(queries, core.Query{Where: core.Columns{"scope": strings.ToLower(scope)}, Visible: true})
	}

	return s.Uptime.ListIncidents(ctx, offset, queries...)
}

// ServerIncidents returns one page of the incidents of all servers that the viewer can see.
func (s *Service) ServerIncidents(ctx context.Context, offset int) (*uptime.IncidentList, error) {
	return s.Uptime.ListIncidents(ctx, offset, core.Query{Where: core.Columns{"of_hub": 0}, Visible: true})
}
