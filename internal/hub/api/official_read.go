package api

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/federation"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/search"
)

// Official serves the official MCP Registry API.
type Official struct {
	Auth           *auth.Service
	Registry       *registry.Service
	Search         *search.Service
	Trusted        *federation.Service
	Approved       *approved.Service
	AllowAnonymous bool // AllowAnonymous issues tokens for auth.AnonymousNamespace.
	BaseURL        string
	Commit         string
	Log            *slog.Logger
	Version        string
}

func (h *Official) routes(api *router) {
	for _, version := range []string{"/v0.1", "/v0"} {
		h.officialReads(api, version)
		h.officialWrites(api, version)
		h.officialMeta(api, version)
	}
}

// optionalBool distinguishes false from missing.
type optionalBool struct{ Value, Set bool }

// Schema returns the schema of a boolean.
func (o optionalBool) Schema(r huma.Registry) *huma.Schema {
	return huma.SchemaFromType(r, reflect.TypeOf(o.Value))
}

// Receiver returns where Huma stores the value.
func (o *optionalBool) Receiver() reflect.Value { return reflect.ValueOf(o).Elem().Field(0) }

// OnParamSet records whether the parameter was set.
func (o *optionalBool) OnParamSet(set bool, _ any) { o.Set = set }

type officialListIn struct {
	Cursor         string       `query:"cursor" doc:"nextCursor of the previous page. It includes the filters." maxLength:"4000"`
	Limit          int          `query:"limit" default:"30" minimum:"1" maximum:"100" doc:"Maximum number of versions on a page."`
	UpdatedSince   string       `query:"updated_since" doc:"Only versions changed after this time (RFC 3339), including deleted ones." example:"2026-08-07T13:15:04.280Z"`
	Search         string       `query:"search" doc:"At least 3 characters. Servers whose name contains this text come first, then other results of the hub's search." maxLength:"200" example:"weather"`
	Version        string       `query:"version" doc:"latest, or an exact version." maxLength:"255" example:"latest"`
	IncludeDeleted optionalBool `query:"include_deleted" doc:"Include deleted versions."`
}

// officialReads registers GET /servers and the routes below it, compatible with the official registry.
func (h *Official) officialReads(api *router, version string) {
	list := officialOp(version, "registryListServers", "GET /servers", "List server versions",
		"Returns all versions of all servers, ordered by name. Use `version=latest` for one entry per server.")
	register(api, returns[serverListResponse](api, list, http.StatusOK, "One page of versions."), h.officialList)

	versions := officialOp(version, "registryListVersions", "GET /servers/{serverName}/versions", "List the versions of a server",
		"Returns all versions on one page, newest publication first.")
	register(api, returns[serverListResponse](api, versions, http.StatusOK, "The versions."), h.officialVersions)

	one := officialOp(version, "registryGetVersion", "GET /servers/{serverName}/versions/{version}", "Get a version",
		"Returns the server.json of a version, and its status.")
	register(api, returns[serverResponse](api, one, http.StatusOK, "The version."), h.officialVersion)
}

// officialOp declares an operation below /v0.1, or below its undocumented alias /v0.
func officialOp(version, id, route, summary, description string, failures ...int) huma.Operation {
	op := operation("registry", id, route, summary, description, failures...)
	op.Path = version + op.Path
	op.Hidden = version == "/v0"

	return op
}

// rawOut is a response that is already encoded as JSON. Its operation names its type with returns.
type rawOut struct {
	ContentType  string `header:"Content-Type" hidden:"true"`
	CacheControl string `header:"Cache-Control" hidden:"true"`
	Body         []byte
}

// listOut is a page of the official list, which is written from stored JSON without another copy.
type listOut struct {
	ContentType  string `header:"Content-Type" hidden:"true"`
	CacheControl string `header:"Cache-Control" hidden:"true"`
	Body         func(huma.Context)
}

// newList returns a page of the official list. The cursor is empty on the last one.
func newList(rows []core.CatalogRow, next catalogCursor) *listOut {
	cursor := ""
	if next.Name != "" || len(next.Found) > 0 {
		cursor = encodeCursor(next)
	}

	return &listOut{ContentType: "application/json", Body: func(c huma.Context) {
		b := getBuffer()
		defer putBuffer(b)

		_, _ = c.BodyWriter().Write(joinRows(b, rows, cursor)) // The response is buffered, so the write cannot fail.
	}}
}

