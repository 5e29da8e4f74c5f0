// Package moderation keeps the queue of versions and content that were reported, or that a scan found suspicious, and carries out
// what moderators decide. Everything but a rejection before publishing can be reversed.
package moderation

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Store is what moderation reads and writes besides the registry.
type Store interface {
	core.Records
	core.Accounts
	core.Servers
	core.Versions
	core.Namespaces
}

// Service is the moderation of a hub.
type Service struct {
	Store    Store
	Registry *registry.Service
	Notifier core.Notifier
	Now      func() time.Time
	BaseURL  string

	// Live returns the flagged changes of a remote server that count against a version. It may be nil.
	Live func(context.Context, *core.Version) ([]findings.Finding, error)

	// Reports about content need these fields.
	Contents Contents
	Limiter  core.Limiter
	Inbox    func(ctx context.Context, accountIDs []string, target string, n core.Notice) error
}

// MaxText is the maximum length of a report or an appeal, in characters.
const MaxText = 1500

// ShownCases is how many cases the queue shows at most.
const ShownCases = 200

// Lanes of the queue. Urgent cases come first, so that no flood of reports hides them.
const (
	urgentLane = "urgent"
	otherLane  = "other"
)

// caseTable has the ID of a version as key, and its server as owner.
func caseTable(s *Service) core.Table[Case] {
	return core.Table[Case]{Store: s.Store, Kind: "case", Name: "cases", Columns: func(c Case) core.Columns {
		return core.Columns{"lane": c.lane(), "since": c.Since}
	}}
}

// lane returns the lane in which a case waits, or "" if it does not wait.
func (c *Case) lane() string {
	switch {
	case c.Status == Appealed, c.Status == Open && c.Urgent():
		return urgentLane
	case c.Status == Open:
		return otherLane
	}

	return ""
}

// Queue returns the cases about versions that wait for a moderator: urgent ones, then the oldest. total includes those beyond ShownCases.
func (s *Service) Queue(ctx context.Context, actor core.Actor) (all []*Case, total int, err error) {
	if err := s.requireModerator(ctx, actor); err != nil {
		return nil, 0, err
	}

	for _, lane := range []string{urgentLane, otherLane} {
		query := core.Query{Where: core.Columns{"lane": lane}, OrderBy: "since", Limit: ShownCases - len(all)}

		n, err := caseTable(s).Count(ctx, query)
		if err != nil {
			return nil, 0, err
		}

		total += n

		if query.Limit == 0 {
			continue
		}

		rows, err := caseTable(s).Page(ctx, query)
		if err != nil {
			return nil, 0, err
		}

		for _, row := range rows {
			all = append(all, &row.Value)
		}
	}

	return all, total, nil
}

// Case returns a case to a moderator. A publisher of its server gets it too, once it has a decision or findings of a scan.
func (s *Service) Case(ctx context.Context, actor core.Actor, id string) (*Case, error) {
	row, err := caseTable(s).Get(ctx, id)
	if core.KindOf(err) == core.NotFound {
		return nil, noCaseError(id)
	}

	if err != nil {
		return nil, err
	}

	all, err := s.visibleCases(ctx, actor, row)
	if err == nil && len(all) == 0 {
		err = noCaseError(id)
	}

	if err != nil {
		return nil, err
	}

	c := all[0]

	live, err := s.liveChanges(ctx, c)
	if err != nil {
		return nil, err
	}

	c.Changes = withChanges(c.Changes, live, sameText)

	return c, nil
}

func noCaseError(id string) error {
	return core.Errorf(core.NotFound, "there is no case %.50q that you can read", id)
}

// History returns the cases of a server that the actor can read, the newest first.
func (s *Service) History(ctx context.Context, actor core.Actor, serverID string) ([]*Case, error) {
	rows, err := caseTable(s).List(ctx, serverID)
	if err != nil {
		return nil, err
	}

	slices.Reverse(rows)

	return s.visibleCases(ctx, actor, rows...)
}

// visibleCases returns cases of one server as the actor may read them.
func (s *Service) visibleCases(ctx context.Context, actor core.Actor, rows ...*core.Row[Case]) (all []*Case, err error) {
	if len(rows) == 0 {
		return nil, nil
	}

	moderator, err := s.Moderates(ctx, actor)
	if err != nil {
		return nil, err
	}

	person, err := s.Registry.WithAllRoles(ctx, actor)
	if err != nil {
		return nil, err
	}

	v, err := s.Store.VersionByID(core.SeeingAll(ctx), rows[0].Key) // The version has the current name of the server.
	if err != nil && core.KindOf(err) != core.NotFound {
		return nil, err
	}

	for _, row := range rows {
		c := &row.Value
		if v != nil {
			c.Name = v.Name
		}

		own := actor.RolesAllow(core.MayPublish, string(c.Name)) && actor.CredentialAllows(core.MayRead, string(c.Name))
		switch {
		case moderator && (actor.Admin() || !person.HasRoleFor(core.MayPublish, string(c.Name))):
			all = append(all, c)
		case own && (len(c.Steps) > 0 || c.Trouble != "" || len(c.Changes) > 0):
			all = append(all, c.forPublisher())
		}
	}

	return all, nil
}

// maxRaces is how often a change is repeated while other writers are faster.
const maxRaces = 20

func (s *Service) update(ctx context.Context, v *core.Version, change func(*Case) (core.Event, error)) (*Case, error) {
	for try := 0; ; try++ {
		row, err := caseTable(s).Get(ctx, v.ID)
		if core.KindOf(err) == core.NotFound {
			row = &core.Row[Case]{Key: v.ID, Owner: v.ServerID, Value: Case{ID: v.ID, ServerID: v.ServerID, Version: v.Version}}
			err = nil
		}

		if err != nil {
			return nil, err
		}

		c := &row.Value
		status := c.Status
		c.Name = v.Name

		ev, err := change(c)
		if err != nil {
			return nil, err
		}

		if c.Status != status {
			c.Since = s.Now()
		}

		err = caseTable(s).Save(ctx, row, ev)
		if !core.LostRace(err) || try == maxRaces {
			return c, err
		}
	}
}

// reopen puts a case into the queue. An appealed case keeps its status, so that the moderator who decided first still cannot
// decide it.
func (c *Case) reopen() {
	if c.Status != Appealed {
		c.Status = Open
	}
}

// checkText returns a text without surrounding space, or fails with Invalid.
func checkText(what, text string, most int) (string, error) {
	text = strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n"))

	n := utf8.RuneCountInString(text)
	switch {
	case n == 0:
		return "", core.Errorf(core.Invalid, "the %s is empty", what).WithHint("write at least one sentence")
	case n > most:
		return "", core.Errorf(core.Invalid, "the %s has %d characters; the maximum is %d", what, n, most)
	case !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' && r != '\n' && r != '\t' }):
		return "", core.Errorf(core.Invalid, "the %s has control characters, or is not UTF-8", what)
	}

	return text, nil
}

func event(actor core.Actor, action string, c *Case, reason string) core.Event {
	ev := actor.Event("moderation."+action, c.ServerID, c.Label())
	ev.Reason = reason
	ev.ActorName = cmp.Or(ev.ActorName, "anonymous")

	return ev
}
