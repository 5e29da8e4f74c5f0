package api

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/cdn"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/search"
)

// Servers finds and reads servers, their versions, and their bundles.
type Servers struct {
	Registry  *registry.Service
	Search    *search.Service
	Trust     *Trust
	Uptime    *uptime.Service
	Now       func() time.Time
	Redirects cdn.Downloads
}

type jsonOut[T any] struct{ Body T }

// ServerRef is a server in a path. Huma requires embedded structs to be exported.
type ServerRef struct {
	ID string `path:"id" doc:"Name or UUID of the server. In a URL, the name is encoded like any path segment." example:"@acme/postgres" maxLength:"250"`
}

// VersionRef is a version in a path.
type VersionRef struct {
	ServerRef
	Version string `path:"version" doc:"Version number, or a dist-tag such as latest." example:"1.4.2" maxLength:"255"`
}

func (h *Servers) routes(api *router) {
	get := func(id, path, summary, description string, failures ...int) huma.Operation {
		return operation("servers", id, "GET /api/v1"+path, summary, description, failures...)
	}

	register(api, get("listServers", "/servers", "List servers",
		"Returns all servers page by page, with the filters of the search. Continue until a page has no `nextCursor`."), h.listServers)
	register(api, get("getServer", "/servers/{id}", "Get a server and its latest version",
		"Returns the details of a server, with the manifest and readme of its latest version."), h.getServer)
	register(api, get("listVersions", "/servers/{id}/versions", "List the versions of a server",
		"Returns the versions without their manifests, newest publication first."), h.listVersions)
	register(api, get("getVersion", "/servers/{id}/versions/{version}", "Get a version and its manifest",
		"Returns everything that was published with a version, except for its bundle.", http.StatusGone), h.getVersion)
	register(api, get("listServerCapabilities", "/servers/{id}/capabilities", "List the tools, resources, and prompts of a version",
		"Returns what probes saw, or else what a scan saw, or else what the manifest declares.", http.StatusGone), h.serverCapabilities)
	register(api, get("search", "/search", "Search servers",
		"Finds servers by keywords and by meaning. The text can include filters: `tool:query lang:python license:mit transport:stdio host:cursor publisher:acme`. "+
			"Separate alternative values with commas."), h.search)
	register(api, get("suggest", "/suggest", "Get search suggestions",
		"Completes the start of a name to servers, tools, resources, and prompts."), h.suggest)
	register(api, get("getQuality", "/servers/{id}/quality", "Get the quality score of a server",
		"Returns the parts of the score, and the facts that each is based on.", http.StatusGone), h.quality)
	register(api, get("getInstalls", "/servers/{id}/installs", "Get installs per day",
		"Returns how often mcpm installed the server from this hub."), h.installs)
	register(api, get("listRelatedServers", "/servers/{id}/related", "List similar servers",
		"Returns servers with a similar purpose, most similar first."), h.related)
	register(api, get("listCapabilities", "/capabilities", "List the tools, resources, and prompts of all servers",
		"Returns each name once, with the number of servers that declare it."), h.capabilities)

	// Some generators leave out a response unless it can be application/octet-stream.
	bundle := get("downloadBundle", "/servers/{id}/bundle/{version}", "Download the bundle of a version",
		"Returns the .tgz archive, as `application/gzip` unless you accept only `application/octet-stream`. The ETag is its digest. Supports range requests.",
		http.StatusForbidden, http.StatusGone)
	bundle.Parameters = []*huma.Param{{
		Name:        "Range",
		In:          "header",
		Description: "The bytes to return, to resume a download.",
		Schema:      &huma.Schema{Type: huma.TypeString, Examples: []any{"bytes=100-"}},
	}}
	bundle.Responses = map[string]*huma.Response{
		"200": fileResponse("The archive.", "application/gzip", "application/octet-stream"),
		"206": fileResponse("The requested bytes of the archive.", "application/gzip", "application/octet-stream", "multipart/byteranges"),
		"304": {},
		"416": fileResponse("The range is invalid, or starts after the end of the archive.", "text/plain"),
	}
	register(api, bundle, h.bundle)
}

func (h *Servers) getServer(ctx context.Context, in *ServerRef) (*jsonOut[wire.ServerDetail], error) {
	srv, err := h.Registry.Server(ctx, in.ID)
	if err != nil {
		return nil, err
	}

	out := &jsonOut[wire.ServerDetail]{Body: wire.ServerDetail{Server: wire.NewServer(srv)}}

	v, err := h.Registry.VersionWithToolsOf(ctx, srv, srv.Latest.Version)
	switch {
	case err == nil:
		detail := wire.NewVersionDetail(v)
		out.Body.LatestVersion = &detail

		return out, h.Trust.addProvenance(ctx, &detail, v, nil)
	case core.KindOf(err) != core.Gone:
		return nil, err
	}

	return out, nil
}

