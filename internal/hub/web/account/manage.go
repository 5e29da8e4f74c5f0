package account

import (
	"maps"
	"slices"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// stateVerbs are the changes of a version.
var stateVerbs = map[string]core.State{"deprecate": core.Deprecated, "yank": core.Yanked, "unpublish": core.Unpublished, "restore": core.Published}

// ServerPages list and manage the servers of a person or a namespace.
type ServerPages struct {
	*view.Site

	Ownership *ownership.Service
}

// Routes implements view.Feature.
func (s *ServerPages) Routes(mux view.Router) {
	s.Console(mux, view.Console{Path: serversPath, Show: s.mine})

	r := s.Registry

	share := view.ConsoleAction{Confirm: true, Run: func(c *view.ConsoleRequest) error {
		return s.Ownership.Share(c.Ctx, c.Actor, c.Target(), c.Field("holder"), core.MemberRole(c.Field("role")))
	}}

	s.Console(mux, view.Console{Path: "/manage/{scope}", Show: s.manageNamespace, Actions: map[string]view.ConsoleAction{
		"share": share,
		"visibility": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			return r.Lifecycle.SetDefaultVisibility(c.Ctx, c.Actor, c.Target(), c.Field("visibility"))
		}},
		"transfer": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			c.Next = ownership.OffersPath + "?saved"
			_, err := s.Ownership.MoveNamespace(c.Ctx, c.Actor, c.Target(), c.Field("to"))

			return err
		}},
	}})

	s.Console(mux, view.Console{
		Path:       "/manage/{scope}/{name}/settings",
		FormsAbove: true,
		Show:       s.serverSettings,
		Actions: map[string]view.ConsoleAction{
			"share": share,
			"visibility": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
				return r.Lifecycle.SetVisibility(c.Ctx, c.Actor, c.Target(), c.Field("visibility"))
			}},
			"move": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
				offer, err := s.Ownership.MoveServer(c.Ctx, c.Actor, c.Target(), c.Field("name"))
				if offer != nil {
					c.Next = ownership.OffersPath + "?saved"
				} else if name, err := core.ParseName(c.Field("name")); err == nil {
					c.Next = view.ManagePath(name) + "/settings?saved"
				}

				return err
			}},
		},
	})
	s.Console(mux, view.Console{Path: "/manage/{scope}/{name}", Show: s.manageServer, Actions: map[string]view.ConsoleAction{
		"state": {Confirm: true, Run: func(c *view.ConsoleRequest) error {
			_, err := r.Lifecycle.ChangeState(c.Ctx, c.Actor, c.Target(), c.Field("version"), registry.Change{To: stateVerbs[c.Field("do")], Message: c.Field("message")})
			return err
		}},
		"tag": {Run: func(c *view.ConsoleRequest) error {
			_, err := r.Lifecycle.Tag(c.Ctx, c.Actor, c.Target(), c.Field("tag"), c.Field("version"))
			return err
		}},
	}})
}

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

// settingsView has the settings of a namespace or a server for its owner.
type settingsView struct {
	Visibility core.Visibility
	Shares     view.Rows[core.Share]
}

func (s *ServerPages) settingsOf(c *view.ConsoleRequest, target string, visibility core.Visibility) (*settingsView, error) {
	shares, err := s.Ownership.Shares(c.Ctx, c.Actor, target)

	return &settingsView{Visibility: visibility, Shares: view.Listing[core.Share]{
		Name:   "share",
		Noun:   "share",
		Search: "Person or team",
		Text:   func(h core.Share) string { return h.Holder + " " + string(h.Role) },
		Filters: []view.Filter[core.Share]{
			view.FilterBy("role", "Role", "Any role", func(h core.Share) string { return string(h.Role) }, view.Words(core.MemberRoles)...),
		},
	}.Of(c.AccountView, shares)}, err
}

type namespaceView struct {
	Scope        string
	Transferable bool
	Servers      *serverRows
	Settings     *settingsView // Settings is nil unless the visitor manages the namespace.
}

func (s *ServerPages) manageNamespace(c *view.ConsoleRequest) (templ.Component, error) {
	n, err := s.Registry.ManagedNamespace(c.Ctx, c.Actor, core.MayRead, c.Target())
	if err != nil {
		return nil, err
	}

	c.Titled(view.ShownScope(n.Scope), "namespaces")

	v := &namespaceView{Scope: n.Scope, Transferable: c.Admin || n.Reserved() || strings.Contains(n.Scope, ".")}
	if c.May(core.MayManage, n.Scope) {
		visibility, err := s.Registry.Lifecycle.DefaultVisibility(c.Ctx, n.Scope)
		if err != nil {
			return nil, err
		}

		if v.Settings, err = s.settingsOf(c, n.Scope, visibility); err != nil {
			return nil, err
		}
	}

	all, err := s.Registry.InNamespace(c.Ctx, n.Scope)
	if err != nil {
		return nil, err
	}

	v.Servers, err = s.serverList(c, all)

	return namespacePage(c, v), err
}

type versionsView struct {
	Server    *core.Server
	Maintains bool
	Versions  view.Rows[*core.Version]
	Tags      view.Rows[string]
}

var versionListing = view.Listing[*core.Version]{
	Noun:   "version",
	Order:  "newest first",
	Search: "Version or reason",
	Text:   func(v *core.Version) string { return v.Version + " " + v.Message },
	Filters: []view.Filter[*core.Version]{view.FilterBy("state", "Status", "Any status", func(v *core.Version) string { return string(v.State) },
		view.Words([]core.State{core.Published, core.Deprecated, core.Yanked, core.Quarantined, core.Unpublished})...)},
}

func (s *ServerPages) manageServer(c *view.ConsoleRequest) (templ.Component, error) {
	srv, err := s.Registry.Managed(c.Ctx, c.Actor, core.MayRead, c.Target())
	if err != nil {
		return nil, err
	}

	c.Titled("Versions", "")

	versions, err := s.Registry.VersionsOf(c.Ctx, srv)
	tags := view.Listing[string]{
		Name:   "tag",
		Noun:   "tag",
		Search: "Tag or version",
		Text:   func(tag string) string { return tag + " " + srv.DistTags[tag] },
	}

	return manageServerPage(c, &versionsView{
		Server:    srv,
		Maintains: c.May(core.MayMaintain, string(srv.Name)),
		Versions:  versionListing.Of(c.AccountView, versions),
		Tags:      tags.Of(c.AccountView, slices.Sorted(maps.Keys(srv.DistTags))),
	}), err
}

func (s *ServerPages) serverSettings(c *view.ConsoleRequest) (templ.Component, error) {
	srv, err := s.Registry.Managed(c.Ctx, c.Actor, core.MayRead, c.Target())
	if err != nil {
		return nil, err
	}

	c.Titled("Settings", "")

	v, err := s.settingsOf(c, string(srv.Name), srv.Visibility())

	return serverSettingsPage(c, srv, v), err
}
