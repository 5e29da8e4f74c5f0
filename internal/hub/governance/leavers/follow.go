package leavers

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/lib/human"
)

const (
	listedInNotice = 10

	// recent limits the events that are news in themselves, because the follower begins with the oldest event.
	recent = 7 * 24 * time.Hour

	// lastUseDelay is how far the stored last use of a key can lag behind.
	lastUseDelay = 5 * time.Minute
)

// AddJobs follows the audit log. It has every departure, whether through SCIM, a provider's groups, the site, or a command, and
// also those from before this release.
func (s *Service) AddJobs(r *jobs.Runner) {
	r.Follow(jobs.Follower{Name: "leavers", Handle: s.handleEvents})
}

// standing is the part of an event's values that matters here.
type standing struct {
	Role     string `json:"role"`
	Disabled bool   `json:"disabled"`
}

func standingIn(values json.RawMessage) (st standing) {
	_ = json.Unmarshal(values, &st) // Many events have no values.
	return st
}

func (s *Service) handleEvents(ctx context.Context, events []core.Event) error {
	for _, ev := range events {
		var err error

		switch ev.Action {
		case "member.added", "member.updated", "member.removed":
			err = s.afterMemberChange(ctx, ev)
		case core.ActionAccountUpdated:
			err = s.afterAccountChange(ctx, ev)
		case "account.deleted":
			err = s.afterDeletion(ctx, ev)
		case core.ActionVersionSubmitted:
			err = s.afterUpload(ctx, ev)
		}

		if err != nil && core.KindOf(err) != core.NotFound { // The account or the organization may have been deleted since.
			return err
		}
	}

	return nil
}

// note changes the history of a person for one place.
func (s *Service) note(ctx context.Context, id, name, key string, change func(*place)) error {
	row, err := historyTable(s).GetOrNew(ctx, id)
	if err != nil {
		return err
	}

	before := row.Value.Places[key]
	after := before
	change(&after)

	if after == before {
		return nil
	}

	if row.Value.Places == nil {
		row.Value.Places = map[string]place{}
	}

	row.Value.Name = name
	row.Value.Places[key] = after

	return historyTable(s).Save(ctx, row, core.Event{})
}

// changeRole records an event that may give or take the managing role. Not every event has the role before it.
func (pl *place) changeRole(ev core.Event, managing string) {
	was := pl.Manages || standingIn(ev.Before).Role == managing

	pl.Manages = standingIn(ev.After).Role == managing
	if was && !pl.Manages {
		pl.ManagedUntil = ev.At
	}
}

func (s *Service) afterMemberChange(ctx context.Context, ev core.Event) error {
	_, name, _ := strings.Cut(ev.Name, ": ")
	removed := ev.Action == "member.removed"

	id, err := s.Registry.FormerActor(ctx, name, ev.At)
	if err != nil {
		return err
	}

	account, err := s.Store.Account(ctx, id)
	if err != nil {
		return err
	}

	err = s.note(ctx, account.ID, name, ev.Subject, func(pl *place) {
		pl.changeRole(ev, string(core.Owner))

		if removed {
			pl.LeftAt = ev.At
		}
	})
	if err != nil {
		return err
	}

	if !removed {
		return nil
	}

	a, err := s.Notary.AuthorityWith(ctx, ev.Subject)
	if err != nil {
		return err
	}

	return s.announce(ctx, account.ID, a, ev.At)
}

func (s *Service) afterAccountChange(ctx context.Context, ev core.Event) error {
	after := standingIn(ev.After)

	if after.Role != "" {
		err := s.note(ctx, ev.Subject, ev.Name, notary.Operator().Key, func(pl *place) { pl.changeRole(ev, string(core.RoleAdmin)) })
		if err != nil {
			return err
		}
	}

	if !after.Disabled || standingIn(ev.Before).Disabled {
		return nil
	}

	if err := s.afterLeavingTheHub(ctx, ev); err != nil {
		return err
	}

	return s.announceMissedAccounts(ctx, ev)
}

// afterDeletion keeps the name of a deleted person only if they have a history or created keys.
func (s *Service) afterDeletion(ctx context.Context, ev core.Event) error {
	organizations, err := s.subjectsOf(ctx, &person{Account: &core.Account{ID: ev.Subject}}, actionServiceKey)
	if err != nil {
		return err
	}

	for _, id := range organizations {
		if id == ev.Subject { // An organization was deleted.
			return nil
		}

		if err := s.note(ctx, ev.Subject, ev.Name, id, func(pl *place) { pl.LeftAt = ev.At }); err != nil {
			return err
		}
	}

	return s.afterLeavingTheHub(ctx, ev)
}

