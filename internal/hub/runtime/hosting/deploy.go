package hosting

import (
	"context"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
)

const (
	maxEndpoints = 100 // maxEndpoints limits the endpoints of an organization.
	maxRevisions = 20
	maxListed    = 100 // maxListed limits the teams and the hosts of an endpoint.
)

// ErrInstalling means that a runner is still at work. The same deployment continues to wait for it.
var ErrInstalling = core.Errorf(core.Conflict, "the servers are still being installed").WithHint("send the form again")

// Deploy creates or changes an endpoint. Running calls finish on the revision with which they began.
func (s *Service) Deploy(ctx context.Context, actor core.Actor, name core.Name, d wire.Deployment) (*wire.Endpoint, error) {
	if err := s.authorize(ctx, actor, core.MayManage, name); err != nil {
		return nil, err
	}

	e, err := s.findOrNew(ctx, name)
	if err != nil {
		return nil, err
	}

	if err := s.checkNew(ctx, actor, e); err != nil {
		return nil, err
	}

	if err := s.setAccess(ctx, actor, e, d); err != nil {
		return nil, err
	}

	action := ActionDeployed

	var changes []core.RecordChange

	switch {
	case d.Project != nil || len(d.Servers) > 0:
		changes, err = s.addRevision(ctx, actor, e, d)
	case e.Revision == 0:
		err = core.Errorf(core.Invalid, "a new endpoint needs a project or servers")
	case d.Revision != 0:
		err = s.returnTo(ctx, actor, e, d.Revision)
	default:
		action = ActionChanged
	}

	if err != nil {
		return nil, err
	}

	changes = slices.Insert(changes, 0, endpointTable(s).Saving(e.Row))

	return s.shown(e), s.Store.WriteRecords(ctx, e.event(actor, action, s.shown(e)), changes...)
}

func (s *Service) checkNew(ctx context.Context, actor core.Actor, e endpoint) error {
	if e.Revision != 0 {
		return nil
	}

	if s.Strangers && actor.Role != core.RoleAdmin {
		return core.Errorf(core.Forbidden, "anyone can sign up on this hub, so only an administrator can create an endpoint").
			WithHint("ask one to deploy %s once; you can then change it", e.name)
	}

	count, err := endpointTable(s).Count(ctx, core.Query{Owner: e.Owner})
	if err != nil {
		return err
	}

	if count >= maxEndpoints {
		return core.Errorf(core.Conflict, "@%s has %d endpoints, which is the limit", e.name.Scope(), count).WithHint("delete one")
	}

	return nil
}

func (s *Service) setAccess(ctx context.Context, actor core.Actor, e endpoint, d wire.Deployment) error {
	if len(d.Teams) > maxListed || len(d.Hosts) > maxListed {
		return core.Errorf(core.Invalid, "an endpoint can have at most %d teams and %[1]d hosts", maxListed)
	}

	if _, err := egress.ParseRules(d.Hosts); err != nil {
		return core.Errorf(core.Invalid, "%v", err).WithHint("for example *.db.acme.example:5432")
	}

	if d.Hosts != nil {
		e.Value.Hosts = d.Hosts
	}

	if d.Teams != nil {
		e.Value.Teams = d.Teams
	}

	if len(d.Teams) == 0 {
		return nil
	}

	organization, err := s.Ownership.Organization(ctx, actor, core.MayManage, e.name.Scope())
	if err != nil {
		return err
	}

	for _, team := range d.Teams {
		if !slices.ContainsFunc(organization.Teams, func(t ownership.Team) bool { return t.Name == team }) {
			return core.Errorf(core.Invalid, "@%s has no team %.60q", organization.Name, team).WithHint("create it under People on the page of the organization")
		}
	}

	return nil
}

func (s *Service) returnTo(ctx context.Context, actor core.Actor, e endpoint, number int) error {
	if e.Value.summary(number).ID == "" {
		return core.Errorf(core.NotFound, "%s has no revision %d", e.name, number).WithHint("the hub keeps the last %d", maxRevisions)
	}

	e.Value.Current = number

	revision, err := s.revisionOf(ctx, e)
	if err != nil {
		return err
	}

	return s.checkProject(ctx, actor, revision.Project)
}

