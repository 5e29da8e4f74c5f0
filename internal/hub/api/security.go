package api

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/findings/imported"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
)

// Security serves the results of scans.
type Security struct {
	Security *scans.Service
	Registry *registry.Service
	Limiter  core.Limiter
}

func (h *Security) routes(api *router) {
	register(api, operation("security", "getSecurity", "GET /api/v1/servers/{id}/security", "Get the security report",
		"Returns the verdict, the score, the result of each check, and who published the version.", http.StatusGone), h.getSecurity)

	register(api, operation("security", "listVerdicts", "GET /api/v1/security/verdicts", "List all verdicts",
		"Returns the verdict of each server's latest version, so that a client need not say which servers it uses."), h.listVerdicts)

	sarif := operation("security", "getSarif", "GET /api/v1/servers/{id}/security/sarif", "Get the findings as SARIF",
		"Returns SARIF 2.1.0 with one run for each check. With `signed`, it is in a DSSE envelope that the hub's trust root verifies.", http.StatusGone)
	sarif.Responses["200"] = envelopeResponse(api, "The report.")
	sarif.Responses["200"].Content[findings.SARIFType] = externalSchema(api, "SarifLog", "A report in SARIF 2.1.0.")
	register(api, sarif, h.getSARIF)

	request := secured(operation("security", "requestScan", "POST /api/v1/security/scan", "Request a scan",
		"Puts a version into the queue, and returns its last report. Read the report until `waiting` is false. "+
			"If the last scan is less than an hour old, only those who can publish the server get a new one.", http.StatusNotFound, http.StatusGone))
	request.DefaultStatus = http.StatusAccepted
	request.MaxBodyBytes = 4 << 10
	register(api, request, h.requestScan)

	upload := secured(operation("security", "importReport", "POST /api/v1/servers/{id}/versions/{version}/security", "Import the report of another scanner",
		"Takes SARIF, CycloneDX, OpenVEX, or a report of Clair, and replaces the last report of the same tool. Only for those who can publish the server.",
		http.StatusGone, http.StatusConflict))
	upload.MaxBodyBytes = imported.MaxSize
	upload.SkipValidateBody = true
	upload.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{
		"application/json": externalSchema(api, "ScannerReport", "SARIF, CycloneDX, OpenVEX, or a vulnerability report of Clair."),
	}}
	register(api, upload, h.importReport)

}

// SecurityRef is a server in a path, and its version in the query.
type SecurityRef struct {
	ServerRef
	Version string `query:"version" doc:"Version number, or a dist-tag. Default: the latest." example:"1.4.2" maxLength:"255"`
}

func (h *Security) getSecurity(ctx context.Context, in *SecurityRef) (*jsonOut[wire.Security], error) {
	v, err := h.Registry.Version(ctx, in.ID, cmp.Or(in.Version, "latest"))
	if err != nil {
		return nil, err
	}

	return h.securityOf(ctx, v)
}

func (h *Security) securityOf(ctx context.Context, v *core.Version) (*jsonOut[wire.Security], error) {
	st, err := h.Security.Status(ctx, v)
	if err != nil {
		return nil, err
	}

	history, err := h.Security.Vulnerabilities(ctx, v.ServerID)
	if err != nil {
		return nil, err
	}

	out := wire.NewSecurity(st.Scored)
	out.Version = v.Version
	out.State = v.State
	out.Full = st.Full
	out.Waiting = st.Waiting
	out.Packages = st.Count
	out.History = append(out.History, history...)
	out.Provenance = *st.Origin

	for _, c := range st.Cleared {
		out.Cleared = append(out.Cleared, wire.ClearedFinding{Finding: c.Finding, Reason: c.Statement.Reason})
	}

	return &jsonOut[wire.Security]{Body: *out}, nil
}

func (h *Security) listVerdicts(ctx context.Context, _ *struct{}) (*jsonOut[wire.VerdictList], error) {
	list, err := h.Security.Verdicts(ctx)
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.VerdictList]{Body: *list}, nil
}

type sarifIn struct {
	SecurityRef
	Signed bool `query:"signed" doc:"Return a signed envelope."`
}

func (h *Security) getSARIF(ctx context.Context, in *sarifIn) (*rawOut, error) {
	v, err := h.Registry.Version(ctx, in.ID, cmp.Or(in.Version, "latest"))
	if err != nil {
		return nil, err
	}

	st, err := h.Security.Status(ctx, v)
	if err != nil {
		return nil, err
	}

	out := &rawOut{ContentType: findings.SARIFType, CacheControl: privateCaching, Body: st.Report.SARIF()}
	if in.Signed {
		out.ContentType = wire.EnvelopeType
		out.Body, err = h.Security.Notary.Sign(ctx, findings.SARIFType, out.Body)
	}

	return out, err
}

type scanIn struct{ Body wire.ScanRequest }

func (h *Security) requestScan(ctx context.Context, in *scanIn) (*jsonOut[wire.Security], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	if a := h.Limiter.Allow(ctx, "scan:"+actor.AccountID, scans.RequestRate); !a.OK && !actor.Admin() {
		return nil, core.Errorf(core.RateLimited, "too many requests for scans").WithHint("try again in %d seconds", max(1, seconds(a.Retry)))
	}

	v, err := h.Security.Request(ctx, actor, in.Body.Server, in.Body.Version)
	if err != nil {
		return nil, err
	}

	return h.securityOf(ctx, v)
}

type importIn struct {
	VersionRef
	Body json.RawMessage
}

func (h *Security) importReport(ctx context.Context, in *importIn) (*jsonOut[wire.Security], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	v, err := h.Security.Import(ctx, actor, in.ID, in.Version, in.Body)
	if err != nil {
		return nil, err
	}

	return h.securityOf(ctx, v)
}

// scored returns what is known about a version, for assistants.
func (h *Security) scored(ctx context.Context, v *core.Version) (findings.Scored, error) {
	if h.Security == nil {
		return new(findings.Report).Scored(findings.Origin{}), nil
	}

	st, err := h.Security.Status(ctx, v)
	if err != nil {
		return findings.Scored{}, err
	}

	return st.Scored, nil
}
