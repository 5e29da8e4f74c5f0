package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Approved serves the lists of approved servers, and the requests for more.
type Approved struct {
	Approved *approved.Service
	Notary   *notary.Service
}

func (h *Approved) routes(api *router) {
	const (
		list    = "/api/v1/approved-servers"
		readers = " Requires the permission approve or audit, or without a namespace an administrator."
		writing = " Requires the permission approve, or without a namespace an administrator."
	)

	op := func(id, route, summary, description string, failures ...int) huma.Operation {
		return secured(operation("security", id, route, summary, description, append(failures, http.StatusNotFound)...))
	}

	register(api, op("listApprovedServers", "GET "+list, "List approved servers",
		"Returns the whole list of an organization or of the hub."+readers), jsonHandler(h.listApprovedServers))
	register(api, op("approveServer", "POST "+list, "Approve a server",
		"Adds or renews an approval, and answers the pending requests that it covers."+writing, http.StatusConflict, http.StatusGone),
		jsonHandler(h.approveServer))
	register(api, op("exportApprovedServers", "GET /api/v1/application-settings", "Export approved servers",
		"Returns the list as the managed settings of an AI application."+readers), jsonHandler(h.exportApprovedServers))
	register(api, op("listPendingRequests", "GET /api/v1/pending-requests", "List pending requests",
		"Returns the requests for servers that wait for a decision."+readers), jsonHandler(h.listPendingRequests))
	register(api, op("declineRequest", "POST /api/v1/pending-requests/{key}/decline", "Decline a request",
		"The requester gets the reason."+writing, http.StatusConflict), jsonHandler(h.declineRequest))
	register(api, op("requestServer", "POST /api/v1/server-requests", "Request a server",
		"Asks each organization and the operator for approval, if they require it for you.", http.StatusConflict, http.StatusGone),
		jsonHandler(h.requestServer))
	register(api, op("listServerRequests", "GET /api/v1/server-requests", "List your requests",
		"Returns your requests for servers, with their answers."), jsonHandler(h.listServerRequests))
	register(api, operation("security", "getPackagePolicies", "GET /api/v1/package-policies", "Get the policies for a package",
		"Returns whether you need approval for a package or an address that the hub does not have.", http.StatusNotFound), jsonHandler(h.getPackagePolicies))

	revoke := op("revokeApproval", "DELETE "+list+"/{key}", "Revoke an approval", "Those who requested it get the reason."+writing, http.StatusConflict)
	revoke.DefaultStatus = http.StatusNoContent
	register(api, revoke, func(ctx context.Context, in *revokeApprovalIn) (*struct{}, error) {
		_, err := jsonHandler(h.revokeApproval)(ctx, in)
		return nil, err
	})
}

// ApprovedRef selects a list of approved servers.
type ApprovedRef struct {
	Namespace string `query:"namespace" maxLength:"129" doc:"A namespace of the organization. Without it, the list of the operator." example:"acme"`
}

// RequestPage selects a page of requests.
type RequestPage struct {
	Offset int `query:"offset" minimum:"0" maximum:"100000" default:"0" doc:"How many requests to skip."`
	Limit  int `query:"limit" minimum:"1" maximum:"100" default:"50" doc:"How many requests to return."`
}

func (p RequestPage) of(list []wire.ServerRequest, err error) (*wire.ServerRequests, error) {
	shown, more := core.First(list, p.Limit)
	return &wire.ServerRequests{Requests: shown, More: more > 0}, err
}

func (h *Approved) listApprovedServers(ctx context.Context, actor core.Actor, in *ApprovedRef) (*wire.ApprovedServers, error) {
	return h.Approved.List(ctx, actor, in.Namespace)
}

type approveServerIn struct {
	ApprovedRef
	Body wire.ServerGrant
}

func (h *Approved) approveServer(ctx context.Context, actor core.Actor, in *approveServerIn) (*wire.ApprovedServer, error) {
	return h.Approved.Grant(ctx, actor, in.Namespace, in.Body)
}

type revokeApprovalIn struct {
	ApprovedRef
	Key    string `path:"key" maxLength:"100" doc:"The ID of the approval." example:"0193a6f2-7c1e-7b3a-9d4e-5f6a7b8c9d0e"`
	Reason string `query:"reason" maxLength:"500" doc:"Why it ends. It must not be empty." example:"Replaced."`
}

func (h *Approved) revokeApproval(ctx context.Context, actor core.Actor, in *revokeApprovalIn) (struct{}, error) {
	return struct{}{}, h.Approved.Revoke(ctx, actor, in.Namespace, in.Key, in.Reason)
}

type exportApprovedIn struct {
	ApprovedRef
	Application string   `query:"application" maxLength:"40" doc:"One of claude-code, copilot, vscode, and docker-desktop." example:"claude-code"`
	Teams       []string `query:"team,explode" maxItems:"50" doc:"Also include the approvals for these teams." example:"[\"backend\"]"`
	Programs    []string `query:"mcpm,explode" maxItems:"10" doc:"The paths of mcpm on the machines." example:"[\"/usr/local/bin/mcpm\"]"`
}

func (h *Approved) exportApprovedServers(ctx context.Context, actor core.Actor, in *exportApprovedIn) (*wire.ApplicationSettings, error) {
	return h.Approved.Settings(ctx, actor, in.Namespace, approved.Export{
		Application: in.Application,
		Teams:       in.Teams,
		Programs:    in.Programs,
	})
}

type pendingRequestsIn struct {
	ApprovedRef
	RequestPage
}

func (h *Approved) listPendingRequests(ctx context.Context, actor core.Actor, in *pendingRequestsIn) (*wire.ServerRequests, error) {
	return in.of(h.Approved.Pending(ctx, actor, in.Namespace, in.Offset, in.Limit+1))
}

// RequestRefusal declines a request for a server.
type RequestRefusal struct {
	Reason string `json:"reason" maxLength:"500" doc:"For the requester and the audit log." example:"Use @acme/db."`
}

type declineRequestIn struct {
	ApprovedRef
	Key  string `path:"key" maxLength:"100" doc:"The ID of the request." example:"0193a6f2-7c1e-7b3a-9d4e-5f6a7b8c9d0e"`
	Body RequestRefusal
}

func (h *Approved) declineRequest(ctx context.Context, actor core.Actor, in *declineRequestIn) (*wire.ServerRequest, error) {
	return h.Approved.Decline(ctx, actor, in.Namespace, in.Key, in.Body.Reason)
}

type requestServerIn struct{ Body wire.ServerWish }

func (h *Approved) requestServer(ctx context.Context, actor core.Actor, in *requestServerIn) (*wire.ServerRequests, error) {
	made, err := h.Approved.Request(ctx, actor, in.Body)
	return &wire.ServerRequests{Requests: made}, err
}

func (h *Approved) listServerRequests(ctx context.Context, actor core.Actor, in *RequestPage) (*wire.ServerRequests, error) {
	return in.of(h.Approved.Mine(ctx, actor, in.Offset, in.Limit+1))
}

type packagePoliciesIn struct {
	Package string `query:"package" required:"true" maxLength:"510" doc:"A package or a URL." example:"npm:@playwright/mcp"`
}

func (h *Approved) getPackagePolicies(ctx context.Context, actor core.Actor, in *packagePoliciesIn) (*wire.PackagePolicies, error) {
	policies, err := h.Notary.PackagePolicies(ctx, actor, in.Package)
	return &wire.PackagePolicies{Policies: policies}, err
}
