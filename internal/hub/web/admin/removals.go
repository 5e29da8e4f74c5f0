package admin

import (
	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/mirror"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const removalsPath = "/admin/removed"

var removalListing = view.Listing[core.Removal]{
	Noun:   "removed server",
	Search: "Name or reason",
	Text:   func(r core.Removal) string { return r.Name.String() + " " + r.Message },
}

func (s *Pages) removalRoutes(mux view.Router) {
	s.Console(mux, view.Console{Path: removalsPath, Show: s.removals, Actions: map[string]view.ConsoleAction{
		"remove": {Confirm: true, Run: s.removeServer},
		"restore": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			_, err := mirror.New(s.Registry).Allow(c.Ctx, c.Actor, c.Field("id"))
			return err
		}},
	}})
}

func (s *Pages) removeServer(c *view.ConsoleRequest) error {
	if err := registry.MustAdminister(c.Actor); err != nil {
		return err
	}

	srv, err := s.Registry.Server(c.Ctx, c.Field("server"))
	if err != nil {
		return err
	}

	if !srv.Mirrored() { // The list only has imported servers, so this page could not restore it.
		return core.Errorf(core.Invalid, "%s was published on this hub", srv.Name).WithHint("choose Manage on its page to yank its versions")
	}

	_, err = mirror.New(s.Registry).Remove(c.Ctx, c.Actor, srv.ID, "", c.Field("reason"))

	return err
}

func (s *Pages) removals(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Removed servers", "")

	all, err := mirror.New(s.Registry).Removals(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	return removalsPage(c, removalListing.Of(c.AccountView, all)), nil
}
