package registry

import (
	"context"
	"maps"
	"strings"

	"github.com/mcphub/mcphub/internal/hub"
)

// removedMembers has the people whom an owner removed, so that a group of an identity provider does not add them again. The value
// is the provider that had added them, if any.
func (s *Service) removedMembers() hub.Table[string] {
	return hub.Table[string]{Store: s.store, Kind: "removed member"}
}

func (s *Service) forgetRemoval(ctx context.Context, orgID, accountID string) error {
	_, err := s.removedMembers().Take(ctx, orgID+" "+accountID, hub.Event{})
	if hub.KindOf(err) == hub.NotFound {
		return nil
	}

	return err
}

// afterRemoval closes the ways back into an organization: groups of providers, open invitations, and a shared registry URL.
func (s *Service) afterRemoval(ctx context.Context, actor hub.Actor, m hub.Member) error {
	if actor.AccountID != m.AccountID {
		err := s.removedMembers().Save(ctx, &hub.Row[string]{Key: m.GroupID + " " + m.AccountID, Owner: m.AccountID, Value: m.Source}, hub.Event{})
		if err != nil && hub.KindOf(err) != hub.Exists {
			return err
		}
	}

	return s.afterLeaving(ctx, actor, m)
}

func (s *Service) afterLeaving(ctx context.Context, actor hub.Actor, m hub.Member) error {
	acc, err := s.store.Account(ctx, m.AccountID)
	if err != nil {
		return err
	}

	offers, err := s.sentOffers().List(ctx, m.GroupID)
	if err != nil {
		return err
	}

	for _, row := range offers {
		if o := &row.Value; o.Kind != OfferMembership || o.ToID != acc.ID && o.ToID != acc.Email {
			continue
		}

		for _, table := range []hub.Table[Offer]{s.sentOffers(), s.receivedOffers()} {
			if _, err := table.Take(ctx, row.Key, hub.Event{}); err != nil && hub.KindOf(err) != hub.NotFound {
				return err
			}
		}
	}

	shared, err := s.sharedURL(ctx, m.GroupID)
	if shared == nil {
		return err
	}

	s.Notify(ctx, hub.MayManage, m.Organization, hub.Notice{Subject: "The registry URL of " + m.Organization + " has changed", Text: acc.Name +
		" is no longer a member, and knew the URL that all members shared. Each member now has their own:\n\n" + s.baseURL + "/orgs/" + m.Organization + "/settings"})

	return s.registrySecrets().Delete(ctx, shared, s.event(actor, "registry-url.renewed", m.GroupID, m.Organization))
}

// withoutRemoved takes the organizations that removed a person out of the groups that a provider wants. A removal is forgotten
// when the person has left the provider's group, so that joining it again counts.
func (s *Service) withoutRemoved(ctx context.Context, acc *hub.Account, source string, groups map[string]hub.Member) error {
	rows, err := s.removedMembers().List(ctx, acc.ID)
	if err != nil {
		return err
	}

	for _, row := range rows {
		orgID, _, _ := strings.Cut(row.Key, " ")

		if m, wanted := groups[orgID]; wanted {
			s.log.InfoContext(ctx, "a group of the identity provider was not applied, because an owner removed the member", "account", acc.Name,
				"organization", m.Organization, "fix", "invite them again, or take them out of the group")
			maps.DeleteFunc(groups, func(_ string, m hub.Member) bool { return m.OrganizationID() == orgID })
		} else if row.Value == source || row.Value == "" {
			if err := s.forgetRemoval(ctx, orgID, acc.ID); err != nil {
				return err
			}
		}
	}

	return nil
}
