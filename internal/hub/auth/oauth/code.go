package oauth

import (
	"context"
	"crypto/rand"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

const (
	codeTTL  = 2 * time.Minute
	codeKept = time.Hour // codeKept is how long a second use of a code is noticed.
	maxState = 1024      // maxState is in bytes.
)

var (
	challengeRE = regexp.MustCompile(`^[\w-]{43}$`)
	verifierRE  = regexp.MustCompile(`^[\w.~-]{43,128}$`)

	accountApprovals = core.Rate{Limit: 60, Window: time.Hour}
)

// Request is a client's request for a user's approval.
type Request struct {
	Client Client
	Access

	RedirectURI      string // RedirectURI is set for an authorization code.
	state, challenge string

	UserCode string // UserCode is set for a device.
	Address  string // Address is the address from which the device asked.
}

// code is an authorization code.
type code struct {
	Client      string    `json:"client"`
	Access      Access    `json:"access"`
	By          *consent  `json:"by"`
	RedirectURI string    `json:"redirectUri"`
	Challenge   string    `json:"challenge"`
	Until       time.Time `json:"until"`
	redemption
}

// Request reads the parameters of the authorization endpoint. If the redirect URI is valid, it returns the request even with an
// error, so that Failure can report the error to the client.
func (s *Service) Request(ctx context.Context, q url.Values) (*Request, error) {
	if err := refuseDuplicates(q); err != nil {
		return nil, err
	}

	c, err := s.client(ctx, q.Get("client_id"))
	if err != nil {
		return nil, err
	}

	r := &Request{Client: c, RedirectURI: q.Get("redirect_uri"), state: q.Get("state"), challenge: q.Get("code_challenge")}
	if r.RedirectURI == "" && len(c.RedirectURIs) == 1 {
		r.RedirectURI = c.RedirectURIs[0]
	}

	switch {
	case !c.redirectsTo(r.RedirectURI):
		return nil, refuse(InvalidRequest, "the application did not register the redirect URI %.100q", r.RedirectURI).
			WithHint("tell the developer of the application")
	case len(r.state) > maxState:
		return nil, refuse(InvalidRequest, "state has more than %d bytes", maxState)
	case q.Get("response_type") != "code":
		return r, refuse(UnsupportedResponse, "response_type must be code")
	case !slices.Contains(c.GrantTypes, grantCode):
		return r, refuse(UnauthorizedClient, "the application did not register the grant type %s", grantCode)
	case q.Get("code_challenge_method") != "S256" || !challengeRE.MatchString(r.challenge):
		return r, refuse(InvalidRequest, "PKCE is required: send a code_challenge with the code_challenge_method S256")
	}

	r.Access, err = s.access(c, q)

	return r, err
}

// Decide records the user's answer, and returns the URL that gives it to the client.
func (s *Service) Decide(ctx context.Context, actor core.Actor, r *Request, approved bool) (string, error) {
	if err := s.checkRate(ctx, "decide "+actor.AccountID, accountApprovals, "authorizations"); err != nil {
		return "", err
	}

	if !approved {
		return s.Failure(r, AccessDenied), s.Store.WriteRecords(ctx, decisionEvent(actor, ActionDenied, r.Client, r.Access))
	}

	if err := s.MayGrant(ctx, actor, r.Access); err != nil {
		return "", err
	}

	secret := rand.Text() + rand.Text()
	row := &core.Row[code]{Key: hash(secret), Owner: actor.AccountID, ExpiresAt: s.Now().Add(codeKept), Value: code{
		Client:      r.Client.ID,
		Access:      r.Access,
		By:          consentOf(actor),
		RedirectURI: r.RedirectURI,
		Challenge:   r.challenge,
		Until:       s.Now().Add(codeTTL),
	}}

	return s.response(r, "code", secret), codeTable(s).Save(ctx, row, decisionEvent(actor, ActionAuthorized, r.Client, r.Access))
}

// Failure returns the URL that tells a client about an error.
func (s *Service) Failure(r *Request, c Code) string { return s.response(r, "error", string(c)) }

func (s *Service) response(r *Request, name, value string) string {
	q := url.Values{name: {value}, "iss": {s.BaseURL}}
	if r.state != "" {
		q.Set("state", r.state)
	}

	if strings.Contains(r.RedirectURI, "?") {
		return r.RedirectURI + "&" + q.Encode()
	}

	return r.RedirectURI + "?" + q.Encode()
}

// redeemCode exchanges a code for a session.
func (s *Service) redeemCode(ctx context.Context, c Client, form url.Values, requestID string) (*auth.Session, error) {
	row, err := s.presentedCode(ctx, c, form)
	if err != nil {
		return nil, err
	}

	if row.Value.Started != "" {
		return s.redeemCodeAgain(ctx, form.Get("code"), row.Value.redemption, requestID)
	}

	session, err := s.startSession(ctx, c, row.Value.Access, row.Value.By, requestID)
	if err != nil {
		return nil, err
	}

	row.Value.redemption = s.redemptionOf(form.Get("code"), session)

	err = s.finishRedemption(ctx, c, session, codeTable(s).Saving(row), requestID)
	if core.KindOf(err) == core.Conflict {
		return s.redeemCode(ctx, c, form, requestID)
	}

	return session, err
}

// redeemCodeAgain answers a repeated request. If it comes too late for a retry, one of the two requests is from a thief, so the
// session of the first one is ended.
func (s *Service) redeemCodeAgain(ctx context.Context, code string, first redemption, requestID string) (*auth.Session, error) {
	session, err := s.repeat(ctx, code, first)
	if core.KindOf(err) != core.NotFound {
		return session, err
	}

	if err := s.endSession(ctx, core.Actor{RequestID: requestID}, first.Started, "the authorization code was used twice"); err != nil {
		return nil, err
	}

	return nil, refuse(InvalidGrant, "the code was already used; its tokens are revoked")
}

// presentedCode returns the code of a request if the client proves that it is theirs.
func (s *Service) presentedCode(ctx context.Context, c Client, form url.Values) (*core.Row[code], error) {
	row, err := codeTable(s).Get(ctx, hash(form.Get("code")))
	if core.KindOf(err) == core.NotFound || (err == nil && row.Value.Client != c.ID) {
		return nil, refuse(InvalidGrant, "the code is invalid or expired")
	}

	if err != nil {
		return nil, err
	}

	v := row.Value
	verifier := form.Get("code_verifier")

	switch {
	case !verifierRE.MatchString(verifier) || !matchesHash(v.Challenge, verifier):
		return nil, refuse(InvalidGrant, "code_verifier does not match code_challenge")
	case form.Has("redirect_uri") && form.Get("redirect_uri") != v.RedirectURI:
		return nil, refuse(InvalidGrant, "redirect_uri differs from that of the authorization")
	case v.Started != "":
		return row, nil
	case !s.Now().Before(v.Until):
		return nil, refuse(InvalidGrant, "the code is invalid or expired")
	}

	row.Value.Access, err = s.narrowAccess(c, v.Access, form)

	return row, err
}

// narrowAccess applies the resource of a token request, which cannot add to what the user approved.
func (s *Service) narrowAccess(c Client, approved Access, form url.Values) (Access, error) {
	if form.Get("resource") == "" {
		return approved, nil
	}

	wanted, err := s.access(c, url.Values{"resource": form["resource"]})

	switch {
	case err != nil || wanted.Resource == approved.Resource:
		return approved, err
	case wanted.Endpoint() != "": // That is more than reading the hub, and not a part of it.
		return approved, refuse(InvalidTarget, "the user did not approve the resource %s", wanted.Resource)
	case approved.Resource != "":
		return approved, refuse(InvalidTarget, "the user only approved the resource %s", approved.Resource)
	}

	return wanted, nil
}
