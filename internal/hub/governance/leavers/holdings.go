package leavers

import (
	"bytes"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/lib/human"
)

const (
	replace = "replace"
	remove  = "remove"
)

// source returns the holdings of one kind in an organization, or those that only concern the hub.
type source func(ctx context.Context, p *person, a notary.Authority) ([]holding, error)

// holdingsOf returns the holdings in an organization. For the operator, it returns those of the hub and of all organizations.
func (s *Service) holdingsOf(ctx context.Context, p *person, a notary.Authority) ([]holding, error) {
	ctx = core.SeeingAll(ctx)

	all, err := s.holdingsIn(ctx, p, a)
	if err != nil {
		return nil, err
	}

	if a.Namespace == "" {
		organizations, err := s.organizationsOf(ctx, p)
		if err != nil {
			return nil, err
		}

		for _, o := range organizations {
			found, err := s.holdingsIn(ctx, p, o)
			if err != nil {
				return nil, err
			}

			// The hub's own sources have all webhooks and checks, and its page has a section for roles.
			all = append(all, slices.DeleteFunc(found, func(h holding) bool {
				return h.Kind == "role" || slices.ContainsFunc(all, func(other holding) bool { return other.ID == h.ID })
			})...)
		}
	}

	urgent := slices.DeleteFunc(slices.Clone(all), func(h holding) bool { return !h.Attention })

	return append(urgent, slices.DeleteFunc(all, func(h holding) bool { return h.Attention })...), nil
}

func (s *Service) organizationsOf(ctx context.Context, p *person) (all []notary.Authority, _ error) {
	for _, id := range p.organizations {
		a, err := s.Notary.AuthorityWith(ctx, id)
		if core.KindOf(err) == core.NotFound {
			continue
		}

		if err != nil {
			return nil, err
		}

		all = append(all, a)
	}

	return all, nil
}

func (s *Service) holdingsIn(ctx context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	sources := []source{s.twins, s.scimTokens, s.streams}
	if a.Namespace != "" {
		sources = []source{s.roles, s.serviceKeys, s.offers, s.shares}
	}

	for _, read := range append(sources, s.enrollment, s.publishers, s.healthChecks, s.webhooks, s.endpoints) {
		found, err := read(ctx, p, a)
		if err != nil {
			return nil, err
		}

		for _, h := range found {
			h.ID = h.Kind + "." + h.ID
			h.Organization = a.Namespace
			h.Since = h.Since.UTC()
			all = append(all, h)
		}
	}

	return all, nil
}

// concerns reports whether a server or namespace belongs to an organization. Everything concerns the hub.
func (s *Service) concerns(ctx context.Context, a notary.Authority, target string) (bool, error) {
	if a.Namespace == "" {
		return true, nil
	}

	namespaces, err := s.Store.NamespacesOf(ctx, a.Key)
	scope, _, _ := strings.Cut(strings.ToLower(target), "/")

	return slices.Contains(namespaces, scope), err
}

func (s *Service) roles(ctx context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	members := "/orgs/" + a.Namespace + "/members"

	for _, m := range p.memberships {
		h := wire.Holding{Kind: "role", ID: a.Key, Name: "Role " + string(m.Role), Since: m.Since, Path: members}
		h.Detail = "It ends when they leave, also for their keys, sessions, and applications."

		if m.Team() != "" {
			h.ID += "." + m.Team()
			h.Name = "Team " + m.Team()
			h.Path = "/orgs/" + a.Namespace + "/teams"
		}

		if m.OrganizationID() == a.Key {
			all = append(all, holding{Holding: h})
		}
	}

	owners, err := s.Store.HoldersOf(ctx, core.MayManage, a.Namespace)
	if err != nil {
		return nil, err
	}

	if p.manages(a) && !slices.ContainsFunc(owners, func(id string) bool { return id != p.ID }) {
		all = append(all, holding{Holding: wire.Holding{
			Kind:      "sole-ownership",
			ID:        a.Key,
			Name:      "Only owner of " + a.Namespace,
			Detail:    "Make another member an owner.",
			Attention: true,
			Path:      members,
		}})
	}

	return all, nil
}

func (s *Service) serviceKeys(ctx context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	system := core.System("")

	o, err := s.Ownership.Organization(ctx, system, core.MayManage, a.Namespace)
	if err != nil {
		return nil, err
	}

	accounts, err := s.Ownership.ServiceAccounts(ctx, system, o)
	if err != nil {
		return nil, err
	}

	rules, err := s.Ownership.Rules(ctx, system, o)
	if err != nil {
		return nil, err
	}

	for _, account := range accounts {
		for _, key := range account.Keys {
			if key.Creator.ID != p.ID {
				continue
			}

			days := daysBetween(key.CreatedAt, key.ExpiresAt)
			if rules.MaxKeyDays > 0 {
				days = min(days, rules.MaxKeyDays)
			}

			all = append(all, s.serviceKey(o.Name, account.Name, key, days))
		}
	}

	return all, nil
}

