package api

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humagin"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
)

// Advisories serves advisories and recalls, and lets publishers write them.
type Advisories struct {
	Advisories *advisories.Service
	Registry   *registry.Service
	BaseURL    string
}

func (h *Advisories) routes(api *router) {
	op := func(id, route, summary, description string, failures ...int) huma.Operation {
		o := operation("security", id, route, summary, description, append(failures, http.StatusNotFound)...)
		o.MaxBodyBytes = 64 << 10

		return o
	}

	const one = "/api/v1/servers/{id}/advisories/{advisory}"

	register(api, op("listAdvisories", "GET /api/v1/advisories", "List advisories",
		"Returns the published and withdrawn advisories about the servers that you can see."), h.listAdvisories)
	register(api, op("getAdvisory", "GET /api/v1/advisories/{advisory}", "Get an advisory",
		"Maintainers of the server can also get drafts."), h.getAdvisory)
	register(api, op("listServerAdvisories", "GET /api/v1/servers/{id}/advisories", "List the advisories of a server",
		"Maintainers of the server also get drafts."), h.listServerAdvisories)

	create := secured(op("createAdvisory", "POST /api/v1/servers/{id}/advisories", "Create a draft advisory",
		"Requires the permission maintain. The advisory must affect a version that exists.", http.StatusConflict))
	create.DefaultStatus = http.StatusCreated
	register(api, create, h.createAdvisory)

	register(api, secured(op("updateAdvisory", "PUT "+one, "Change an advisory",
		"Replaces the content of a draft or a published advisory.", http.StatusConflict)), h.updateAdvisory)
	register(api, secured(op("deleteAdvisory", "DELETE "+one, "Delete a draft advisory",
		"Published advisories can only be withdrawn.", http.StatusConflict)), h.deleteAdvisory)
	register(api, secured(op("publishAdvisory", "POST "+one+"/publish", "Publish an advisory",
		"Notifies the maintainers of the server and its dependents. If it reports malware, it recalls the affected versions.", http.StatusConflict)),
		h.publishAdvisory)
	register(api, secured(op("withdrawAdvisory", "POST "+one+"/withdraw", "Withdraw an advisory",
		"Ends its warnings and recalls. It stays visible with the reason.", http.StatusConflict)), h.withdrawAdvisory)

	signed := func(o huma.Operation, get func(*advisories.Service, context.Context) (*advisories.Signed, error)) {
		o.Responses["200"] = envelopeResponse(api, "The signed file.")
		o.Responses["304"] = &huma.Response{Description: "The file has not changed."}

		register(api, o, func(ctx context.Context, _ *struct{}) (*huma.StreamResponse, error) {
			file, err := get(h.Advisories, ctx)
			if err != nil {
				return nil, err
			}

			return &huma.StreamResponse{Body: func(ctx huma.Context) { sendSigned(ctx, file) }}, nil
		})
	}

	signed(op("getRecalls", "GET /api/v1/recalls", "Get the signed list of recalls",
		"It is the same for everyone: entries about private servers are encrypted. Shared caches may keep it for a minute, unless the query has "+
			"fresh=true."), (*advisories.Service).RecallList)
	signed(op("exportAdvisories", "GET /api/v1/advisories/export", "Get the signed advisories for mirrors",
		"Has the advisories of public servers in the OSV format, and their quarantined versions."), (*advisories.Service).Export)

	database := op("downloadAdvisoryDatabase", "GET /api/v1/mcpm/advisories/{digest}", "Download the advisory database",
		"Returns the hub's copy of OSV in the format of mcpm. The list of recalls has its digest.")
	database.Responses["200"] = fileResponse("The database, compressed with gzip.", "application/octet-stream")
	register(api, database, h.advisoryDatabase)
}

func sendSigned(ctx huma.Context, file *advisories.Signed) {
	tag := wire.SerialTag(file.Serial)

	ctx.SetHeader("ETag", tag)
	ctx.SetHeader("Cache-Control", "no-cache")

	if strings.Contains(ctx.Header("If-None-Match"), strings.TrimPrefix(tag, "W/")) {
		ctx.SetStatus(http.StatusNotModified)
		return
	}

	ctx.SetHeader("Content-Type", wire.EnvelopeType)
	_, _ = ctx.BodyWriter().Write(file.Envelope) // A write only fails if the client has disconnected.
}

type advisoryDatabaseIn struct {
	Digest string `path:"digest" doc:"Digest of the file." example:"sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`
}

func (h *Advisories) advisoryDatabase(ctx context.Context, in *advisoryDatabaseIn) (*huma.StreamResponse, error) {
	file, size, err := h.Advisories.OpenFile(ctx, in.Digest)
	if err != nil {
		return nil, err
	}

	return &huma.StreamResponse{Body: func(ctx huma.Context) {
		defer file.Close()

		c := humagin.Unwrap(ctx)
		c.Header("Content-Type", "application/octet-stream")
		c.Header("Content-Length", strconv.FormatInt(size, 10))
		c.Header("Cache-Control", "public, max-age=86400, immutable")

		_, _ = io.Copy(c.Writer, file) // If the copy fails, the client notices that the file is shorter than Content-Length.
	}}, nil
}