func (h *Servers) listVersions(ctx context.Context, in *ServerRef) (*jsonOut[wire.VersionList], error) {
	srv, versions, err := h.Registry.Versions(ctx, in.ID)
	if err != nil {
		return nil, err
	}

	out := &jsonOut[wire.VersionList]{Body: wire.VersionList{
		Name:     srv.Name.String(),
		DistTags: srv.DistTags,
		Versions: make([]wire.Version, len(versions)),
	}}
	for i, v := range versions {
		out.Body.Versions[i] = wire.NewVersion(v)
	}

	out.Body.Policies, err = h.Trust.policiesFor(ctx, srv.Name, nil)

	return out, err
}

type versionIn struct {
	VersionRef
	ProofParams
	Proof   bool   `query:"proof" doc:"Add the proof that the version is in the transparency log, and the policies that apply to you."`
	Command string `header:"Mcpm-Command" doc:"The mcpm command that sends the request. install is counted as an install." maxLength:"20" example:"info"`
	Agent   string `header:"User-Agent" hidden:"true"`
}

func (h *Servers) getVersion(ctx context.Context, in *versionIn) (*jsonOut[wire.VersionDetail], error) {
	v, err := h.Registry.VersionWithTools(ctx, in.ID, in.Version)
	if err != nil {
		return nil, err
	}

	if isMcpm(in.Agent) {
		h.Registry.Statistics.CountDownload(v.ServerID)

		if h.Uptime != nil {
			h.Uptime.NoteUse(v)
		}
	}

	if in.Command == "install" {
		h.Registry.Statistics.CountInstall(v.ServerID)
	}

	origin, _, err := h.Registry.Approvals.Submission(ctx, v)
	if err != nil {
		return nil, err
	}

	detail := wire.NewVersionDetail(v)
	detail.Build = (*wire.Build)(origin.Build)

	if in.Proof {
		err = h.Trust.addProvenance(ctx, &detail, v, &in.ProofParams)
	} else {
		err = h.Trust.addProvenance(ctx, &detail, v, nil)
	}

	return &jsonOut[wire.VersionDetail]{Body: detail}, err
}

type serverCapabilitiesIn struct {
	ServerRef
	Version string `query:"version" default:"latest" maxLength:"255" doc:"Version number or dist-tag."`
}

func (h *Servers) serverCapabilities(ctx context.Context, in *serverCapabilitiesIn) (*jsonOut[wire.ServerCapabilities], error) {
	v, err := h.Registry.VersionWithTools(ctx, in.ID, in.Version)
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.ServerCapabilities]{Body: wire.ServerCapabilities{
		Name:         v.Name.String(),
		Version:      v.Version,
		Capabilities: orEmpty(v.Capabilities),
		Seen:         v.Seen,
	}}, nil
}

type capabilitiesIn struct {
	Type   core.CapabilityType `query:"type" enum:"tool,resource,prompt,skill" doc:"Only capabilities of this type."`
	Prefix string              `query:"prefix" maxLength:"100" doc:"Only names that start with this text." example:"query"`
	Limit  int                 `query:"limit" minimum:"1" maximum:"500" default:"100" doc:"Maximum number of names on a page."`
	Cursor string              `query:"cursor" doc:"nextCursor of the previous page. It includes the filters."`
}

func (h *Servers) capabilities(ctx context.Context, in *capabilitiesIn) (*jsonOut[wire.CapabilityList], error) {
	q := core.CapabilityQuery{Type: in.Type, Prefix: in.Prefix, Limit: in.Limit + 1}
	if in.Cursor != "" {
		var cur capabilityCursor
		if err := decodeCursor(in.Cursor, &cur); err != nil {
			return nil, err
		}

		q.Type = cur.Type
		q.Prefix = cur.Prefix
		q.After = &cur.Last
	}

	rows, err := h.Registry.Capabilities(ctx, q)
	if err != nil {
		return nil, err
	}

	out := &jsonOut[wire.CapabilityList]{}

	if len(rows) > in.Limit {
		rows = rows[:in.Limit]
		out.Body.NextCursor = encodeCursor(capabilityCursor{Last: rows[len(rows)-1], Type: q.Type, Prefix: q.Prefix})
	}

	out.Body.Capabilities = orEmpty(rows)

	return out, nil
}