func (s *Service) addRevision(ctx context.Context, actor core.Actor, e endpoint, d wire.Deployment) ([]core.RecordChange, error) {
	revision, err := s.prepare(ctx, actor, e, d)
	if err != nil {
		return nil, err
	}

	summary := Summary{ID: core.NewID(), Number: 1, At: s.Now()}
	if history := e.Value.History; len(history) > 0 {
		summary.Number = history[len(history)-1].Number + 1
	}

	for _, server := range revision.Servers {
		summary.Servers = append(summary.Servers, Label(server))
	}

	e.Value.Current = summary.Number
	e.Value.History = append(e.Value.History, summary)

	changes := []core.RecordChange{revisionTable(s).Saving(&core.Row[hosted.Revision]{Key: summary.ID, Owner: e.Key, Value: revision})}
	if len(e.Value.History) <= maxRevisions {
		return changes, nil
	}

	oldest, err := revisionTable(s).Get(ctx, e.Value.History[0].ID)
	if err != nil {
		return nil, err
	}

	e.Value.History = e.Value.History[1:]

	return append(changes, revisionTable(s).Deleting(oldest)), nil
}

// Label returns the name of a server, with its version if it has one.
func Label(server hosted.Server) string {
	if !proof.Versioned(server.Of) {
		return server.Name.String()
	}

	return server.Name.String() + " " + server.Version
}

// prepare lets a runner install the servers.
func (s *Service) prepare(ctx context.Context, actor core.Actor, e endpoint, d wire.Deployment) (revision hosted.Revision, _ error) {
	request := hosted.Preparation{Member: actor.AccountID, Project: d.Project}

	for _, name := range d.Servers { // Anything else would have to run before it can be described.
		server, err := s.Registry.Server(ctx, name)
		if err != nil {
			return revision, err
		}

		request.Servers = append(request.Servers, server.Name.String())
	}

	if d.Project != nil {
		if err := s.checkProject(ctx, actor, *d.Project); err != nil {
			return revision, err
		}
	}

	runners, err := s.readRunners(ctx)
	if err != nil {
		return revision, err
	}

	r, err := runners.choose(e.Key)
	if err != nil {
		return revision, err
	}

	request.Ticket = s.ticketFor(r, actor.AccountID, "")
	if err := s.peer(r, nil).Ask(ctx, hosted.PreparePath, request, &revision); err != nil {
		return revision, err
	}

	if len(revision.Servers) == 0 {
		return revision, ErrInstalling
	}

	return revision, s.checkProject(ctx, actor, revision.Project)
}

// checkProject fails if the owner could not run one of the servers.
func (s *Service) checkProject(ctx context.Context, actor core.Actor, project wire.EndpointProject) error {
	lock, err := store.ParseLockfile([]byte(project.Lockfile))
	if err != nil {
		return core.Errorf(core.Invalid, "the lockfile is invalid: %v", err)
	}

	judges, err := s.judgesOf(ctx, actor)
	if err != nil {
		return err
	}

	for _, name := range lock.Names() {
		locked := lock.Servers[name]
		if locked.Dev {
			continue
		}

		reason, err := s.refusal(ctx, judges, hosted.Server{Name: name, Of: locked.Of(name), Version: locked.Version})
		if err != nil {
			return err
		}

		if reason != "" {
			return core.Errorf(core.Conflict, "%s", reason).WithHint("choose another version or server of this hub")
		}
	}

	return nil
}

// Allow makes a revision in which a server has other permissions besides its declared ones.
func (s *Service) Allow(ctx context.Context, actor core.Actor, name core.Name, server string, permissions []string) error {
	e, err := s.authorized(ctx, actor, core.MayManage, name)
	if err != nil {
		return err
	}

	revision, err := s.revisionOf(ctx, e)
	if err != nil {
		return err
	}

	if _, err := serverIn(revision, server); err != nil {
		return err
	}

	project := revision.Project
	project.Permissions = map[string][]string{}
	maps.Copy(project.Permissions, revision.Project.Permissions)
	project.Permissions[server] = permissions

	_, err = s.Deploy(ctx, actor, name, wire.Deployment{Project: &project})

	return err
}

func serverIn(revision *hosted.Revision, name string) (hosted.Server, error) {
	for _, server := range revision.Servers {
		if server.Name.String() == name {
			return server, nil
		}
	}

	return hosted.Server{}, core.Errorf(core.NotFound, "the endpoint has no server %.100q", name)
}
