package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/auth/federation"
)

// PublishingConfig configures publishing from CI.
type PublishingConfig struct {
	Trusted *federation.Service // Trusted is nil without trusted publishers, verified namespaces, and reports of leaks.
}

// rightsOperation declares an operation about who may publish.
func rightsOperation(id, route, summary, description string, failures ...int) huma.Operation {
	op := operation("publish", id, route, summary, description, failures...)
	op.MaxBodyBytes = 16 << 10

	return op
}

func (s *server) publisherRoutes(api huma.API) {
	op := rightsOperation

	register(s, api, op("getPublishing", "GET /api/v1/publishing", "Get the publishing features of this hub",
		"Call this before you stage or publish privately: older hubs return 404, and ignore those parameters."),
		constant(wire.Publishing{Staging: true, Visibilities: core.Visibilities, Audience: s.BaseURL}))

	if s.Trusted == nil {
		return
	}

	register(s, api, op("createJobToken", "POST /api/v1/auth/trusted-publishing", "Get a token for a CI job",
		"Exchanges the OIDC token of a trusted publisher for a token that can publish one server for 15 minutes.",
		http.StatusUnauthorized, http.StatusForbidden), s.exchangeIdentity)
	register(s, api, secured(op("listPublishers", "GET /api/v1/publishers", "List trusted publishers",
		"Returns the trusted publishers of the servers that you manage.")), s.listPublishers)

	add := secured(op("addPublisher", "POST /api/v1/publishers", "Add a trusted publisher",
		"Lets a CI workflow publish a server without a stored key. Requires the permission manage.", http.StatusConflict))
	add.DefaultStatus = http.StatusCreated
	register(s, api, add, s.addPublisher)

	register(s, api, secured(op("removePublisher", "DELETE /api/v1/publishers/{id}", "Remove a trusted publisher",
		"Its tokens stop working immediately.", http.StatusConflict)), s.removePublisher)

	leaks := op("reportLeakedKeys", "POST /api/v1/auth/leaked-keys", "Report leaked API keys",
		"For secret scanners. The body is a signed JSON list in the format of GitHub's partner program. The hub revokes the keys and notifies their owners.",
		http.StatusUnauthorized, http.StatusForbidden, http.StatusRequestEntityTooLarge)
	leaks.MaxBodyBytes = 4 << 20
	register(s, api, leaks, s.reportLeaks)

	s.publishingRuleRoutes(api)
	s.verificationRoutes(api)
}

type exchangeIdentityIn struct{ Body wire.IdentityExchange }

func (s *server) exchangeIdentity(ctx context.Context, in *exchangeIdentityIn) (*jsonOut[wire.JobToken], error) {
	t, err := s.Trusted.Exchange(ctx, in.Body.Server, in.Body.IDToken, contextRequestID(ctx))
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.JobToken]{Body: wire.JobToken{Token: t.Secret, ExpiresAt: t.Expires.UTC(), StageOnly: t.StageOnly}}, nil
}

type listPublishersIn struct {
	Namespace string `query:"namespace" maxLength:"129" doc:"Only this namespace. Default: all in which you have a role." example:"acme"`
}

func (s *server) listPublishers(ctx context.Context, in *listPublishersIn) (*jsonOut[wire.TrustedPublisherList], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	all, err := s.Trusted.Publishers(ctx, actor, in.Namespace)
	if err != nil {
		return nil, err
	}

	list := make([]wire.TrustedPublisher, len(all))
	for i, p := range all {
		list[i] = trustedPublisher(p)
	}

	return &jsonOut[wire.TrustedPublisherList]{Body: wire.TrustedPublisherList{Publishers: list}}, nil
}

func trustedPublisher(p *federation.Publisher) wire.TrustedPublisher {
	return wire.TrustedPublisher{ID: p.ID, AddedBy: p.AddedBy, AddedAt: p.AddedAt.UTC(), NewTrustedPublisher: wire.NewTrustedPublisher{
		Server: p.Server.String(), Issuer: p.Issuer.URL, Repository: p.Repository, RepositoryID: p.RepositoryID, OwnerID: p.OwnerID,
		Workflow: p.Workflow, Environment: p.Environment, Claims: p.Claims, StageOnly: p.StageOnly}}
}

type addPublisherIn struct{ Body wire.NewTrustedPublisher }

func (s *server) addPublisher(ctx context.Context, in *addPublisherIn) (*jsonOut[wire.TrustedPublisher], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	b := in.Body

	p, err := s.Trusted.AddPublisher(ctx, actor, federation.Publisher{Server: core.Name(b.Server),
		Issuer: federation.Issuer{URL: b.Issuer}, Repository: b.Repository,
		RepositoryID: b.RepositoryID, OwnerID: b.OwnerID, Workflow: b.Workflow, Environment: b.Environment, Claims: b.Claims, StageOnly: b.StageOnly})
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.TrustedPublisher]{Body: trustedPublisher(p)}, nil
}

type publisherRef struct {
	ID string `path:"id" format:"uuid" doc:"ID of the trusted publisher."`
}

func (s *server) removePublisher(ctx context.Context, in *publisherRef) (*struct{}, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	return nil, s.Trusted.RemovePublisher(ctx, actor, in.ID)
}

type reportLeaksIn struct {
	KeyID     string `header:"Github-Public-Key-Identifier" maxLength:"200" doc:"ID of the key that signed the body." example:"bcb53661c06b4728"`
	Signature string `header:"Github-Public-Key-Signature" maxLength:"500" doc:"ECDSA signature of the body with SHA-256, in base64." example:"MEQCIA=="`
	RawBody   []byte
}

func (s *server) reportLeaks(ctx context.Context, in *reportLeaksIn) (*struct{}, error) {
	return nil, s.Trusted.ReportLeaks(ctx, in.KeyID, in.Signature, in.RawBody, contextRequestID(ctx))
}
