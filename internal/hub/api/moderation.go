package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
)

// Moderation serves the cases of moderators.
type Moderation struct {
	Moderation *moderation.Service
	Registry   *registry.Service
	Limiter    core.Limiter
}

func (h *Moderation) routes(api *router) {
	h.contentModerationRoutes(api)

	op := func(id, route, summary, description string, failures ...int) huma.Operation {
		op := operation("security", id, route, summary, description, failures...)
		op.MaxBodyBytes = 16 << 10

		return op
	}

	report := op("reportToModerators", "POST /api/v1/security/reports", "Report a server to the moderators",
		"Needs no account. The publisher does not see the report. Malware that a trusted reporter reports is quarantined at once.",
		http.StatusNotFound, http.StatusGone)
	report.DefaultStatus = http.StatusNoContent
	register(api, report, h.reportToModerators)

	register(api, secured(op("listCases", "GET /api/v1/moderation/cases", "List the moderation queue",
		"Returns the cases about versions that wait for a moderator, urgent ones first. Only for moderators.", http.StatusNotFound)), h.listCases)
	register(api, secured(op("listCasesOfServer", "GET /api/v1/servers/{id}/cases", "List the cases of a server",
		"Returns the cases that the caller can read, newest first.", http.StatusGone)), h.listCasesOfServer)
	register(api, secured(op("getCase", "GET /api/v1/moderation/cases/{case}", "Get a case",
		"For moderators, and without the reports for those who can publish the server.")), h.getCase)
	register(api, secured(op("decideCase", "POST /api/v1/moderation/cases/{case}/decisions", "Decide a case",
		"Approving reverses what the case withdrew or banned. An appeal needs another moderator than the decision.", http.StatusConflict)), h.decideCase)
	register(api, secured(op("appealCase", "POST /api/v1/moderation/cases/{case}/appeals", "Appeal against a decision",
		"Only for those who can publish the server, once for each decision.", http.StatusConflict)), h.appealCase)
}

type securityReportIn struct{ Body wire.SecurityReport }

func (h *Moderation) reportToModerators(ctx context.Context, in *securityReportIn) (*struct{}, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	if a := h.Limiter.Allow(ctx, "report:"+core.ClientOf(ctx).Network, registry.ReportRate); !a.OK {
		return nil, tooMany(ctx, "reports from your address", a)
	}

	return nil, h.Moderation.Report(ctx, actor, in.Body.Server, in.Body.Version, moderation.Report{Category: in.Body.Category, Message: in.Body.Message})
}

func (h *Moderation) listCases(ctx context.Context, _ *struct{}) (*jsonOut[wire.CaseList], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	all, total, err := h.Moderation.Queue(ctx, actor)

	return caseList(all, total), err
}

func (h *Moderation) listCasesOfServer(ctx context.Context, in *ServerRef) (*jsonOut[wire.CaseList], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	srv, err := h.Registry.Server(ctx, in.ID)
	if err != nil {
		return nil, err
	}

	all, err := h.Moderation.History(ctx, actor, srv.ID)

	return caseList(all, len(all)), err
}

// CaseRef is a case in a path.
type CaseRef struct {
	Case string `path:"case" doc:"ID of the case." example:"0193a6f2-7c1e-7b3a-9d4e-5f6a7b8c9d0e" maxLength:"100"`
}

func (h *Moderation) getCase(ctx context.Context, in *CaseRef) (*jsonOut[wire.Case], error) {
	return withCase(ctx, func(actor core.Actor) (*moderation.Case, error) {
		return h.Moderation.Case(ctx, actor, in.Case)
	})
}

type decisionIn struct {
	CaseRef
	Body wire.Decision
}

func (h *Moderation) decideCase(ctx context.Context, in *decisionIn) (*jsonOut[wire.Case], error) {
	return withCase(ctx, func(actor core.Actor) (*moderation.Case, error) {
		return h.Moderation.Decide(ctx, actor, in.Case, moderation.Action(in.Body.Action), in.Body.Reason)
	})
}

type appealIn struct {
	CaseRef
	Body wire.Appeal
}

func (h *Moderation) appealCase(ctx context.Context, in *appealIn) (*jsonOut[wire.Case], error) {
	return withCase(ctx, func(actor core.Actor) (*moderation.Case, error) {
		return h.Moderation.Appeal(ctx, actor, in.Case, in.Body.Message)
	})
}

func withCase(ctx context.Context, fn func(core.Actor) (*moderation.Case, error)) (*jsonOut[wire.Case], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	c, err := fn(actor)
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.Case]{Body: newCase(c)}, nil
}

func caseList(all []*moderation.Case, total int) *jsonOut[wire.CaseList] {
	out := wire.CaseList{Cases: []wire.Case{}, Total: total}
	for _, c := range all {
		out.Cases = append(out.Cases, newCase(c))
	}

	return &jsonOut[wire.CaseList]{Body: out}
}

func newCase(c *moderation.Case) wire.Case {
	out := wire.Case{
		ID:         c.ID,
		Name:       c.Name.String(),
		Version:    c.Version,
		Status:     string(c.Status),
		Since:      c.Since.UTC(),
		Trouble:    c.Trouble,
		Evidence:   orEmpty(slices.Concat(c.Changes, c.Evidence)),
		Reports:    []wire.CaseReport{},
		Steps:      []wire.CaseStep{},
		Appealable: c.Appealable(),
	}

	for _, r := range c.Reports {
		out.Reports = append(out.Reports, wire.CaseReport(r))
	}

	for _, step := range c.Steps {
		out.Steps = append(out.Steps, wire.CaseStep{
			At:     step.At.UTC(),
			Action: cmp.Or(string(step.Action), "appeal"),
			Reason: step.Reason,
			By:     step.By,
		})
	}

	return out
}