// catalog reads the rows of the official list.
type catalog interface {
	Page(ctx context.Context, q core.CatalogQuery) ([]core.CatalogRow, error)
	PageByDate(ctx context.Context, name core.Name, includeDeleted bool) ([]core.CatalogRow, error)
	LatestOf(ctx context.Context, serverIDs []string) ([]core.CatalogRow, error)
}

// catalogOf returns the catalog of a request. A registry URL only has what the rules let its holder run.
func (h *Official) catalogOf(ctx context.Context) (catalog, error) {
	u, ok := ctx.Value(registryURLKey{}).(registryURL)
	if !ok || h.Approved == nil {
		return h.Registry, nil
	}

	allowed, err := h.Approved.CatalogFor(ctx, u.Viewer.Namespaces, u.Holder)
	if err != nil {
		return nil, err
	}

	if allowed == nil {
		return h.Registry, nil
	}

	return allowed, nil
}

func (h *Official) officialList(ctx context.Context, in *officialListIn) (*listOut, error) {
	q, found, err := catalogQuery(in)
	if err != nil {
		return nil, err
	}

	if !mayList(ctx) {
		return newList(nil, catalogCursor{}), nil
	}

	from, err := h.catalogOf(ctx)
	if err != nil {
		return nil, err
	}

	if len(found) > 0 {
		return foundPage(ctx, from, nil, found, q.Limit)
	}

	limit := q.Limit
	q.Limit++ // One more row shows whether there is a next page.

	rows, pinned, err := h.namedFirst(ctx, from, q)
	if err != nil {
		return nil, err
	}

	if len(rows) > limit {
		rows = rows[:limit]

		last := rows[limit-1]
		if pinned && limit == 1 {
			last = core.CatalogRow{Name: beforeAllNames}
		}

		return newList(rows, catalogCursor{
			Name:    last.Name,
			Version: last.Version,
			Search:  q.Search,
			Since:   micros(q.UpdatedSince),
			Only:    q.Version,
			Deleted: q.IncludeDeleted,
		}), nil
	}

	if !findsMore(q) {
		return newList(rows, catalogCursor{}), nil
	}

	found, complete := h.find(ctx, q.Search)

	out, err := foundPage(ctx, from, rows, found, limit)
	if err == nil && !complete {
		out.CacheControl = noStore
	}

	return out, err
}

// catalogQuery parses the parameters. The cursor provides the filters that the request omits. If only search results are
// left, found has the IDs of their servers.
func catalogQuery(in *officialListIn) (q core.CatalogQuery, found []string, err error) {
	q = core.CatalogQuery{Limit: in.Limit, Search: in.Search, Version: in.Version, IncludeDeleted: in.IncludeDeleted.Value}
	if in.UpdatedSince != "" {
		since, err := time.Parse(time.RFC3339, in.UpdatedSince)
		if err != nil {
			return q, nil, core.Errorf(core.Malformed, "updated_since %q is not a valid RFC 3339 time", in.UpdatedSince).WithHint("example: 2026-08-07T13:15:04.280Z")
		}

		q.UpdatedSince = since
	}

	if in.Search != "" && utf8.RuneCountInString(strings.TrimSpace(in.Search)) < 3 {
		return q, nil, core.Errorf(core.Invalid, "search %q is shorter than 3 characters", in.Search).WithHint("use at least 3 characters of the name")
	}

	if in.Cursor != "" {
		var cur catalogCursor
		if err := decodeCursor(in.Cursor, &cur); err != nil {
			return q, nil, err
		}

		if len(cur.Found) > 0 {
			found, err = unpackIDs(cur.Found)
			return q, found, err
		}

		q.AfterName = cur.Name
		q.AfterVersion = cur.Version
		if q.Search == "" {
			q.Search = cur.Search
		}

		if q.UpdatedSince.IsZero() {
			q.UpdatedSince = fromMicros(cur.Since)
		}

		if q.Version == "" {
			q.Version = cur.Only
		}

		if !in.IncludeDeleted.Set {
			q.IncludeDeleted = cur.Deleted
		}
	}

	if !q.UpdatedSince.IsZero() {
		if in.IncludeDeleted.Set && !in.IncludeDeleted.Value {
			return q, nil, core.Errorf(core.Malformed, "include_deleted=false can't be combined with updated_since").
				WithHint("remove include_deleted: mirrors need to see deleted versions")
		}

		q.IncludeDeleted = true
	}

	return q, nil, nil
}

