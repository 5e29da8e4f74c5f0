// Package leavers lists what a person holds, made, or saw, and replaces it. When the person is disabled or leaves an organization, it
// notifies those who are responsible of what is left.
package leavers

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/auth/federation"
	"github.com/mcphub/mcphub/internal/hub/auth/scim"
	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Store is the part of the store that this package uses.
type Store interface {
	core.Records
	core.Accounts
	core.Members
	core.Namespaces
	core.Servers
	core.Oversight
	core.Succession
}

// Service answers for the whole hub, or with the name of an organization for what concerns that organization.
type Service struct {
	Store      Store
	Registry   *registry.Service
	Ownership  *ownership.Service
	Notary     *notary.Service
	SCIM       *scim.Service
	Federation *federation.Service
	Alerts     *alerts.Service
	Hosting    *hosting.Service // Hosting may be nil.
	Streams    []string         // Streams has the hosts that receive the audit log.
	Now        func() time.Time
}

// holding is a wire.Holding with its action, which checks permissions itself and returns a new secret or "".
type holding struct {
	wire.Holding

	act func(ctx context.Context, actor core.Actor) (string, error)
}

// Holdings returns what a person holds, made, or saw. org is "" for an administrator who asks about the whole hub.
func (s *Service) Holdings(ctx context.Context, actor core.Actor, org, ref string) (*wire.Holdings, error) {
	p, a, all, err := s.authorizedHoldings(ctx, actor, org, ref)
	if err != nil {
		return nil, err
	}

	out := &wire.Holdings{Person: p.Name, Left: p.hasLeft(a), Holdings: []wire.Holding{}}
	for _, h := range all {
		out.Holdings = append(out.Holdings, h.Holding)
	}

	return out, nil
}

// Replace replaces or removes one of the Holdings. It returns the new secret, if there is one.
func (s *Service) Replace(ctx context.Context, actor core.Actor, org, ref, id string) (string, error) {
	p, _, all, err := s.authorizedHoldings(ctx, actor, org, ref)
	if err != nil {
		return "", err
	}

	i := slices.IndexFunc(all, func(h holding) bool { return h.ID == id })
	if i < 0 {
		return "", core.Errorf(core.NotFound, "%s has nothing with the ID %.100q", p.Name, id).WithHint("it may have been replaced already")
	}

	if all[i].act == nil {
		return "", core.Errorf(core.Conflict, "the hub can't replace this for you: %s", all[i].Name).WithHint("follow its description")
	}

	// A replacement has two steps, and must not stop between them.
	return all[i].act(context.WithoutCancel(ctx), actor)
}

func (s *Service) authorizedHoldings(ctx context.Context, actor core.Actor, org, ref string) (*person, notary.Authority, []holding, error) {
	a, err := s.authorize(ctx, actor, org)
	if err != nil {
		return nil, a, nil, err
	}

	p, err := s.findPerson(ctx, ref)
	if err != nil {
		return nil, a, nil, err
	}

	// Owners learn nothing about people who never had to do with their organization.
	if p == nil || (org != "" && !slices.Contains(p.organizations, a.Key)) {
		return nil, a, nil, core.Errorf(core.NotFound, "%s has no present or former member %.100q", placeName(a), ref).WithHint("check the spelling")
	}

	all, err := s.holdingsOf(ctx, p, a)

	return p, a, all, err
}

func (s *Service) authorize(ctx context.Context, actor core.Actor, org string) (notary.Authority, error) {
	if org == "" {
		return notary.Operator(), registry.MustAdminister(actor)
	}

	o, err := s.Ownership.Organization(ctx, actor, core.MayManage, org)
	if err != nil {
		return notary.Authority{}, err
	}

	return notary.Authority{Key: o.ID, Namespace: o.Name}, nil
}

func placeName(a notary.Authority) string {
	if a.Namespace == "" {
		return "this hub"
	}

	return a.Namespace
}
