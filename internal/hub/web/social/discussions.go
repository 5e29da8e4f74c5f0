package social

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/community"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// DiscussionsPath returns the list of discussions about a server, or about the hub for "".
func DiscussionsPath(server string) string {
	if server == "" {
		return "/discussions"
	}

	return serverPath(server) + "/discussions"
}

func serverPath(shown string) string { return ui.ServerPath(core.Name(strings.TrimPrefix(shown, "@"))) }

// ReadDiscussions returns the page of discussions that a request asks for.
func ReadDiscussions(c *community.Service, r *http.Request, f community.Filter) (list wire.DiscussionList, paging view.Paging, err error) {
	f.WithServers = true
	list.Discussions, paging, err = view.ReadPage(r, func(ctx context.Context, offset, limit int) ([]wire.Discussion, error) {
		page, _, err := c.ListDiscussions(ctx, view.Visitor(r), f, core.Query{Offset: offset, Limit: limit})
		if err != nil {
			return nil, err
		}

		list.Notice = page.Notice

		return page.Discussions, nil
	})

	return list, paging, err
}

type listView struct {
	community.Filter
	wire.DiscussionList
	paging view.Paging
}

// link returns the address of the list for another kind.
func (v *listView) link(kind string) string {
	query := url.Values{}

	for name, value := range map[string]string{"kind": kind, "q": v.Text} {
		if value != "" {
			query.Set(name, value)
		}
	}

	return DiscussionsPath(v.Server) + "?" + query.Encode()
}

func (p *Pages) list(q *request, server string) (v *listView, err error) {
	v = &listView{Filter: community.Filter{Server: server, Kind: q.param("kind"), Text: view.CleanQuery(q.param("q"))}}
	v.DiscussionList, v.paging, err = ReadDiscussions(p.Community, q.r, v.Filter)

	return v, err
}

func (p *Pages) hubDiscussions(q *request) (templ.Component, error) {
	q.Frame = p.Frame(q.r, "Discussions", "Questions and announcements about this hub and its servers.", "/discussions")
	q.Section = "community"
	q.Feed = "/discussions.atom"

	v, err := p.list(q, "")

	return hubPage(q, v), err
}

func (p *Pages) serverDiscussions(q *request) (templ.Component, error) {
	tab, err := p.OpenTab(q.w, q.r, "discussions")
	if tab == nil || err != nil {
		return nil, err
	}

	v, err := p.list(q, tab.Server.Name.String())
	if err != nil {
		return nil, err
	}

	tab.Frame.Feed = DiscussionsPath(v.Server) + ".atom"

	return discussionsTab(q, tab, v), nil
}

func (p *Pages) newDiscussion(q *request) (templ.Component, error) {
	srv, err := p.Community.Subject(q.r.Context(), q.param("server"))
	if err != nil {
		return nil, err
	}

	server := ""
	if srv != nil {
		server = srv.Name.String()
	}

	q.Title = "New discussion"
	q.Section = "community"

	leads, err := p.Community.MayLead(q.r.Context(), q.actor, srv)

	return newDiscussionPage(q, server, leads), err
}

func (p *Pages) start(q *request) (string, error) {
	in := wire.NewDiscussion{
		Server: q.param("server"),
		Kind:   q.form.Get("kind"),
		Title:  q.form.Get("title"),
		Text:   q.form.Get("text"),
	}
	first, err := p.Community.Start(q.r.Context(), q.actor, in)

	return first.Path, err
}

type threadView struct {
	*community.Thread
	replies []wire.Post
	paging  view.Paging
}

func (p *Pages) discussion(q *request) (templ.Component, error) {
	t, err := p.Community.Discussion(q.r.Context(), q.actor, q.r.PathValue("post"))
	if err != nil {
		return nil, err
	}

	q.Frame = p.Frame(q.r, t.Title, core.WithoutMarkup(t.Text), t.Path)
	q.Section = "community"

	v := &threadView{Thread: t}
	v.replies, v.paging, err = view.ReadPage(q.r, func(ctx context.Context, offset, limit int) ([]wire.Post, error) {
		page, _, err := p.Community.Replies(ctx, q.actor, t.ID, core.Query{Offset: offset, Limit: limit})
		return page, err
	})

	return threadPage(q, v), err
}

func (p *Pages) reply(q *request) (string, error) {
	reply, err := p.Community.Reply(q.r.Context(), q.actor, q.r.PathValue("post"), q.form.Get("text"))
	return reply.Path, err
}

func (p *Pages) accept(q *request) (string, error) {
	return q.r.URL.EscapedPath(), p.Community.Accept(q.r.Context(), q.actor, q.r.PathValue("post"), q.form.Get("reply"))
}

func (p *Pages) mark(q *request) (string, error) {
	marks := wire.DiscussionMarks{Locked: q.form.Get("locked") == "true", Pinned: q.form.Get("pinned") == "true"}
	return q.r.URL.EscapedPath(), p.Community.Mark(q.r.Context(), q.actor, q.r.PathValue("post"), marks)
}

func (p *Pages) editForm(q *request) (templ.Component, error) {
	post, err := p.Community.OwnPost(q.r.Context(), q.actor, q.r.PathValue("post"))
	if err != nil {
		return nil, err
	}

	t, err := p.Community.Discussion(q.r.Context(), q.actor, post.ID)
	q.Title = "Edit post"
	q.Section = "community"

	return editPage(q, t, post), err
}

func (p *Pages) edit(q *request) (string, error) {
	id := q.r.PathValue("post")
	if err := p.Community.EditPost(q.r.Context(), q.actor, id, wire.PostEdit{Title: q.form.Get("title"), Text: q.form.Get("text")}); err != nil {
		return "", err
	}

	post, err := p.Community.Post(q.r.Context(), q.actor, id)

	return post.Path, err
}

func (p *Pages) deletePost(q *request) (string, error) {
	t, err := p.Community.Discussion(q.r.Context(), q.actor, q.r.PathValue("post"))
	if err != nil {
		return "", err
	}

	next := t.Path
	if t.ID == q.r.PathValue("post") || t.Deleted {
		next = DiscussionsPath(t.Server)
	}

	return next, p.Community.DeletePost(q.r.Context(), q.actor, q.r.PathValue("post"))
}
