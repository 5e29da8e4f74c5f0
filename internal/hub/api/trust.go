package api

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Trust serves the hub's keys, its transparency log, proofs, and policies.
type Trust struct {
	Notary   *notary.Service
	Registry *registry.Service
}

func (h *Trust) routes(api *router) {
	h.logRoutes(api)

	op := func(id, route, summary, description string, failures ...int) huma.Operation {
		return operation("security", id, route, summary, description, append(failures, http.StatusNotFound)...)
	}

	const version = "GET /api/v1/servers/{id}/versions/{version}"

	register(api, op("getTrustRoots", "GET /api/v1/trust", "Get the keys of the hub",
		"Returns all versions of the trust root, with which clients verify checkpoints, statements, and advisories."), asJSON(h.getTrustRoots))
	register(api, op("getProof", version+"/proof", "Get the log proof of a version",
		"Returns the proof that a version is in the transparency log, and that the log only grew since the given sizes.", http.StatusGone), asJSON(h.getProof))
	register(api, op("getSignature", version+"/signature", "Get the signature of a version",
		"Returns the Sigstore bundle in which the hub certifies who published a version.", http.StatusGone), asJSON(h.getSignature))

	register(api, replacedByRules(secured(op("getHubPolicy", "GET /api/v1/policy", "Get the policy of the hub",
		"Returns the rules for all uploads and installs. Requires an administrator."))), asJSON(h.getHubPolicy))
	register(api, replacedByRules(secured(op("setHubPolicy", "PUT /api/v1/policy", "Replace the policy of the hub",
		"Sets the rules for all uploads and installs. Requires an administrator.", http.StatusConflict))), asJSON(h.setHubPolicy))
	register(api, replacedByRules(secured(op("getPolicy", "GET /api/v1/namespaces/{namespace}/policy", "Get the policy of a namespace",
		"Returns the rules for its uploads, and for what its members install. Requires the permission manage."))), asJSON(h.getPolicy))
	register(api, replacedByRules(secured(op("setPolicy", "PUT /api/v1/namespaces/{namespace}/policy", "Replace the policy of a namespace",
		"Sets the rules for its uploads, and for what its members install. Requires the permission manage.", http.StatusConflict))), asJSON(h.setPolicy))
}

// logRoutes serves the files of the public transparency log, see c2sp.org/tlog-tiles.
func (h *Trust) logRoutes(api *router) {
	file := func(contentType, caching string, read func(*gin.Context) ([]byte, error)) gin.HandlerFunc {
		return func(c *gin.Context) {
			data, err := read(c)
			if err != nil {
				api.sendFailure(c, err)
				return
			}

			c.Header("Content-Type", contentType)
			c.Header("Cache-Control", caching)
			answer(c.Writer, c.Request, newRepresentation(c.Request, data))
		}
	}

	api.plain.GET("/log/checkpoint", file("text/plain; charset=utf-8", "no-cache", func(c *gin.Context) ([]byte, error) {
		checkpoint, err := h.Notary.Checkpoint(c.Request.Context())
		if err != nil {
			return nil, err
		}

		return []byte(checkpoint.String()), nil
	}))
	api.plain.GET("/log/tile/*path", file("application/octet-stream", "public, max-age=604800, immutable", func(c *gin.Context) ([]byte, error) {
		return h.Notary.Tile(c.Request.Context(), strings.TrimPrefix(c.Param("path"), "/"))
	}))
}

func (h *Trust) getTrustRoots(ctx context.Context, _ *struct{}) (*wire.TrustRoots, error) {
	root, all, err := h.Notary.Roots(ctx)
	if err != nil {
		return nil, err
	}

	restores, err := h.Notary.SignedRestores(ctx)
	if err != nil {
		return nil, err
	}

	key := root.Current()

	return &wire.TrustRoots{
		Origin:    root.Origin,
		Roots:     all,
		PublicKey: key.PEM(),
		LogKey:    proof.LogKey(root.Origin, key.Public).String(),
		Restores:  restores,
	}, nil
}