func (s *Service) serviceKey(org, account string, key *core.Token, days int) holding {
	used := "It has not been used."
	if !key.LastUsed.IsZero() {
		used = "It was last used on " + key.LastUsed.UTC().Format("2006-01-02 at 15:04 UTC") + "."
	}

	return holding{
		Holding: wire.Holding{
			Kind:      "service-key",
			ID:        key.ID,
			Name:      "Key " + human.Quote(key.Name) + " of " + account,
			Detail:    "They created it, and it keeps working. " + used,
			Since:     key.CreatedAt,
			Attention: true,
			Action:    replace,
			Path:      "/orgs/" + org + "/credentials",
		},
		act: func(ctx context.Context, actor core.Actor) (string, error) {
			_, secret, err := s.Ownership.CreateServiceKey(ctx, actor, org, account, key.Name, days)
			if err != nil {
				return "", err
			}

			return secret, s.Ownership.RevokeServiceKey(ctx, actor, org, account, key.ID)
		},
	}
}

// daysBetween returns the lifetime of a credential, or 0 for one that does not expire.
func daysBetween(created, expires time.Time) int {
	if expires.IsZero() {
		return 0
	}

	return max(1, int(math.Round(expires.Sub(created).Hours()/24)))
}

func (s *Service) scimTokens(ctx context.Context, p *person, _ notary.Authority) (all []holding, _ error) {
	rows, err := s.SCIM.Tokens(ctx, core.System(""))
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		token := row.Value
		if token.Creator.ID != p.ID {
			continue
		}

		all = append(all, holding{
			Holding: wire.Holding{
				Kind:      "scim-token",
				ID:        token.ID,
				Name:      "SCIM token of " + token.Provider,
				Detail:    "They created it, and it keeps working. Enter the new one at the provider.",
				Since:     row.CreatedAt,
				Attention: true,
				Action:    replace,
				Path:      "/admin/provisioning",
			},
			act: func(ctx context.Context, actor core.Actor) (string, error) {
				life := time.Duration(daysBetween(row.CreatedAt, token.Expires)) * 24 * time.Hour

				secret, err := s.SCIM.CreateToken(ctx, actor, token.Provider, life)
				if err != nil {
					return "", err
				}

				return secret, s.SCIM.RevokeToken(ctx, actor, token.ID)
			},
		})
	}

	return all, nil
}

// enrollment returns the enrollment code if the person could see it or has a machine with it, and their machines.
func (s *Service) enrollment(ctx context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	since, err := s.Notary.CodeSince(ctx, a)
	if since.IsZero() {
		return nil, err
	}

	machines, err := s.Notary.MachinesOf(ctx, p.ID)
	if err != nil {
		return nil, err
	}

	machines = slices.DeleteFunc(machines, func(m notary.EnrolledMachine) bool { return m.Authority.Key != a.Key })
	saw := p.managedAfter(a, since)

	if saw || slices.ContainsFunc(machines, func(m notary.EnrolledMachine) bool { return m.KnowsTheCode }) {
		all = append(all, holding{
			Holding: wire.Holding{
				Kind:      "enrollment-code",
				ID:        a.Key,
				Name:      "Enrollment code of " + a.Source(),
				Detail:    "They could see it, and it keeps working. After you replace it, machines with mcpm 0.4 or later stay enrolled.",
				Since:     since,
				Attention: saw,
				Action:    replace,
				Path:      a.RulesPath(),
			},
			act: func(ctx context.Context, actor core.Actor) (string, error) {
				rules, err := s.Notary.RotateCode(ctx, actor, a.Namespace)
				if err != nil {
					return "", err
				}

				return string(rules.Code), nil
			},
		})
	}

	for _, m := range machines {
		all = append(all, s.machine(m))
	}

	return all, nil
}

func (s *Service) machine(m notary.EnrolledMachine) holding {
	h := holding{Holding: wire.Holding{
		Kind:   "machine",
		ID:     strings.TrimPrefix(m.ID, "sha256:"),
		Name:   "Enrolled machine " + m.ShortID() + ", last seen on " + m.Day.Format(time.DateOnly),
		Detail: "They were signed in there, and it keeps getting the rules.",
		Since:  m.Since,
	}}

	if m.KnowsTheCode {
		h.Detail += " To remove it, first replace the enrollment code."
		return h
	}

	h.Action = remove
	h.act = func(ctx context.Context, actor core.Actor) (string, error) {
		return "", s.Notary.Disconnect(ctx, actor, m)
	}

	return h
}

func (s *Service) publishers(ctx context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	publishers, err := s.Federation.PublishersAddedBy(ctx, p.ID)
	if err != nil {
		return nil, err
	}

	for _, publisher := range publishers {
		concerned, err := s.concerns(ctx, a, string(publisher.Server))
		if err != nil {
			return nil, err
		}

		if !concerned {
			continue
		}

		all = append(all, holding{
			Holding: wire.Holding{
				Kind:      "trusted-publisher",
				ID:        publisher.ID,
				Name:      "Trusted publisher of " + publisher.Server.String() + ": " + publisher.Source(),
				Detail:    "They added it, so it stops working when they leave. If you need it, remove it and add it again.",
				Since:     publisher.AddedAt,
				Attention: true,
				Action:    remove,
				Path:      "/account/publishing",
			},
			act: func(ctx context.Context, actor core.Actor) (string, error) {
				return "", s.Federation.RemovePublisher(ctx, actor, publisher.ID)
			},
		})
	}

	return all, nil
}

