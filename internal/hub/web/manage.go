package web

import (
	"cmp"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

func (s *site) manageRoutes(mux router) {
	r := s.Registry

	share := consoleAction{confirm: true, run: func(c *consoleRequest) error {
		return r.Share(c.ctx, c.actor, c.target(), c.field("holder"), core.MemberRole(c.field("role")))
	}}

	s.console(mux, console{path: "/manage/{scope}", show: s.manageNamespace, actions: map[string]consoleAction{
		"share": share,
		"visibility": {confirm: true, run: func(c *consoleRequest) error {
			return r.SetDefaultVisibility(c.ctx, c.actor, c.target(), c.field("visibility"))
		}},
		"transfer": {confirm: true, run: func(c *consoleRequest) error {
			c.next = registry.OffersPath + "?saved"
			_, err := r.MoveNamespace(c.ctx, c.actor, c.target(), c.field("to"))

			return err
		}},
	}})

	s.console(mux, console{path: "/manage/{scope}/{name}", show: s.manageServer, actions: map[string]consoleAction{
		"share": share,
		"visibility": {confirm: true, run: func(c *consoleRequest) error {
			return r.SetVisibility(c.ctx, c.actor, c.target(), c.field("visibility"))
		}},
		"move": {confirm: true, run: func(c *consoleRequest) error {
			offer, err := r.MoveServer(c.ctx, c.actor, c.target(), c.field("name"))
			if offer != nil {
				c.next = registry.OffersPath + "?saved"
			} else if name, err := core.ParseName(c.field("name")); err == nil {
				c.next = managePath(name) + "?saved"
			}

			return err
		}},
		"state": {confirm: true, run: func(c *consoleRequest) error {
			_, err := r.ChangeState(c.ctx, c.actor, c.target(), c.field("version"), registry.Change{To: stateVerbs[c.field("do")], Message: c.field("message")})
			return err
		}},
		"tag": {run: func(c *consoleRequest) error {
			_, err := r.Tag(c.ctx, c.actor, c.target(), c.field("tag"), c.field("version"))
			return err
		}},
	}})
}

// stateVerbs are the changes of a version.
var stateVerbs = map[string]core.State{"deprecate": core.Deprecated, "yank": core.Yanked, "unpublish": core.Unpublished, "restore": core.Published}

// verbsFor returns the changes that are possible for a version.
func verbsFor(c *consoleRequest, v *core.Version) (verbs []string) {
	for _, verb := range []string{"deprecate", "yank", "restore", "unpublish"} {
		to := stateVerbs[verb]
		if to != v.State && v.State.CanBecome(to) && (to != core.Unpublished || c.Now().Sub(v.PublishedAt) <= core.UnpublishWindow) {
			verbs = append(verbs, verb)
		}
	}

	return verbs
}

// target returns the namespace or server in the path.
func (c *consoleRequest) target() string {
	return strings.TrimSuffix(nameOf(c.Request), "/")
}

// managedView is a namespace or a server for someone with a role for it.
type managedView struct {
	Manages, Maintains bool
	Visibility         core.Visibility
	Shares             []core.Share
	Paging             paging // of the servers or versions

	Scope        string
	Transferable bool
	Servers      []*core.Server

	Server   *core.Server
	Versions []*core.Version
	Installs chart
	Feedback registry.Feedback
}

func (s *site) managed(c *consoleRequest, target string) (v *managedView, err error) {
	v = &managedView{Manages: c.may(core.MayManage, target), Maintains: c.may(core.MayMaintain, target)}
	if v.Manages {
		v.Shares, err = s.Registry.Shares(c.ctx, c.actor, target)
	}

	return v, err
}

func (s *site) manageNamespace(c *consoleRequest) (templ.Component, error) {
	n, err := s.Registry.ManagedNamespace(c.ctx, c.actor, core.MayRead, c.target())
	if err != nil {
		return nil, err
	}

	c.titled(shownScope(n.Scope), "")

	v, err := s.managed(c, n.Scope)
	if err != nil {
		return nil, err
	}

	v.Scope, v.Transferable = n.Scope, c.Admin || n.Reserved() || strings.Contains(n.Scope, ".")
	if v.Visibility, err = s.Registry.DefaultVisibility(c.ctx, n.Scope); err != nil {
		return nil, err
	}

	all, err := s.Registry.InNamespace(c.ctx, n.Scope)
	v.Servers, v.Paging = paged(c.Request, all)

	return namespacePage(c, v), err
}

func (s *site) manageServer(c *consoleRequest) (templ.Component, error) {
	srv, err := s.Registry.Managed(c.ctx, c.actor, core.MayRead, c.target())
	if err != nil {
		return nil, err
	}

	c.titled(srv.Name.String(), "")

	v, err := s.managed(c, string(srv.Name))
	if err != nil {
		return nil, err
	}

	v.Server, v.Scope, v.Visibility = srv, srv.Name.Scope(), srv.Visibility()

	var failed [3]error

	v.Versions, failed[0] = s.Registry.VersionsOf(c.ctx, srv)
	v.Versions, v.Paging = paged(c.Request, v.Versions)

	days, err := s.Registry.InstallsByDay(c.ctx, srv.ID, chartDays)
	v.Installs, failed[1] = newChart(days, chartDays, s.Now()), err

	if c.may(core.MayPublish, string(srv.Name)) {
		v.Feedback, failed[2] = s.Registry.Feedback(c.ctx, c.actor, srv)
	}

	return manageServerPage(c, v), cmp.Or(failed[:]...)
}
