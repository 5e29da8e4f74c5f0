package hosting

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// record is what is stored of an endpoint.
type record struct {
	Current int       `json:"current"`
	History []Summary `json:"history"` // History has the stored revisions, the oldest first.
	Teams   []string  `json:"teams,omitempty"`
	Hosts   []string  `json:"hosts,omitempty"`

	// Applications has the encrypted OAuth clients that owners have registered, by the URL of their server.
	Applications map[string]string `json:"applications,omitempty"`
}

// Summary describes a revision.
type Summary struct {
	ID      string    `json:"id"`
	Number  int       `json:"number"`
	At      time.Time `json:"at"`
	Servers []string  `json:"servers"`
}

func (r record) summary(number int) Summary {
	for _, revision := range r.History {
		if revision.Number == number {
			return revision
		}
	}

	return Summary{}
}

type endpoint struct {
	*core.Row[record]
	name core.Name
}

func endpointTable(s *Service) core.Table[record] {
	return core.Table[record]{Store: s.Store, Kind: "endpoint", Name: "endpoints"}
}

func revisionTable(s *Service) core.Table[hosted.Revision] {
	return core.Table[hosted.Revision]{Store: s.Store, Kind: "revision", Name: "endpoint_revisions"}
}

// PathOf returns the page of an endpoint.
func PathOf(name core.Name) string { return Path + "/" + string(name) }

// URLOf returns the address at which an endpoint is served.
func (s *Service) URLOf(name core.Name) string {
	return s.Settings.Hub + wire.ConnectPrefix + string(name)
}

func (s *Service) shown(e endpoint) *wire.Endpoint {
	return &wire.Endpoint{
		Name:     e.name.String(),
		URL:      s.URLOf(e.name),
		Page:     s.Settings.Hub + PathOf(e.name),
		Revision: e.Value.Current,
		Servers:  e.Value.summary(e.Value.Current).Servers,
		Teams:    e.Value.Teams,
		Hosts:    e.Value.Hosts,
	}
}

func (e endpoint) event(actor core.Actor, action string, details any) core.Event {
	ev := actor.Event(action, e.Owner, e.name.String())
	if details != nil {
		ev.After = core.JSON(details)
	}

	return ev
}

// errNoAccess is the same for an endpoint that does not exist, so that outsiders learn nothing.
func errNoAccess(name core.Name) error {
	return core.Errorf(core.NotFound, "the endpoint %s does not exist, or you may not use it", name).WithHint("ask an owner of @%s", name.Scope())
}

// authorize checks a permission in the organization that findOrNew finds. A refusal does not tell its new name.
func (s *Service) authorize(ctx context.Context, actor core.Actor, p core.Permission, name core.Name) error {
	scope, err := s.Registry.CurrentName(ctx, name.Scope())
	if err != nil {
		return err
	}

	err = s.Registry.Authorize(ctx, actor, p, scope)
	if err != nil && scope != name.Scope() {
		return errNoAccess(name)
	}

	return err
}

// findOrNew also follows a rename of the organization.
func (s *Service) findOrNew(ctx context.Context, name core.Name) (endpoint, error) {
	if err := s.requireOn(); err != nil {
		return endpoint{}, err
	}

	scope, err := s.Registry.CurrentName(ctx, name.Scope())
	if err != nil {
		return endpoint{}, err
	}

	account, err := s.Store.Account(ctx, scope)
	if core.KindOf(err) == core.NotFound {
		return endpoint{}, errNoAccess(name)
	}

	if err != nil {
		return endpoint{}, err
	}

	row, err := endpointTable(s).GetOrNew(ctx, account.ID+"/"+name.Base())
	if err != nil {
		return endpoint{}, err
	}

	row.Owner = account.ID

	return endpoint{row, core.Name(account.Name + "/" + name.Base())}, nil
}

func (s *Service) find(ctx context.Context, name core.Name) (endpoint, error) {
	e, err := s.findOrNew(ctx, name)
	if err != nil {
		return e, err
	}

	if e.Revision == 0 {
		return e, errNoAccess(name)
	}

	return e, nil
}

// nameOf returns the current name for the key of an endpoint.
func (s *Service) nameOf(ctx context.Context, key string) (core.Name, error) {
	owner, base, _ := strings.Cut(key, "/")
	scope, err := s.accountName(ctx, owner)

	return core.Name(scope + "/" + base), err
}