func (s *Service) webhooks(ctx context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	subscriptions, err := s.Alerts.WebhooksOf(ctx, p.ID)
	if err != nil {
		return nil, err
	}

	for _, sub := range subscriptions {
		concerned, err := s.concerns(ctx, a, sub.Target)
		if err != nil {
			return nil, err
		}

		h := holding{Holding: wire.Holding{
			Kind:      "webhook",
			ID:        sub.ID,
			Name:      "Webhook at " + sub.Host(),
			Detail:    "They know its address and secret. It only gets what they can see. If a team needs it, subscribe again with a new address.",
			Attention: true,
		}}

		if a.Namespace == "" {
			h.Action = remove
			h.act = func(ctx context.Context, actor core.Actor) (string, error) {
				return "", s.Alerts.RemoveWebhook(ctx, actor, sub.ID)
			}
		}

		if concerned {
			all = append(all, h)
		}
	}

	return all, nil
}

// healthChecks returns the credentials for probes that the person entered, and that are still in use.
func (s *Service) healthChecks(ctx context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	servers, err := s.subjectsOf(ctx, p, "health.check_set")
	if err != nil {
		return nil, err
	}

	for _, id := range servers {
		srv, err := s.Store.Server(ctx, id)
		if core.KindOf(err) == core.NotFound {
			continue
		}

		if err != nil {
			return nil, err
		}

		concerned, err := s.concerns(ctx, a, string(srv.Name))
		if err != nil {
			return nil, err
		}

		events, err := s.Store.SearchEvents(ctx, core.EventQuery{OfAccount: id, Text: "health.check_", Limit: registry.MaxEvents})
		if err != nil {
			return nil, err
		}

		const removed = "health.check_removed"

		last := slices.IndexFunc(events, func(ev core.Event) bool {
			return ev.Action == removed || bytes.Contains(ev.After, []byte(`"newCredential":true`))
		})

		if concerned && last >= 0 && events[last].Action != removed && events[last].Actor == p.ID {
			all = append(all, holding{Holding: wire.Holding{
				Kind:      "health-check",
				ID:        id,
				Name:      "Credential of the health check of " + srv.Name.String(),
				Detail:    "They entered it. Replace it at the server, and enter the new one.",
				Since:     events[last].At,
				Attention: true,
				Path:      "/manage/" + srv.Name.String() + "/health",
			}})
		}
	}

	return all, nil
}

func (s *Service) offers(ctx context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	offers, err := s.Ownership.OffersBy(ctx, a.Key, p.ID)

	for _, o := range offers {
		all = append(all, holding{Holding: wire.Holding{
			Kind:   "invitation",
			ID:     o.ID,
			Name:   "Invitation to " + o.To + " for " + o.What,
			Detail: "They sent it, so it ends when they leave.",
			Path:   "/account/organizations",
		}})
	}

	return all, err
}

func (s *Service) shares(ctx context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	shares, err := s.Store.OutsideShares(ctx, a.Key)

	for i, share := range shares {
		h := wire.Holding{Kind: "share", ID: a.Key + "." + strconv.Itoa(i), Path: "/orgs/" + a.Namespace + "/members"}
		h.Name = "Share of " + registry.ShownTarget(share.Target) + " with " + share.Holder

		switch p.Name {
		case share.Holder:
			h.Detail = "It gives them the role " + string(share.Role) + " without a membership."
			h.Attention = !p.Disabled && !share.Lapsed
		case share.GivenBy:
			h.Detail = "They gave it, so it ends when they leave. To keep it, share again."
			h.Attention = true
		default:
			continue
		}

		all = append(all, holding{Holding: h})
	}

	return all, err
}

func (s *Service) twins(ctx context.Context, p *person, _ notary.Authority) (all []holding, _ error) {
	twins, err := s.SCIM.PossibleTwins(ctx, p.Account)

	for _, twin := range twins {
		all = append(all, holding{Holding: wire.Holding{
			Kind:      "second-account",
			ID:        twin.ID,
			Name:      "Possible second account " + twin.Name,
			Detail:    "It signs in with a provider, but is not provisioned. If it is the same person, disable it when they leave.",
			Since:     twin.CreatedAt,
			Attention: true,
			Path:      "/admin/people/" + twin.Name,
		}})
	}

	return all, err
}

// streams needs no attention, because the hub cannot tell whether an administrator could also read its settings.
func (s *Service) streams(_ context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	if !p.manages(a) && p.places[a.Key].ManagedUntil.IsZero() {
		return nil, nil
	}

	for i, host := range s.Streams {
		all = append(all, holding{Holding: wire.Holding{
			Kind:   "audit-stream",
			ID:     strconv.Itoa(i),
			Name:   "Audit stream to " + host,
			Detail: "The hub does not show its credential. If they also operated the hub, replace it and the other secrets in the settings.",
			Path:   "/admin/settings",
		}})
	}

	return all, nil
}
