package approved

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

const (
	// RequestsPath is the page with the requests of a person.
	RequestsPath = "/account/requests"

	maxPending   = 20  // The most pending requests for one person.
	keptRequests = 800 // In days. Requests outlast approvals, so that the requester can be notified of a revocation.
)

// request is a stored request. The requester's account owns its row.
type request struct {
	wire.ServerRequest
	ListKey  string `json:"listKey"`
	ServerID string `json:"serverId,omitempty"`
	Approval string `json:"approval,omitempty"` // The ID of the approval that answered the request.
}

func requestTable(s *Service) core.Table[request] {
	return core.Table[request]{Store: s.Store, Kind: "request", Name: "server_requests", Columns: func(r request) core.Columns {
		return core.Columns{"list": r.ListKey, "server": serverKey(r.ServerID, r.Server), "state": r.State}
	}}
}

func (r *request) label() string { return label(r.Server, r.Version) }

func (r *request) change() Change {
	return Change{Request: r.ID, Server: r.Server, Version: r.Version, Reason: r.Reason, Requester: r.Requester}
}

func checkMayRequest(actor core.Actor) error {
	if !actor.HasAccount() {
		return core.Errorf(core.Unauthenticated, "requests need an account").WithHint("sign in with mcpm login")
	}

	if actor.Limit != nil && len(actor.Limit.Targets) > 0 { // Requests can name private servers that such a key must not see.
		return core.Errorf(core.Forbidden, "a key for certain servers cannot make or read requests").WithHint("sign in with mcpm login")
	}

	return nil
}

// Request sends an approval request to each authority that refuses the version for the actor. A pending request is not sent again.
func (s *Service) Request(ctx context.Context, actor core.Actor, wish wire.ServerWish) (made []wire.ServerRequest, err error) {
	if err := checkMayRequest(actor); err != nil {
		return nil, err
	}

	if wish.Reason, err = checkReason(wish.Reason, true); err != nil {
		return nil, err
	}

	t, err := s.Find(ctx, wish.Server, wish.Version)
	if err != nil {
		return nil, err
	}

	wish.Server = t.Name.String()
	wish.Version = t.Number

	refusing, err := s.authoritiesToAsk(ctx, actor, t)
	if err != nil {
		return nil, err
	}

	verdict, err := s.verdictOf(ctx, t)
	if err != nil {
		return nil, err
	}

	for _, a := range refusing {
		r := request{ListKey: a.Key, ServerID: t.serverID()}
		r.ServerRequest = wire.ServerRequest{
			ServerWish: wish,
			ID:         core.NewID(),
			List:       a.Source(),
			Requester:  actor.Name,
			CreatedAt:  s.Now().UTC().Truncate(time.Second),
			State:      wire.RequestPending,
		}

		if err := s.submitRequest(ctx, actor, a, &r, verdict); err != nil {
			return nil, err
		}

		made = append(made, r.ServerRequest)
	}

	return made, nil
}

// authoritiesToAsk returns the authorities that refuse the target. It fails if there are none, or if an approval would not help.
func (s *Service) authoritiesToAsk(ctx context.Context, actor core.Actor, t *Target) ([]notary.Authority, error) {
	authorities, err := s.Notary.AuthoritiesOver(ctx, actor)
	if err != nil {
		return nil, err
	}

	if err := s.checkApprovable(ctx, authorities, t); err != nil {
		return nil, err
	}

	judges, err := s.JudgesOf(ctx, authorities, actor.AccountID, t.Name)
	if err != nil {
		return nil, err
	}

	refusing, err := judges.Unapproving(ctx, t)
	if err != nil {
		return nil, err
	}

	if len(refusing) == 0 {
		return nil, core.Errorf(core.Conflict, "%s needs no approval for %s, or already has it", label(t.Name.String(), t.Number), actor.Name).
			WithHint("install it; if this machine still refuses it, ask to join the organization that manages it")
	}

	return refusing, nil
}

// submitRequest stores a request and notifies the approvers. If an equal request is pending, it copies that request into r instead.
func (s *Service) submitRequest(ctx context.Context, actor core.Actor, a notary.Authority, r *request, verdict core.Verdict) error {
	pending, err := core.Collect(requestTable(s).All(ctx, core.Query{Owner: actor.AccountID, Where: core.Columns{"state": wire.RequestPending}}))
	if err != nil {
		return err
	}

	i := slices.IndexFunc(pending, func(old *core.Row[request]) bool { return old.Value.ListKey == a.Key && old.Value.label() == r.label() })
	if i >= 0 {
		*r = pending[i].Value
		return nil
	}

	if len(pending) >= maxPending {
		return core.Errorf(core.Conflict, "you have %d pending requests, which is the limit", len(pending)).WithHint("wait for their answers")
	}

	approvers, err := s.approvers(ctx, a)
	if err != nil {
		return err
	}

	row := &core.Row[request]{Key: r.ID, Owner: actor.AccountID, Value: *r}
	if err := s.write(ctx, actor, ActionRequested, a, r.change(), s.setRequestState(row, wire.RequestPending, "")); err != nil {
		return err
	}

	subject := fmt.Sprintf("%s asks %s to approve %s", actor.Name, a.Source(), r.label())
	text := "Security: " + cmp.Or(verdict, core.Unscanned()).String() + "\n\nReason: " + r.Reason

	s.notifyAccounts(ctx, approvers, subject, text, Path(a.Namespace)+"/review?request="+r.ID)

	return nil
}