func (s *Service) accountName(ctx context.Context, id string) (string, error) {
	account, err := s.Store.Account(ctx, id)
	if core.KindOf(err) == core.NotFound {
		return "(deleted)", nil
	}

	if err != nil {
		return "", err
	}

	return account.Name, nil
}

// authorized returns an endpoint to those with a permission in its organization.
func (s *Service) authorized(ctx context.Context, actor core.Actor, p core.Permission, name core.Name) (endpoint, error) {
	if err := s.authorize(ctx, actor, p, name); err != nil {
		return endpoint{}, err
	}

	return s.find(ctx, name)
}

// mayUse reports whether an endpoint is for the actor. Neither a share nor the role of an administrator is enough.
func (s *Service) mayUse(ctx context.Context, actor core.Actor, e endpoint) (bool, error) {
	if !actor.HasAccount() || !actor.RolesAllow(core.MayRead, e.name.Scope()) {
		return false, nil
	}

	memberships, err := s.Store.MembershipsOf(ctx, actor.AccountID)
	if err != nil {
		return false, err
	}

	admits := func(m core.Member) bool {
		if m.GroupID == e.Owner {
			return m.Role == core.Owner || len(e.Value.Teams) == 0
		}

		return m.GroupID == core.TeamID(e.Owner, m.Team()) && slices.Contains(e.Value.Teams, m.Team())
	}

	return actor.AccountID == e.Owner || slices.ContainsFunc(memberships, admits), nil
}

func (s *Service) maySee(ctx context.Context, actor core.Actor, e endpoint) (bool, error) {
	if !actor.CredentialAllows(core.MayRead, string(e.name)) {
		return false, nil
	}

	if actor.RolesAllow(core.MayAudit, e.name.Scope()) {
		return true, nil
	}

	return s.mayUse(ctx, actor, e)
}

// Endpoint returns an endpoint that the actor may use or audit.
func (s *Service) Endpoint(ctx context.Context, actor core.Actor, name core.Name) (*wire.Endpoint, error) {
	if _, err := s.Auth.Account(ctx, actor); err != nil {
		return nil, err
	}

	e, err := s.find(ctx, name)
	if err != nil {
		return nil, err
	}

	visible, err := s.maySee(ctx, actor, e)
	if err != nil {
		return nil, err
	}

	if !visible {
		return nil, errNoAccess(name)
	}

	return s.shown(e), nil
}

// Endpoints returns all that the actor may use or audit.
func (s *Service) Endpoints(ctx context.Context, actor core.Actor) ([]wire.Endpoint, error) {
	if _, err := s.Auth.Account(ctx, actor); err != nil {
		return nil, err
	}

	if err := s.requireOn(); err != nil {
		return nil, err
	}

	list := []wire.Endpoint{}

	for row, err := range endpointTable(s).All(ctx, core.Query{}) {
		if err != nil {
			return nil, err
		}

		name, err := s.nameOf(ctx, row.Key)
		if err != nil {
			return nil, err
		}

		e := endpoint{row, name}

		visible, err := s.maySee(ctx, actor, e)
		if err != nil {
			return nil, err
		}

		if visible {
			list = append(list, *s.shown(e))
		}
	}

	slices.SortFunc(list, func(a, b wire.Endpoint) int { return strings.Compare(a.Name, b.Name) })

	return list, nil
}

// revisionOf returns the revision that is served. Callers must not change it.
func (s *Service) revisionOf(ctx context.Context, e endpoint) (*hosted.Revision, error) {
	id := e.Value.summary(e.Value.Current).ID
	if revision, found := s.revisions.Get(id); found {
		return revision, nil
	}

	row, err := revisionTable(s).Get(ctx, id)
	if err != nil {
		return nil, err
	}

	s.revisions.Set(id, &row.Value)

	return &row.Value, nil
}

// Delete deletes an endpoint with all that its members have there. Its calls stay in the log.
func (s *Service) Delete(ctx context.Context, actor core.Actor, name core.Name) error {
	e, err := s.authorized(ctx, actor, core.MayManage, name)
	if err != nil {
		return err
	}

	return endpointTable(s).Delete(ctx, e.Row, e.event(actor, ActionDeleted, nil))
}
