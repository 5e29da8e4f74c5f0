package hosting

import (
	"context"
	"slices"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
)

// caller is what the database said about a credential after an event.
type caller struct {
	actor core.Actor
	event int64
}

// Caller returns the actor for an Authorization header at an endpoint. It refuses the tokens of other applications and endpoints,
// and keys for other purposes, because the user never agreed that those could use their accounts.
func (s *Service) Caller(ctx context.Context, name core.Name, header, requestID string) (core.Actor, error) {
	if err := s.requireOn(); err != nil {
		return core.Actor{}, err
	}

	event, err := s.Store.LastEvent(ctx)
	if err != nil {
		return core.Actor{}, err
	}

	key := string(name) + " " + core.ClientOf(ctx).Address + " " + header // A key can be limited to addresses.
	if known, found := s.callers.Get(key); found && known.event == event {
		known.actor.RequestID = requestID
		return known.actor, nil
	}

	actor, err := s.OAuth.ActorAt(ctx, s.URLOf(name), header, requestID)
	if err != nil {
		return core.Actor{}, err
	}

	keyForIt := actor.Limit != nil && slices.Equal(actor.Limit.Targets, []string{string(name)}) && !actor.Can(core.ScopePublish)
	if !actor.InPerson() && actor.Login.Resource != s.URLOf(name) && !keyForIt {
		return core.Actor{}, core.Errorf(core.Unauthenticated, "this credential is not for %s", name).
			WithHint("sign in with its URL, or use a read-only key that is limited to %s", name)
	}

	s.callers.Set(key, caller{actor, event})

	return actor, nil
}

// pass is all that was decided for one member of one endpoint. Every change of access adds an event, which ends it on all hubs.
type pass struct {
	event    int64
	key      string
	endpoint endpoint
	seat     *seat
	plan     *hosted.Plan

	applications sync.Map // applications has the names of OAuth clients, by ID.
	headers      sync.Map // headers has the value of hosted.SeatHeader for each runner.
}

// passOf is passFor for a request. An organization can refuse a credential of a member, such as one without a second factor.
func (s *Service) passOf(ctx context.Context, actor core.Actor, name core.Name) (*pass, error) {
	p, err := s.passFor(ctx, actor.AccountID, name)
	if err != nil {
		return nil, err
	}

	if !actor.RolesAllow(core.MayRead, p.endpoint.name.Scope()) {
		return nil, errNoAccess(name)
	}

	return p, nil
}

// passFor fails with NotFound if the account may not use the endpoint.
func (s *Service) passFor(ctx context.Context, accountID string, name core.Name) (*pass, error) {
	if err := s.requireOn(); err != nil {
		return nil, err
	}

	event, err := s.Store.LastEvent(ctx)
	if err != nil {
		return nil, err
	}

	key := accountID + " " + string(name)
	if p, found := s.passes.Get(key); found && p.event == event {
		return p, nil
	}

	member, e, err := s.admit(ctx, accountID, name)
	if err != nil {
		return nil, err
	}

	p := &pass{event: event, key: key, endpoint: e}

	p.seat, err = s.takeSeat(ctx, e, accountID)
	if err != nil {
		return nil, err
	}

	p.plan, err = s.planFor(core.WithViewer(ctx, member.Viewer()), member, e, p.seat)
	if err != nil {
		return nil, err
	}

	s.passes.Set(key, p)

	return p, nil
}

func (s *Service) admit(ctx context.Context, accountID string, name core.Name) (core.Actor, endpoint, error) {
	e, err := s.find(ctx, name)
	if err != nil {
		return core.Actor{}, e, err
	}

	member, err := s.reader(ctx, accountID)
	if core.KindOf(err) == core.Unauthenticated {
		return member, e, errNoAccess(name)
	}

	if err != nil {
		return member, e, err
	}

	allowed, err := s.mayUse(ctx, member, e)
	if err != nil {
		return member, e, err
	}

	if !allowed {
		return member, e, errNoAccess(name)
	}

	return member, e, nil
}

// reader returns the actor with which a runner installs servers for a person.
func (s *Service) reader(ctx context.Context, accountID string) (core.Actor, error) {
	actor, err := s.Auth.ActorOf(ctx, accountID)
	if err != nil {
		return core.Actor{}, err
	}

	actor.Scopes = []core.Scope{core.ScopeRead}
	actor.Limit = &core.Limit{Actions: []core.Permission{core.MayRead}}
	actor.Login.Application = "runner"

	return actor, nil
}

func (s *Service) planFor(ctx context.Context, member core.Actor, e endpoint, st *seat) (*hosted.Plan, error) {
	revision, err := s.revisionOf(ctx, e)
	if err != nil {
		return nil, err
	}

	recalls, err := s.Advisories.RecallList(ctx)
	if err != nil {
		return nil, err
	}

	judges, err := s.judgesOf(ctx, member)
	if err != nil {
		return nil, err
	}

	decided, err := s.decided(ctx, e)
	if err != nil {
		return nil, err
	}

	plan := &hosted.Plan{
		Page:    s.Settings.Hub + PathOf(e.name),
		Secret:  digest.SHA256([]byte("sessions " + st.FilesKey)),
		Hosts:   e.Value.Hosts,
		Recalls: recalls.Serial,
		Rules:   judges.Issued(),
		Setups:  map[core.Name]hosted.Setup{},
	}

	for _, server := range revision.Servers {
		reason, err := s.refusal(ctx, judges, server)
		if err != nil {
			return nil, err
		}

		setup := st.connection(server).setup(server)
		if reason != "" { // A refused server gets no secrets.
			setup = hosted.Setup{Refusal: reason}
		}

		setup.Decided = decided[server.Name]
		plan.Setups[server.Name] = setup
	}

	plan.Stamp = digest.SHA256(core.JSON([]any{plan, e.Value.summary(e.Value.Current).ID}))
	plan.Revision = *revision

	return plan, nil
}

// judgesOf returns the judges of the hub and of all organizations of a member, so that an endpoint of one's own is no way around them.
func (s *Service) judgesOf(ctx context.Context, member core.Actor) (approved.Judges, error) {
	return s.Approved.JudgesOver(ctx, member, &approved.Target{})
}

// refusal returns why the viewer may not run a server, or "".
func (s *Service) refusal(ctx context.Context, judges approved.Judges, server hosted.Server) (string, error) {
	target, err := s.Approved.Named(ctx, server.Of.String(), server.Version)
	if err != nil {
		return "", err
	}

	if target.Version == nil && !server.Of.Unlisted() {
		return Label(server) + " is not on this hub, or you may not see it", nil
	}

	if withdrawn := target.Withdrawn(); withdrawn != nil {
		return withdrawn.Message, nil
	}

	if target.Version != nil {
		rating, err := s.Approved.Rating(ctx, target.Version)
		if err != nil {
			return "", err
		}

		if verdict := rating.Shown(); verdict.Level == core.VerdictHarmful {
			return Label(server) + " is refused for its verdict: " + verdict.Title, nil
		}
	}

	decision, err := judges.Decide(ctx, target)
	if err != nil {
		return "", err
	}

	if !decision.Allowed() {
		return Label(server) + " is refused: " + decision.Refusals[0].String(), nil
	}

	return "", nil
}