func (s *Service) approvers(ctx context.Context, a notary.Authority) (ids []string, _ error) {
	if a.Namespace != "" {
		return s.Store.HoldersOf(ctx, core.MayApprove, a.Namespace)
	}

	organization, err := s.Notary.HubApprovers(ctx)
	if err != nil {
		return nil, err
	}

	if organization != "" {
		ids, err = s.Store.HoldersOf(ctx, core.MayApprove, organization)
		if err != nil {
			return nil, err
		}
	}

	for account, err := range core.AllAccounts(ctx, s.Store, core.AccountQuery{Role: core.RoleAdmin, Enabled: true}) {
		if err != nil {
			return nil, err
		}

		ids = append(ids, account.ID)
	}

	return slices.Compact(slices.Sorted(slices.Values(ids))), nil
}

// setRequestState sets the state and the answer of a request, and returns the change that saves it.
func (s *Service) setRequestState(r *core.Row[request], state, answer string) core.RecordChange {
	r.Value.State = state
	r.Value.Answer = answer
	r.ExpiresAt = s.Now().AddDate(0, 0, keptRequests)
	return requestTable(s).Saving(r)
}

func (s *Service) notifyRequester(ctx context.Context, r *core.Row[request], subject, text string) {
	s.notifyAccounts(ctx, []string{r.Owner}, subject, text, RequestsPath)
}

// Mine returns the requests of the actor, the newest first.
func (s *Service) Mine(ctx context.Context, actor core.Actor, offset, limit int) ([]wire.ServerRequest, error) {
	if err := checkMayRequest(actor); err != nil {
		return nil, err
	}

	return s.page(ctx, core.Query{Owner: actor.AccountID, Offset: offset, Limit: limit})
}

// PersonalData returns all requests of the actor, for the export of personal data.
func (s *Service) PersonalData(ctx context.Context, actor core.Actor) (any, error) {
	rows, err := requestTable(s).List(ctx, actor.AccountID)
	all := []wire.ServerRequest{}

	for _, row := range rows {
		all = append(all, row.Value.ServerRequest)
	}

	return all, err
}

// Pending returns the requests that wait for a list, the newest first.
func (s *Service) Pending(ctx context.Context, actor core.Actor, namespace string, offset, limit int) ([]wire.ServerRequest, error) {
	a, err := s.Notary.Reader(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	requests, err := s.page(ctx, core.Query{Where: core.Columns{"list": a.Key, "state": wire.RequestPending}, Offset: offset, Limit: limit})
	if err != nil {
		return nil, err
	}

	for i, r := range requests {
		t, err := s.Find(ctx, r.Server, r.Version)
		if cannotBeShown(err) {
			continue
		}

		if err != nil {
			return nil, err
		}

		requests[i].Verdict, err = s.verdictOf(ctx, t)
		if err != nil {
			return nil, err
		}
	}

	return requests, nil
}

func (s *Service) page(ctx context.Context, q core.Query) ([]wire.ServerRequest, error) {
	q.Descending = true
	out := []wire.ServerRequest{}

	rows, err := requestTable(s).Page(ctx, q)
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		out = append(out, row.Value.ServerRequest)
	}

	return out, nil
}

func (s *Service) requestIn(ctx context.Context, a notary.Authority, id string) (*core.Row[request], error) {
	row, err := requestTable(s).GetOrNew(ctx, id)
	if err == nil && row.Value.ListKey != a.Key {
		return nil, core.Errorf(core.NotFound, "%s has no request %.50q", a.Source(), id)
	}

	return row, err
}

// Decline rejects a pending request and notifies the requester.
func (s *Service) Decline(ctx context.Context, actor core.Actor, namespace, id, reason string) (*wire.ServerRequest, error) {
	a, err := s.Notary.Authority(ctx, actor, core.MayApprove, namespace)
	if err != nil {
		return nil, err
	}

	row, err := s.requestIn(ctx, a, id)
	if err != nil {
		return nil, err
	}

	if row.Value.State != wire.RequestPending {
		return nil, core.Errorf(core.Conflict, "the request is already %s", row.Value.State)
	}

	c := row.Value.change()
	if c.Reason, err = checkReason(reason, true); err != nil {
		return nil, err
	}

	if err := s.write(ctx, actor, ActionDeclined, a, c, s.setRequestState(row, wire.RequestDeclined, c.Reason)); err != nil {
		return nil, err
	}

	s.notifyRequester(ctx, row, fmt.Sprintf("%s declined %s", a.Source(), row.Value.label()), c.Reason)

	return &row.Value.ServerRequest, nil
}