// joinRows builds a list response in the free space of a buffer.
func joinRows(into *bytes.Buffer, rows []core.CatalogRow, next string) []byte {
	size := 64 + len(next)
	for _, r := range rows {
		size += len(r.ServerJSON) + len(r.Meta) + 24
	}

	into.Grow(size)
	b := append(into.AvailableBuffer(), `{"servers":[`...)

	for i, r := range rows {
		if i > 0 {
			b = append(b, ',')
		}

		b = appendRow(b, r.ServerJSON, r.Meta)
	}

	b = append(b, `],"metadata":{`...)
	if next != "" {
		b = append(append(append(b, `"nextCursor":"`...), next...), `",`...)
	}

	b = append(b, `"count":`...)

	return append(strconv.AppendInt(b, int64(len(rows)), 10), "}}"...)
}

func appendRow(b, server, meta []byte) []byte {
	b = append(append(b, `{"server":`...), server...)
	b = append(append(b, `,"_meta":`...), meta...)

	return append(b, '}')
}

// OfficialRef is a server in a path of the official API.
type OfficialRef struct {
	Name string `path:"serverName" doc:"Server name. In a URL, it is encoded like any path segment." example:"io.github.acme/weather" maxLength:"250"`
}

// OfficialVersionsIn is a server, and whether to include deleted versions.
type OfficialVersionsIn struct {
	OfficialRef
	IncludeDeleted bool `query:"include_deleted" doc:"Include deleted versions."`
}

// officialName parses the name. Invalid names return "not found", as in the official registry.
func officialName(s string) (core.Name, error) {
	name, err := core.ParseMirrorName(s)
	if err != nil {
		return "", core.Errorf(core.NotFound, "Server not found: %q is not a valid server name", s).WithCause(err)
	}

	return name, nil
}

func (h *Official) officialVersions(ctx context.Context, in *OfficialVersionsIn) (*listOut, error) {
	name, err := officialName(in.Name)
	if err != nil {
		return nil, err
	}

	from, err := h.catalogOf(ctx)
	if err != nil {
		return nil, err
	}

	rows, err := from.PageByDate(ctx, name, in.IncludeDeleted)
	if err != nil {
		return nil, err
	}

	if len(rows) == 0 {
		return nil, core.Errorf(core.NotFound, "Server not found: %s", name)
	}

	return newList(rows, catalogCursor{}), nil
}

type officialVersionIn struct {
	OfficialVersionsIn
	Version string `path:"version" doc:"Exact version, or latest." example:"1.0.0" maxLength:"255"`
}

func (h *Official) officialVersion(ctx context.Context, in *officialVersionIn) (*rawOut, error) {
	name, err := officialName(in.Name)
	if err != nil {
		return nil, err
	}

	from, err := h.catalogOf(ctx)
	if err != nil {
		return nil, err
	}

	rows, err := from.Page(ctx, core.CatalogQuery{
		Limit:          1,
		Name:           name,
		Version:        in.Version,
		IncludeDeleted: in.IncludeDeleted,
	})
	if err != nil {
		return nil, err
	}

	if len(rows) == 0 {
		return nil, core.Errorf(core.NotFound, "Server not found: %s %s", name, in.Version)
	}

	return &rawOut{ContentType: "application/json", Body: appendRow(nil, rows[0].ServerJSON, rows[0].Meta)}, nil
}

// officialItem renders a version that was just written.
func officialItem(v *core.Version, origin string) []byte {
	return appendRow(nil, v.ServerJSON, core.RenderMeta(v, origin))
}

// joinItems builds a JSON array of items.
func joinItems(items [][]byte) json.RawMessage {
	return append(append([]byte{'['}, bytes.Join(items, []byte{','})...), ']')
}
