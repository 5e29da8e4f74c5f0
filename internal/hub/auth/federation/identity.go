package federation

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/input"
)

const (
	verifierKept = time.Hour // verifierKept is how long a key keeps working after its issuer withdrew it.
	maxVerifiers = 500
	maxLifetime  = 24 * time.Hour // maxLifetime limits an identity token. Those of GitLab last as long as the job may.
)

// verifiers caches the keys of issuers.
type verifiers struct {
	mu    sync.Mutex
	known map[Issuer]*oidc.IDTokenVerifier
	since time.Time
}

// clientFor returns the client for the addresses of an issuer.
func (s *Service) clientFor(i Issuer) *http.Client {
	if slices.Contains(s.Issuers, i) {
		return s.OperatorHTTP
	}

	return s.UserHTTP
}

func (s *Service) verifier(ctx context.Context, i Issuer) (*oidc.IDTokenVerifier, error) {
	c := &s.verifiers

	c.mu.Lock()
	if len(c.known) >= maxVerifiers || s.Now().Sub(c.since) > verifierKept {
		c.known = map[Issuer]*oidc.IDTokenVerifier{}
		c.since = s.Now()
	}

	v := c.known[i]
	c.mu.Unlock()

	if v != nil {
		return v, nil
	}

	provider, err := oidc.NewProvider(oidc.ClientContext(ctx, s.clientFor(i)), i.URL)
	if err != nil {
		return nil, core.Errorf(core.Unavailable, "cannot read the OpenID configuration of %s", i.URL).WithHint("try again later").WithCause(err)
	}

	v = provider.Verifier(&oidc.Config{SkipClientIDCheck: true, Now: s.Now}) // verify checks the audience, which has two forms.

	c.mu.Lock()
	defer c.mu.Unlock()

	c.known[i] = v

	return v, nil
}

// identity is a verified identity token.
type identity struct {
	issuer  Issuer
	claims  map[string]any
	id      string // id is unique for the issuer.
	expires time.Time
}

// claimedIssuer returns the issuer that a token names, without verifying it.
func claimedIssuer(token string) (string, error) {
	var claims struct {
		Issuer string `json:"iss"`
	}

	if parts := strings.Split(token, "."); len(parts) == 3 {
		payload, err := base64.RawURLEncoding.DecodeString(parts[1])
		if err == nil && json.Unmarshal(payload, &claims) == nil && claims.Issuer != "" {
			return claims.Issuer, nil
		}
	}

	return "", core.Errorf(core.Unauthenticated, "the identity token is not a JWT with an issuer").WithHint("send the OIDC token of the CI job")
}

// verify checks the signature, the lifetime, and the audience of a token.
func (s *Service) verify(ctx context.Context, i Issuer, token string) (*identity, error) {
	v, err := s.verifier(ctx, i)
	if err != nil {
		return nil, err
	}

	var payload json.RawMessage

	t, err := v.Verify(ctx, token)
	if err == nil {
		err = t.Claims(&payload)
	}

	if err != nil {
		return nil, core.Errorf(core.Unauthenticated, "the identity token is invalid or expired").WithHint("get a new one from %s", i.URL).WithCause(err)
	}

	if len(t.Audience) != 1 || !s.isAudience(t.Audience[0]) { // A token for several audiences could be replayed by the others.
		return nil, core.Errorf(core.Unauthenticated, "the identity token has the audience %.200q", strings.Join(t.Audience, ", ")).
			WithHint("request one with the audience %s", s.BaseURL)
	}

	if t.Expiry.Sub(s.Now()) > maxLifetime {
		return nil, core.Errorf(core.Unauthenticated, "the identity token is valid for more than 24 hours").WithHint("lower the timeout of the job")
	}

	id := &identity{issuer: i, expires: t.Expiry}
	decoder := json.NewDecoder(bytes.NewReader(payload))
	decoder.UseNumber() // IDs can be too large for a float.

	if err := decoder.Decode(&id.claims); err != nil {
		return nil, err
	}

	id.id = cmp.Or(id.claim("jti"), string(payload))

	return id, nil
}

// isAudience accepts the URL of the hub, and its origin, which mcp-publisher requests.
func (s *Service) isAudience(audience string) bool {
	u, err := url.Parse(s.BaseURL)
	audience = strings.TrimSuffix(audience, "/")

	return err == nil && (strings.EqualFold(audience, s.BaseURL) || strings.EqualFold(audience, u.Scheme+"://"+u.Host))
}

// claim returns a claim as text, or "" if it is missing or no single value.
func (id *identity) claim(name string) string {
	switch v := id.claims[name].(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	case bool:
		return strconv.FormatBool(v)
	}

	return ""
}

// workflow returns the file that defines the job, or "" if it is not in the job's own repository.
func (id *identity) workflow() string {
	uri := id.claim("job_workflow_ref")
	prefix := id.claim("repository") + "/.github/workflows/"
	refs := []string{id.claim("ref"), id.claim("sha")}

	if id.issuer.Kind == GitLab {
		_, instance, _ := strings.Cut(strings.TrimSuffix(id.issuer.URL, "/"), "://")
		uri = id.claim("ci_config_ref_uri")
		prefix = instance + "/" + id.claim("project_path") + "//"
		refs[0] = id.claim("ref_path")
	}

	// Both file names and refs can contain "@", so only the job's own ref is cut off.
	for _, ref := range refs {
		if file, ok := strings.CutSuffix(uri, "@"+ref); ok && ref != "" && strings.HasPrefix(file, prefix) {
			return file[len(prefix):]
		}
	}

	return ""
}

// build describes the job for people.
func (id *identity) build() *core.Build {
	text := func(s string) string { return clip(s, 300) }
	claim := func(name string) string { return text(id.claim(name)) }

	b := &core.Build{Issuer: id.issuer.URL, Subject: claim("sub")}
	if id.issuer.Kind == Generic {
		return b
	}

	b.Workflow, b.Environment, b.Commit, b.Runner = text(id.workflow()), claim("environment"), claim("sha"), claim("runner_environment")

	if id.issuer.Kind == GitLab {
		b.Repository, b.RepositoryID, b.OwnerID = claim("project_path"), claim("project_id"), claim("namespace_id")
		b.Ref, b.Run, b.Actor = claim("ref_path"), claim("pipeline_id"), claim("user_login")

		return b
	}

	b.Repository, b.RepositoryID, b.OwnerID = claim("repository"), claim("repository_id"), claim("repository_owner_id")
	b.Ref, b.Run, b.Actor = claim("ref"), claim("run_id"), claim("actor")

	return b
}

// checkTrigger refuses jobs that anyone can start with a pull request, and that have the rights of the repository.
func (id *identity) checkTrigger() error {
	if id.issuer.Kind == GitHub && id.claim("event_name") == "pull_request_target" {
		return core.Errorf(core.Forbidden, "workflows that run on pull_request_target can't publish").WithHint("publish on push, release, or workflow_dispatch")
	}

	return nil
}

// clip returns untrusted text as one line of at most n bytes.
func clip(s string, n int) string {
	s = input.ReplaceUnseen(s, func(rune) string { return " " })
	s = strings.Join(strings.Fields(s), " ")

	return strings.ToValidUTF8(s[:min(len(s), n)], "") // This cuts a text, not a list.
}