func (s *Service) afterLeavingTheHub(ctx context.Context, ev core.Event) error {
	p, err := s.findPerson(ctx, ev.Subject)
	if p == nil {
		return err
	}

	organizations, err := s.organizationsOf(ctx, p)
	if err != nil {
		return err
	}

	places := append(organizations, notary.Operator())

	for _, a := range places {
		err := s.note(ctx, p.ID, p.Name, a.Key, func(pl *place) {
			pl.LeftAt = ev.At

			if pl.Manages || p.manages(a) {
				pl.ManagedUntil = ev.At
			}
		})
		if err != nil {
			return err
		}
	}

	for _, a := range places {
		if err := s.announce(ctx, p.ID, a, ev.At); err != nil {
			return err
		}
	}

	return nil
}

// announce notifies those who are responsible for a place if a person has left something there.
func (s *Service) announce(ctx context.Context, id string, a notary.Authority, at time.Time) error {
	p, err := s.findPerson(ctx, id)
	if p == nil || !p.hasLeft(a) {
		return err
	}

	all, err := s.holdingsOf(ctx, p, a)
	if err != nil {
		return err
	}

	var left []string

	for _, h := range all {
		if h.Attention {
			left = append(left, h.Name)
		}
	}

	if len(left) == 0 {
		return nil
	}

	return s.Alerts.Remind(ctx, alerts.Leaver, core.Reminder{
		ID:    fmt.Sprint("left-", a.Key, "-", p.ID, "-", at.UTC().Format(time.DateOnly)),
		To:    core.Responsible(core.MayManage, a.Namespace),
		Title: fmt.Sprintf("%s has left %s, and %s your attention", p.Name, placeName(a), core.Count(len(left), "item needs", "items need")),
		Text:  core.Some(left, listedInNotice) + ".",
		Path:  p.pageIn(a),
	})
}

// announceMissedAccounts notifies the administrators, once a month, if a deactivation may have hit an empty account.
func (s *Service) announceMissedAccounts(ctx context.Context, ev core.Event) error {
	if s.Now().Sub(ev.At) > recent {
		return nil
	}

	unused, err := s.SCIM.IsUnused(ctx, ev.Subject)
	if !unused {
		return err
	}

	missed, err := s.SCIM.Unprovisioned(ctx, core.System(""))
	if len(missed) == 0 {
		return err
	}

	return s.Alerts.Remind(ctx, alerts.Provisioning, core.Reminder{
		ID:    "unprovisioned-" + s.Now().UTC().Format("2006-01"),
		To:    core.Audience{Admins: true},
		Title: "A deactivation may have missed an account",
		Text: fmt.Sprintf("%s was disabled, but never signed in with a provider. %s in without being provisioned.",
			ev.Name, core.Count(len(missed), "enabled account signs", "enabled accounts sign")),
		Path: "/admin/provisioning",
	})
}

// afterUpload notifies the owners if a service account uploads a version while a leaver's key for it is in use.
func (s *Service) afterUpload(ctx context.Context, ev core.Event) error {
	if !ownership.IsServiceAccount(ev.ActorName) || s.Now().Sub(ev.At) > recent {
		return nil
	}

	memberships, err := s.Store.MembershipsOf(ctx, ev.Actor)
	if len(memberships) == 0 {
		return err
	}

	a := notary.Authority{Key: memberships[0].OrganizationID(), Namespace: memberships[0].Organization}

	keys, err := s.Ownership.Auth.Keys.ListOf(ctx, ev.Actor)
	if err != nil {
		return err
	}

	for _, key := range keys {
		if key.LastUsed.Before(ev.At.Add(-lastUseDelay)) {
			continue
		}

		if err := s.announceUse(ctx, ev, a, key); err != nil {
			return err
		}
	}

	return nil
}

func (s *Service) announceUse(ctx context.Context, upload core.Event, a notary.Authority, key *core.Token) error {
	p, err := s.findPerson(ctx, key.Creator.ID)
	if p == nil || !p.hasLeft(a) || p.places[a.Key].LeftAt.IsZero() {
		return err
	}

	return s.Alerts.Remind(ctx, alerts.Leaver, core.Reminder{
		ID:    fmt.Sprint("left-key-", key.ID, "-", upload.Seq),
		To:    core.Responsible(core.MayManage, a.Namespace),
		Title: upload.Name + " may have been uploaded with a key that " + p.Name + " created",
		Text: fmt.Sprintf("%s uploaded it, and its key %s was in use at that time. %s has left %s. Check the version, and replace the key.",
			upload.ActorName, human.Quote(key.Name), p.Name, a.Namespace),
		Path: p.pageIn(a),
	})
}
