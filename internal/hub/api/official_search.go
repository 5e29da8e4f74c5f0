package api

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/search"
)

// A search in the official list returns name matches first, as the official registry does. After them come the servers
// that the hub's own search finds, because galleries send what users type, and no name contains "google maps".
//
// The ranking of a search changes when servers are published. So the cursor contains the servers that are left, and
// pages have no gaps or duplicates.

const (
	maxSearched = 100 // maxSearched limits the search results that are read, many of which match by name.
	maxFound    = 60  // maxFound limits the servers after the name matches, so that their IDs fit into a cursor.
)

// findsMore reports whether search results follow the name matches. Requests for changes or for one version number come
// from programs that need exact matches.
func findsMore(q core.CatalogQuery) bool {
	return q.Search != "" && q.UpdatedSince.IsZero() && (q.Version == "" || q.Version == "latest")
}

// beforeAllNames sorts before every server name, so a cursor with it starts at the beginning of the list.
const beforeAllNames = "!"

// namedFirst returns a page of the list. If the search is a server's full name and that server would not come first, its latest
// version moves to the top of the first page, for which pinned is true. Later pages omit that row.
func (h *Official) namedFirst(ctx context.Context, from catalog, q core.CatalogQuery) (rows []core.CatalogRow, pinned bool, err error) {
	var named *core.Server

	if findsMore(q) {
		if named, err = h.Search.Named(ctx, q.Search); err != nil {
			return nil, false, err
		}
	}

	if named == nil {
		rows, err = from.Page(ctx, q)
		return rows, false, err
	}

	first, err := from.Page(ctx, core.CatalogQuery{
		Limit:          1,
		Search:         q.Search,
		Version:        q.Version,
		IncludeDeleted: q.IncludeDeleted,
	})
	if err != nil {
		return nil, false, err
	}

	q.Limit++ // One row is left out below.
	if rows, err = from.Page(ctx, q); err != nil {
		return rows, false, err
	}

	if len(first) > 0 && first[0].Name == named.Name {
		return rows, false, nil
	}

	rows = slices.DeleteFunc(rows, func(row core.CatalogRow) bool {
		return row.Name == named.Name && (row.Version == named.Latest.Version || q.Version == "latest")
	})
	if q.AfterName != "" {
		return rows, false, nil
	}

	latest, err := from.LatestOf(ctx, []string{named.ID})

	return append(latest, rows...), len(latest) > 0, err
}

// find returns the IDs of the servers that match a text but not by name, best first. complete is false if the search failed or was
// partial. The caller then still has the name matches.
func (h *Official) find(ctx context.Context, text string) (ids []string, complete bool) {
	limit := maxFound

	mayBeInName := !strings.Contains(text, " ")
	if mayBeInName {
		limit = maxSearched
	}

	page, err := h.Search.Find(ctx, search.Query{Text: text, Limit: limit, Unexplained: true, Unmerged: true})
	if err != nil {
		if ctx.Err() == nil {
			h.Log.WarnContext(ctx, "search failed; only names were searched", "error", err)
		}

		return nil, false
	}

	named, err := h.Search.Named(ctx, text) // The exact name was already listed first.
	if err != nil {
		return nil, false
	}

	ids = make([]string, 0, maxFound)
	text = strings.ToLower(text)

	for _, r := range page.Results {
		inName := mayBeInName && strings.Contains(strings.ToLower(string(r.Server.Name)), text)
		if len(ids) < maxFound && (named == nil || named.ID != r.Server.ID) && !inName {
			ids = append(ids, r.Server.ID)
		}
	}

	return ids, page.Notice == ""
}

// foundPage appends the latest versions of servers to rows until the page is full.
func foundPage(ctx context.Context, from catalog, rows []core.CatalogRow, ids []string, limit int) (*listOut, error) {
	scratch := getBuffer()

	for len(rows) < limit && len(ids) > 0 { // Some may have been withdrawn.
		n := min(limit-len(rows), len(ids))

		more, err := latestOf(ctx, from, ids[:n], scratch)
		if err != nil {
			return nil, err
		}

		rows = slices.Insert(more, 0, rows...) // Most searches have no name matches, and then this copies nothing.
		ids = ids[n:]
	}

	out := newList(rows, catalogCursor{Found: packIDs(ids)})
	write := out.Body
	out.Body = func(c huma.Context) {
		write(c)
		putBuffer(scratch)
	}

	return out, nil
}

// latestOf uses the cache of the registry, unless rules filter the catalog. The JSON of the rows may be in scratch.
func latestOf(ctx context.Context, from catalog, ids []string, scratch *bytes.Buffer) ([]core.CatalogRow, error) {
	if whole, ok := from.(*registry.Service); ok {
		return whole.CachedLatestOf(ctx, ids, scratch)
	}

	return from.LatestOf(ctx, ids)
}

// sizeOfID is the length of a UUID in bytes. Its text is more than twice as long.
const sizeOfID = len(uuid.UUID{})

// packIDs joins the IDs of servers for a cursor.
func packIDs(ids []string) []byte {
	out := make([]byte, 0, len(ids)*sizeOfID)

	for _, id := range ids {
		if u, err := uuid.Parse(id); err == nil { // All IDs of servers are UUIDs.
			out = append(out, u[:]...)
		}
	}

	return out
}

// unpackIDs is the inverse of packIDs. It fails with Malformed for an incomplete ID.
func unpackIDs(b []byte) ([]string, error) {
	if len(b)%sizeOfID != 0 {
		return nil, badCursor()
	}

	var out []string
	for part := range slices.Chunk(b, sizeOfID) {
		out = append(out, uuid.UUID(part).String())
	}

	return out, nil
}