// ProofParams has the checkpoint and the trust root that a client already knows.
type ProofParams struct {
	Root      int     `query:"root" minimum:"0" maximum:"1000" default:"0" doc:"The version of the trust root that you have. The proof has the later ones."`
	Since     []int64 `query:"since" maxItems:"4" example:"[1000]" doc:"Earlier sizes of the log, for which the proof shows that it only grew."`
	Witnessed bool    `query:"witnessed" doc:"Wait up to 3 seconds for the cosignatures of the hub's witnesses."`
}

type proofIn struct {
	VersionRef
	ProofParams
}

func (h *Trust) getProof(ctx context.Context, in *proofIn) (*wire.Proof, error) {
	v, err := h.Registry.Version(ctx, in.ID, in.Version)
	if err != nil {
		return nil, err
	}

	proof, _, err := h.prove(ctx, v, in.ProofParams)

	return proof, err
}

// prove returns the proof of a version, and the policies that apply to the caller.
func (h *Trust) prove(ctx context.Context, v *core.Version, q ProofParams) (*wire.Proof, []wire.HubPolicy, error) {
	policies, err := h.policiesFor(ctx, v.Name, v)
	if err != nil {
		return nil, nil, err
	}

	// The client has not seen the policies yet, so wait for witnesses if a policy requires them.
	q.Witnessed = q.Witnessed || slices.ContainsFunc(policies, func(p wire.HubPolicy) bool { return bytes.Contains(p.Rules, []byte(`"witnesses":`)) })

	proof, err := h.Notary.Prove(ctx, v, wire.ProofQuery(q))

	return proof, policies, err
}

// policiesFor returns the policies that apply when the caller installs a server.
func (h *Trust) policiesFor(ctx context.Context, name core.Name, v *core.Version) ([]wire.HubPolicy, error) {
	if h.Notary == nil {
		return nil, nil
	}

	actor, err := actorOf(ctx)
	if err != nil && core.KindOf(err) != core.Unauthenticated { // Public servers can be installed with an expired key.
		return nil, err
	}

	return h.Notary.PoliciesFor(ctx, actor, name, v)
}

// addProvenance completes a version with where it comes from, and with its proof unless q is nil.
func (h *Trust) addProvenance(ctx context.Context, d *wire.VersionDetail, v *core.Version, q *ProofParams) (err error) {
	if h.Notary == nil {
		return nil
	}

	if q != nil {
		if d.Proof, d.Policies, err = h.prove(ctx, v, *q); err != nil {
			return err
		}
	}

	d.Provenance, err = h.Notary.Evidence(ctx, v)

	return err
}

// SigstoreBundle is a signed statement in the format of Sigstore.
type SigstoreBundle struct {
	MediaType string          `json:"mediaType" doc:"Version of the format." example:"application/vnd.dev.sigstore.bundle.v0.3+json"`
	Material  json.RawMessage `json:"verificationMaterial" doc:"Names the key of the hub that signed."`
	Envelope  json.RawMessage `json:"dsseEnvelope" doc:"The in-toto statement and its signature."`
}

func (h *Trust) getSignature(ctx context.Context, in *VersionRef) (*SigstoreBundle, error) {
	v, err := h.Registry.Version(ctx, in.ID, in.Version)
	if err != nil {
		return nil, err
	}

	text, err := h.Notary.Signature(ctx, v)
	if err != nil {
		return nil, err
	}

	bundle := &SigstoreBundle{}

	return bundle, json.Unmarshal(text, bundle)
}

func (h *Trust) getHubPolicy(ctx context.Context, _ *struct{}) (*wire.HubPolicy, error) {
	return h.getPolicy(ctx, &PublishingRef{})
}

func (h *Trust) getPolicy(ctx context.Context, in *PublishingRef) (*wire.HubPolicy, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	return h.Notary.Policy(ctx, actor, in.Namespace)
}

type setHubPolicyIn struct{ Body wire.PolicyChange }

func (h *Trust) setHubPolicy(ctx context.Context, in *setHubPolicyIn) (*wire.HubPolicy, error) {
	return h.setPolicy(ctx, &setPolicyIn{Body: in.Body})
}

type setPolicyIn struct {
	PublishingRef
	Body wire.PolicyChange
}

func (h *Trust) setPolicy(ctx context.Context, in *setPolicyIn) (*wire.HubPolicy, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	return h.Notary.SetPolicy(ctx, actor, in.Namespace, in.Body.Rules)
}