func (h *Advisories) advisoryOf(a *advisories.Advisory) wire.Advisory {
	optional := func(t time.Time) *time.Time {
		if t.IsZero() {
			return nil
		}

		return &t
	}

	return wire.Advisory{
		AdvisoryContent: wire.AdvisoryContent(a.Content),
		ID:              a.ID,
		Server:          a.Server.String(),
		State:           string(a.State),
		Reason:          a.Reason,
		Source:          a.Source,
		URL:             h.BaseURL + a.Path(),
		ModifiedAt:      a.ModifiedAt,
		PublishedAt:     optional(a.PublishedAt),
		WithdrawnAt:     optional(a.WithdrawnAt),
	}
}

func (h *Advisories) advisoryList(all []*advisories.Advisory) *jsonOut[wire.AdvisoryList] {
	list := make([]wire.Advisory, len(all))
	for i, a := range all {
		list[i] = h.advisoryOf(a)
	}

	return &jsonOut[wire.AdvisoryList]{Body: wire.AdvisoryList{Advisories: list}}
}

type listAdvisoriesIn struct {
	Limit  int    `query:"limit" minimum:"1" maximum:"100" default:"30" doc:"Maximum number of advisories."`
	Cursor string `query:"cursor" maxLength:"100" doc:"The nextCursor of the previous page." example:"MCPH-2026-k3f7-x2qa"`
}

func (h *Advisories) listAdvisories(ctx context.Context, in *listAdvisoriesIn) (*jsonOut[wire.AdvisoryList], error) {
	all, err := h.Advisories.Newest(ctx, in.Cursor, in.Limit+1)
	if core.KindOf(err) == core.NotFound {
		return nil, core.Errorf(core.Malformed, "invalid cursor %q", in.Cursor).WithHint("start again without a cursor")
	}

	if err != nil {
		return nil, err
	}

	out := h.advisoryList(all[:min(len(all), in.Limit)]) //nolint:gocritic // The response leads to the next page.
	if len(all) > in.Limit {
		out.Body.NextCursor = all[in.Limit-1].ID
	}

	return out, nil
}

func (h *Advisories) listServerAdvisories(ctx context.Context, in *ServerRef) (*jsonOut[wire.AdvisoryList], error) {
	srv, err := h.Registry.Server(ctx, in.ID)
	if err != nil {
		return nil, err
	}

	actor, _ := actorOf(ctx) // A caller with an invalid credential is anonymous, and sees no drafts.

	all, err := h.Advisories.Of(ctx, actor, srv)
	if err != nil {
		return nil, err
	}

	return h.advisoryList(all), nil
}

// AdvisoryRef is an advisory in a path.
type AdvisoryRef struct {
	Advisory string `path:"advisory" doc:"ID of the advisory." example:"MCPH-2026-k3f7-x2qa"`
}

func (h *Advisories) getAdvisory(ctx context.Context, in *AdvisoryRef) (*jsonOut[wire.Advisory], error) {
	actor, _ := actorOf(ctx) // A caller with an invalid credential is anonymous, and sees no drafts.
	a, err := h.Advisories.Get(ctx, actor, in.Advisory)
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.Advisory]{Body: h.advisoryOf(a)}, nil
}

// editAdvisory makes a change as the actor of a request.
func (h *Advisories) editAdvisory(ctx context.Context, change func(core.Actor) (*advisories.Advisory, error)) (*jsonOut[wire.Advisory], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	a, err := change(actor)
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.Advisory]{Body: h.advisoryOf(a)}, nil
}

type createAdvisoryIn struct {
	ServerRef
	Body wire.AdvisoryContent
}

func (h *Advisories) createAdvisory(ctx context.Context, in *createAdvisoryIn) (*jsonOut[wire.Advisory], error) {
	return h.editAdvisory(ctx, func(actor core.Actor) (*advisories.Advisory, error) {
		return h.Advisories.Create(ctx, actor, in.ID, advisories.Content(in.Body))
	})
}

type updateAdvisoryIn struct {
	ServerRef
	AdvisoryRef
	Body wire.AdvisoryContent
}

func (h *Advisories) updateAdvisory(ctx context.Context, in *updateAdvisoryIn) (*jsonOut[wire.Advisory], error) {
	return h.editAdvisory(ctx, func(actor core.Actor) (*advisories.Advisory, error) {
		return h.Advisories.Update(ctx, actor, in.ID, in.Advisory, advisories.Content(in.Body))
	})
}

type serverAdvisoryIn struct {
	ServerRef
	AdvisoryRef
}

func (h *Advisories) publishAdvisory(ctx context.Context, in *serverAdvisoryIn) (*jsonOut[wire.Advisory], error) {
	return h.editAdvisory(ctx, func(actor core.Actor) (*advisories.Advisory, error) {
		return h.Advisories.Publish(ctx, actor, in.ID, in.Advisory)
	})
}

type withdrawAdvisoryIn struct {
	ServerRef
	AdvisoryRef
	Body wire.AdvisoryWithdrawal
}

func (h *Advisories) withdrawAdvisory(ctx context.Context, in *withdrawAdvisoryIn) (*jsonOut[wire.Advisory], error) {
	return h.editAdvisory(ctx, func(actor core.Actor) (*advisories.Advisory, error) {
		return h.Advisories.Withdraw(ctx, actor, in.ID, in.Advisory, in.Body.Reason)
	})
}

func (h *Advisories) deleteAdvisory(ctx context.Context, in *serverAdvisoryIn) (*struct{}, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	return nil, h.Advisories.Delete(ctx, actor, in.ID, in.Advisory)
}
