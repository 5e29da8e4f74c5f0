package social

import (
	"context"
	"net/http"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/community"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (p *Pages) readCollections(r *http.Request, own bool) ([]community.Collection, view.Paging, error) {
	read := func(ctx context.Context, offset, limit int) ([]community.Collection, error) {
		page, _, err := p.Community.ListCollections(ctx, view.Visitor(r), own, core.Query{Offset: offset, Limit: limit})
		return page, err
	}

	if !own {
		return view.ReadPage(r, read)
	}

	return view.SearchPage(r, read, func(c community.Collection) string { return c.Title + " " + c.Description })
}

func (p *Pages) publicCollections(q *request) (templ.Component, error) {
	q.Frame = p.Frame(q.r, "Collections", "Lists of servers that install with one command.", "/collections")
	q.Section = "community"

	all, paging, err := p.readCollections(q.r, false)

	return collectionsPage(q, all, paging), err
}

func (p *Pages) ownCollections(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Collections", "collections")

	all, paging, err := p.readCollections(c.Request, true)

	return ownCollectionsPage(c, all, paging), err
}

func (p *Pages) collection(q *request) (templ.Component, error) {
	c, err := p.Community.Collection(q.r.Context(), q.actor, q.r.PathValue("owner"), q.r.PathValue("collection"))

	q.Frame = p.Frame(q.r, c.Title, c.Description, community.CollectionPath(c.Collection))
	q.Section = "community"

	return collectionPage(q, c), err
}

func (p *Pages) newCollection(q *request) (templ.Component, error) {
	if !p.Community.Collections {
		return nil, p.NotFound(q.w, q.r)
	}

	q.Title, q.Section = "New collection", "community"

	return newCollectionPage(q), nil
}

func (q *request) facts() wire.CollectionFacts {
	return wire.CollectionFacts{Title: q.form.Get("title"), Description: q.form.Get("description"), Public: q.form.Has("public")}
}

func (p *Pages) createCollection(q *request) (string, error) {
	c, err := p.Community.CreateCollection(q.r.Context(), q.actor, q.facts())
	return community.CollectionPath(c.Collection), err
}

func (p *Pages) editCollection(q *request) (string, error) {
	return q.r.URL.EscapedPath(), p.Community.EditCollection(q.r.Context(), q.actor, q.r.PathValue("owner"), q.r.PathValue("collection"), q.facts())
}

func (p *Pages) removeEntry(q *request) (string, error) {
	owner, name := q.r.PathValue("owner"), q.r.PathValue("collection")
	return q.r.URL.EscapedPath(), p.Community.SetEntry(q.r.Context(), q.actor, owner, name, q.form.Get("server"), false)
}

func (p *Pages) deleteCollection(q *request) (string, error) {
	return "/account/collections", p.Community.DeleteCollection(q.r.Context(), q.actor, q.r.PathValue("owner"), q.r.PathValue("collection"))
}

// chooseCollections shows which of the visitor's collections have a server.
func (p *Pages) chooseCollections(q *request) (templ.Component, error) {
	srv, err := p.Registry.Server(q.r.Context(), view.ServerName(q.r))
	if err != nil {
		return nil, err
	}

	q.Title = "Save to a collection"

	all, paging, err := p.readCollections(q.r, true)

	return savePage(q, srv, all, paging), err
}

func (p *Pages) saveTo(on bool) func(*request) (string, error) {
	return func(q *request) (string, error) {
		return q.r.URL.RequestURI(), p.Community.SetEntry(q.r.Context(), q.actor, q.actor.Name, q.form.Get("collection"), view.ServerName(q.r), on)
	}
}

func (p *Pages) createWithServer(q *request) (string, error) {
	srv, err := p.Registry.Server(q.r.Context(), view.ServerName(q.r))
	if err != nil {
		return "", err
	}

	c, err := p.Community.CreateCollection(q.r.Context(), q.actor, q.facts())
	if err != nil {
		return "", err
	}

	return community.CollectionPath(c.Collection), p.Community.SetEntry(q.r.Context(), q.actor, c.Owner, c.Name, srv.ID, true)
}
