package account

import (
	"cmp"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/ownership"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s *Pages) manageRoutes(mux view.Router) {
	r := s.Registry

	share := view.ConsoleAction{Confirm: true, Run: func(c *view.ConsoleRequest) error {
		return s.Ownership.Share(c.Ctx, c.Actor, c.Target(), c.Field("holder"), core.MemberRole(c.Field("role")))
	}}

	s.Console(mux, view.Console{Path: "/manage/{scope}", Show: s.manageNamespace, Actions: map[string]view.ConsoleAction{
		"share": share,
		"visibility": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return r.SetDefaultVisibility(c.Ctx, c.Actor, c.Target(), c.Field("visibility"))
		}},
		"transfer": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			c.Next = ownership.OffersPath + "?saved"
			_, err := s.Ownership.MoveNamespace(c.Ctx, c.Actor, c.Target(), c.Field("to"))

			return err
		}},
	}})

	s.Console(mux, view.Console{Path: "/manage/{scope}/{name}", Show: s.manageServer, Actions: map[string]view.ConsoleAction{
		"share": share,
		"visibility": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return r.SetVisibility(c.Ctx, c.Actor, c.Target(), c.Field("visibility"))
		}},
		"move": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			offer, err := s.Ownership.MoveServer(c.Ctx, c.Actor, c.Target(), c.Field("name"))
			if offer != nil {
				c.Next = ownership.OffersPath + "?saved"
			} else if name, err := core.ParseName(c.Field("name")); err == nil {
				c.Next = view.ManagePath(name) + "?saved"
			}

			return err
		}},
		"state": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			_, err := r.ChangeState(c.Ctx, c.Actor, c.Target(), c.Field("version"), registry.Change{To: stateVerbs[c.Field("do")], Message: c.Field("message")})
			return err
		}},
		"tag": {Run: func(c *view.ConsoleRequest) error {
			_, err := r.Tag(c.Ctx, c.Actor, c.Target(), c.Field("tag"), c.Field("version"))
			return err
		}},
	}})
}

// stateVerbs are the changes of a version.
var stateVerbs = map[string]core.State{"deprecate": core.Deprecated, "yank": core.Yanked, "unpublish": core.Unpublished, "restore": core.Published}

// verbsFor returns the changes that are possible for a version.
func verbsFor(c *view.ConsoleRequest, v *core.Version) (verbs []string) {
	for _, verb := range []string{"deprecate", "yank", "restore", "unpublish"} {
		to := stateVerbs[verb]
		if to != v.State && v.State.CanBecome(to) && (to != core.Unpublished || c.Now().Sub(v.PublishedAt) <= core.UnpublishWindow) {
			verbs = append(verbs, verb)
		}
	}

	return verbs
}

// managedView is a namespace or a server for someone with a role for it.
type managedView struct {
	Manages, Maintains bool
	Visibility         core.Visibility
	Shares             []core.Share
	Paging             view.Paging // Paging is for the list of servers or versions.

	Scope        string
	Transferable bool
	Servers      []*core.Server

	Server   *core.Server
	Versions []*core.Version
	Installs view.Chart
	Feedback registry.Feedback
	Usage    wire.Metrics
}

func (s *Pages) managed(c *view.ConsoleRequest, target string) (v *managedView, err error) {
	v = &managedView{Manages: c.May(core.MayManage, target), Maintains: c.May(core.MayMaintain, target)}
	if v.Manages {
		v.Shares, err = s.Ownership.Shares(c.Ctx, c.Actor, target)
	}

	return v, err
}

func (s *Pages) manageNamespace(c *view.ConsoleRequest) (templ.Component, error) {
	n, err := s.Registry.ManagedNamespace(c.Ctx, c.Actor, core.MayRead, c.Target())
	if err != nil {
		return nil, err
	}

	c.Titled(view.ShownScope(n.Scope), "")

	v, err := s.managed(c, n.Scope)
	if err != nil {
		return nil, err
	}

	v.Scope, v.Transferable = n.Scope, c.Admin || n.Reserved() || strings.Contains(n.Scope, ".")
	if v.Visibility, err = s.Registry.DefaultVisibility(c.Ctx, n.Scope); err != nil {
		return nil, err
	}

	all, err := s.Registry.InNamespace(c.Ctx, n.Scope)
	v.Servers, v.Paging = view.Paged(c.Request, all)

	return namespacePage(c, v), err
}

// usageDays is how far back the charts of a publisher go.
const usageDays = 359

func (s *Pages) manageServer(c *view.ConsoleRequest) (templ.Component, error) {
	srv, err := s.Registry.Managed(c.Ctx, c.Actor, core.MayRead, c.Target())
	if err != nil {
		return nil, err
	}

	c.Titled(srv.Name.String(), "")

	v, err := s.managed(c, string(srv.Name))
	if err != nil {
		return nil, err
	}

	v.Server, v.Scope, v.Visibility = srv, srv.Name.Scope(), srv.Visibility()

	v.Usage = s.Usage.Metrics(c.Ctx, srv, usageDays)

	var failed [3]error

	v.Versions, failed[0] = s.Registry.VersionsOf(c.Ctx, srv)
	v.Versions, v.Paging = view.Paged(c.Request, v.Versions)

	days, err := s.Registry.InstallsByDay(c.Ctx, srv.ID, view.ChartDays)
	v.Installs, failed[1] = view.NewChart(days, view.ChartDays, s.Now()), err

	if c.May(core.MayPublish, string(srv.Name)) {
		v.Feedback, failed[2] = s.Registry.Feedback(c.Ctx, c.Actor, srv)
	}

	return manageServerPage(c, v), cmp.Or(failed[:]...)
}
