package admin

import (
	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/governance/restores"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const restorePath = "/admin/restore"

// decisionsOnOverview is how many of the lost decisions the overview shows. The page of the restore has all.
const decisionsOnOverview = 20

// restoreView is the last restore.
type restoreView struct {
	*restores.Review

	Unexplained []string // Unexplained has the versions that machines have stopped for a reason that the hub does not know.
}

func (v *restoreView) open() bool { return v != nil && v.Open() }

func (v *restoreView) firstDecisions() []core.Event {
	first, _ := core.First(v.Decisions, decisionsOnOverview) // The overview links to all.
	return first
}

func (v *restoreView) check() check {
	if v.open() {
		return check{"Last restore", "Not confirmed", restorePath, true}
	}

	return check{"Last restore", v.At.Format("Jan 2, 2006"), restorePath, false}
}

func (s *Pages) restoreRoutes(mux view.Router) {
	s.Console(mux, view.Console{Path: restorePath, Show: s.restore, Actions: map[string]view.ConsoleAction{
		"confirm":     {Run: func(c *view.ConsoleRequest) error { return s.Restores.Confirm(c.Ctx, c.Actor) }},
		"sign-out":    {Confirm: true, Run: func(c *view.ConsoleRequest) error { return s.Restores.SignOutEveryone(c.Ctx, c.Actor) }},
		"revoke-keys": {Confirm: true, Run: func(c *view.ConsoleRequest) error { return s.Restores.RevokeKeys(c.Ctx, c.Actor) }},
	}})
}

var decisionListing = view.Listing[core.Event]{
	Noun:   "lost decision",
	Order:  "oldest first",
	Search: "Action or name",
	Text:   func(e core.Event) string { return e.Action + " " + view.EventText(e) },
}

func (s *Pages) restore(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Last restore", "")

	v, err := s.lastRestore(c)
	if err != nil {
		return nil, err
	}

	if v == nil {
		return noRestorePage(c), nil
	}

	if s.Inventory != nil {
		v.Unexplained, err = s.Inventory.Unexplained(c.Ctx, c.Actor)
		if err != nil {
			return nil, err
		}
	}

	return restorePage(c, v, decisionListing.Of(c.AccountView, v.Decisions)), nil
}

// lastRestore returns nil if there was none.
func (s *Pages) lastRestore(c *view.ConsoleRequest) (*restoreView, error) {
	if s.Restores == nil {
		return nil, nil
	}

	review, err := s.Restores.Latest(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	if review == nil {
		return nil, nil
	}

	return &restoreView{Review: review}, nil
}
