package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// ConfigurationRef selects a managed configuration.
type ConfigurationRef struct {
	Namespace string `query:"namespace" maxLength:"129" doc:"A namespace of the organization. Without it, the configuration of the operator." example:"acme"`
}

// ConfigurationHistory is a page of the history of a managed configuration.
type ConfigurationHistory struct {
	Revisions []notary.ConfigurationRevision `json:"revisions" doc:"The newest is first."`
	More      bool                           `json:"more" doc:"Whether a higher offset returns older revisions."`
}

func (s *server) configurationRoutes(api huma.API) {
	managing := func(id, route, summary, description string, failures ...int) huma.Operation {
		description += " Requires the permission manage, or without a namespace an administrator."
		return secured(operation("security", id, route, summary, description, append(failures, http.StatusNotFound)...))
	}

	register(s, api, managing("getConfiguration", "GET /api/v1/configuration", "Get a managed configuration",
		"Returns the rules for enrolled machines, and the code that enrolls one."), notarized(s, s.getConfiguration))
	register(s, api, managing("setConfiguration", "PUT /api/v1/configuration", "Change a managed configuration",
		"Saves a new revision, with new rules or with those of an earlier one.", http.StatusConflict), notarized(s, s.setConfiguration))
	register(s, api, managing("listConfigurationRevisions", "GET /api/v1/configuration/revisions", "List the revisions of a managed configuration",
		"Returns its history."), notarized(s, s.listConfigurationRevisions))
	register(s, api, managing("replaceEnrollmentCode", "POST /api/v1/configuration/code", "Replace an enrollment code",
		"Machines with the old code get no more configuration, and must enroll again.", http.StatusConflict), notarized(s, s.replaceEnrollmentCode))
	register(s, api, operation("security", "getSignedConfiguration", "POST /api/v1/enrollment", "Get the configuration of an enrolled machine",
		"Returns the current revision, signed with the time of the request. With a credential, it includes the approvals for its teams.",
		http.StatusNotFound), notarized(s, s.getSignedConfiguration))
}

func (s *server) getConfiguration(ctx context.Context, in *ConfigurationRef) (*notary.Managed, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	return s.Notary.Configuration(ctx, actor, in.Namespace)
}

type setConfigurationIn struct {
	ConfigurationRef
	Body notary.ConfigurationChange
}

func (s *server) setConfiguration(ctx context.Context, in *setConfigurationIn) (*notary.Managed, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	return s.Notary.Configure(ctx, actor, in.Namespace, in.Body)
}

type configurationRevisionsIn struct {
	ConfigurationRef
	Offset int `query:"offset" minimum:"0" maximum:"1000" default:"0" doc:"How many revisions to skip."`
	Limit  int `query:"limit" minimum:"1" maximum:"50" default:"20" doc:"How many revisions to return."`
}

func (s *server) listConfigurationRevisions(ctx context.Context, in *configurationRevisionsIn) (*ConfigurationHistory, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	list, err := s.Notary.ConfigurationHistory(ctx, actor, in.Namespace, in.Offset, in.Limit+1)

	return &ConfigurationHistory{Revisions: list[:min(len(list), in.Limit)], More: len(list) > in.Limit}, err //nolint:gocritic // More reports the rest.
}

func (s *server) replaceEnrollmentCode(ctx context.Context, in *ConfigurationRef) (*notary.Managed, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	return s.Notary.ReplaceCode(ctx, actor, in.Namespace)
}

type enrollmentIn struct{ Body wire.EnrollmentRequest }

func (s *server) getSignedConfiguration(ctx context.Context, in *enrollmentIn) (*wire.SignedConfiguration, error) {
	actor, err := actorOf(ctx)
	if err != nil && core.KindOf(err) != core.Unauthenticated { // A machine must get its rules after the login of its user has ended.
		return nil, err
	}

	envelope, err := s.Notary.IssueConfiguration(ctx, actor, proof.Code(in.Body.Code))

	return &wire.SignedConfiguration{Envelope: envelope}, err
}
