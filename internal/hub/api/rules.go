package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/rules"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Rules serves the rules of organizations and of the hub.
type Rules struct {
	Notary *notary.Service
	Rules  *rules.Service
}

// RulesRef selects rules.
type RulesRef struct {
	Namespace string `query:"namespace" maxLength:"129" doc:"A namespace of the organization. Without it, the rules of the hub." example:"acme"`
}

func managingRules(id, route, summary, description string, failures ...int) huma.Operation {
	description += " Requires the permission manage, or without a namespace an administrator."
	return secured(operation("security", id, route, summary, description, append(failures, http.StatusNotFound)...))
}

func (h *Rules) routes(api *router) {
	register(api, managingRules("getRules", "GET /api/v1/rules", "Get the rules",
		"Returns the rules, and the code that enrolls a machine."), jsonHandler(h.getRules))
	register(api, managingRules("setRules", "PUT /api/v1/rules", "Change the rules",
		"Saves a new revision, with new rules or with those of an earlier one.", http.StatusConflict), jsonHandler(h.setRules))
	register(api, managingRules("previewRules", "POST /api/v1/rules/preview", "Preview a change of the rules",
		"Returns which servers, people, and machines it would affect, and saves nothing.", http.StatusConflict), jsonHandler(h.previewRules))
	register(api, managingRules("listRulesHistory", "GET /api/v1/rules/history", "List the changes of the rules",
		"Returns revisions, approvals, revocations, and exceptions."), jsonHandler(h.listRulesHistory))
	register(api, managingRules("replaceRulesCode", "POST /api/v1/rules/code", "Replace the enrollment code",
		"The old code enrolls no more machines. Those with mcpm 0.4 or later stay enrolled.", http.StatusConflict), jsonHandler(h.replaceRulesCode))
	register(api, secured(operation("security", "getRulesDecision", "GET /api/v1/rules/decision", "Ask whether a version may run",
		"Returns the outcome for a person, with the reasons. Requires the permission approve or audit.", http.StatusNotFound, http.StatusGone)),
		jsonHandler(h.getRulesDecision))
	register(api, operation("security", "getSignedConfiguration", "POST /api/v1/enrollment", "Get the rules of an enrolled machine",
		"Returns the current revision, signed with the time of the request. With a credential, it includes the approvals for its teams.",
		http.StatusNotFound), asJSON(h.getSignedConfiguration))
}

func (h *Rules) getRules(ctx context.Context, actor core.Actor, in *RulesRef) (*wire.Rules, error) {
	d, err := h.Notary.Edit(ctx, actor, in.Namespace)
	if err != nil {
		return nil, err
	}

	return d.Shown(), nil
}

type rulesChangeIn struct {
	RulesRef
	Body wire.RulesChange
}

func (h *Rules) setRules(ctx context.Context, actor core.Actor, in *rulesChangeIn) (*wire.Rules, error) {
	return h.Notary.SetRules(ctx, actor, in.Namespace, in.Body)
}

func (h *Rules) previewRules(ctx context.Context, actor core.Actor, in *rulesChangeIn) (*wire.RulesEffect, error) {
	return h.Rules.Preview(ctx, actor, in.Namespace, in.Body)
}

type rulesHistoryIn struct {
	RulesRef
	Offset int `query:"offset" minimum:"0" maximum:"10000" default:"0" doc:"How many changes to skip."`
	Limit  int `query:"limit" minimum:"1" maximum:"50" default:"20" doc:"How many changes to return."`
}

func (h *Rules) listRulesHistory(ctx context.Context, actor core.Actor, in *rulesHistoryIn) (*wire.RulesHistory, error) {
	list, err := h.Rules.History(ctx, actor, in.Namespace, in.Offset, in.Limit+1)
	if err != nil {
		return nil, err
	}

	shown, more := core.First(list, in.Limit)

	return &wire.RulesHistory{Changes: shown, More: more > 0}, nil
}

type replaceCodeIn struct {
	RulesRef
	Disconnect bool `query:"disconnect" doc:"All machines must enroll again."`
}

func (h *Rules) replaceRulesCode(ctx context.Context, actor core.Actor, in *replaceCodeIn) (*wire.Rules, error) {
	if in.Disconnect {
		return h.Notary.ReplaceCode(ctx, actor, in.Namespace)
	}

	return h.Notary.RotateCode(ctx, actor, in.Namespace)
}

type rulesDecisionIn struct {
	RulesRef
	Server  string `query:"server" required:"true" maxLength:"510" doc:"A server on the hub, a package such as npm:NAME, or a URL." example:"@acme/postgres"`
	Version string `query:"version" maxLength:"255" doc:"Default: the latest." example:"1.2.0"`
	Person  string `query:"person" maxLength:"129" doc:"A member. Without one, only the approvals for everyone count." example:"dana"`
}

func (h *Rules) getRulesDecision(ctx context.Context, actor core.Actor, in *rulesDecisionIn) (*wire.RulesDecision, error) {
	return h.Rules.Decide(ctx, actor, in.Namespace, in.Person, in.Server, in.Version)
}

type enrollmentIn struct {
	Machine string `header:"Mcphub-Machine" maxLength:"200" example:"mcpe_8727_K4TQ" doc:"A code that the machine made up, by which the hub knows it after the enrollment code was replaced."`
	Body    wire.EnrollmentRequest
}

func (h *Rules) getSignedConfiguration(ctx context.Context, in *enrollmentIn) (*wire.SignedConfiguration, error) {
	actor, err := actorOf(ctx)
	if err != nil && core.KindOf(err) != core.Unauthenticated { // Ignore an expired login: the machine must still get its rules.
		return nil, err
	}

	envelope, err := h.Notary.IssueToMachine(ctx, actor, proof.Code(in.Body.Code), proof.Code(in.Machine))

	return &wire.SignedConfiguration{Envelope: envelope}, err
}
