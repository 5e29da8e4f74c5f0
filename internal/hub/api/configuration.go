package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Configuration serves the routes of earlier releases for the part of the rules that enrolled machines get.
type Configuration struct {
	Notary *notary.Service
}

// ConfigurationHistory is a page of revisions.
type ConfigurationHistory struct {
	Revisions []wire.RulesRevision `json:"revisions" doc:"The newest is first."`
	More      bool                 `json:"more" doc:"Whether a higher offset returns older revisions."`
}

// replacedByRules marks an operation that stays for existing programs.
func replacedByRules(op huma.Operation) huma.Operation {
	op.Deprecated = true
	op.Description += " New programs use /api/v1/rules."

	return op
}

func (h *Configuration) routes(api *router) {
	op := func(id, route, summary, description string, failures ...int) huma.Operation {
		return replacedByRules(managingRules(id, route, summary, description, failures...))
	}

	register(api, op("getConfiguration", "GET /api/v1/configuration", "Get a managed configuration",
		"Returns the rules for enrolled machines, and the code that enrolls one."), jsonHandler(h.getConfiguration))
	register(api, op("setConfiguration", "PUT /api/v1/configuration", "Change a managed configuration",
		"Saves a new revision, with new rules or with those of an earlier one.", http.StatusConflict), jsonHandler(h.setConfiguration))
	register(api, op("listConfigurationRevisions", "GET /api/v1/configuration/revisions", "List the revisions of a managed configuration",
		"Returns its history."), jsonHandler(h.listConfigurationRevisions))
	register(api, op("replaceEnrollmentCode", "POST /api/v1/configuration/code", "Replace the code of a managed configuration",
		"Machines with the old code get no more configuration, and must enroll again.", http.StatusConflict), jsonHandler(h.replaceEnrollmentCode))
}

func (h *Configuration) getConfiguration(ctx context.Context, actor core.Actor, in *RulesRef) (*wire.Rules, error) {
	return h.Notary.Configuration(ctx, actor, in.Namespace)
}

func (h *Configuration) setConfiguration(ctx context.Context, actor core.Actor, in *rulesChangeIn) (*wire.Rules, error) {
	return h.Notary.Configure(ctx, actor, in.Namespace, in.Body)
}

func (h *Configuration) listConfigurationRevisions(ctx context.Context, actor core.Actor, in *rulesHistoryIn) (*ConfigurationHistory, error) {
	list, err := h.Notary.ConfigurationHistory(ctx, actor, in.Namespace, in.Offset, in.Limit+1)
	if err != nil {
		return nil, err
	}

	shown, more := core.First(list, in.Limit)

	return &ConfigurationHistory{Revisions: shown, More: more > 0}, nil
}

func (h *Configuration) replaceEnrollmentCode(ctx context.Context, actor core.Actor, in *RulesRef) (*wire.Rules, error) {
	return h.Notary.ReplaceConfigurationCode(ctx, actor, in.Namespace)
}
