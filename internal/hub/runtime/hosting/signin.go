package hosting

import (
	"context"
	"net/url"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
)

// CallbackPath is where all authorization servers send a member back.
const CallbackPath = Path + "/callback"

const (
	signInTime = 10 * time.Minute
	renewTime  = 30 * time.Second // renewTime is the lease of a renewal.
)

// pendingSignIn waits for the browser.
type pendingSignIn struct {
	Endpoint core.Name           `json:"endpoint"`
	Server   core.Name           `json:"server"`
	Attempt  *remoteauth.Attempt `json:"attempt"`
}

// signInTable has encrypted values. The key contains the account, so that no one can finish another person's sign-in.
func signInTable(s *Service) core.Table[string] {
	return core.Table[string]{Store: s.Store, Kind: "sign-in at a server"}
}

func signInKey(actor core.Actor, state string) string {
	return digest.SHA256([]byte(actor.AccountID + " " + state))
}

// SetApplication stores the OAuth client for a server whose provider does not register applications. An empty ID removes it.
func (s *Service) SetApplication(ctx context.Context, actor core.Actor, name core.Name, server string, a remoteauth.Application) error {
	e, err := s.authorized(ctx, actor, core.MayManage, name)
	if err != nil {
		return err
	}

	revision, err := s.revisionOf(ctx, e)
	if err != nil {
		return err
	}

	found, err := serverIn(revision, server)
	if err != nil {
		return err
	}

	if before := s.applicationFor(e, found); a.Secret == "" && a.ID == before.ID {
		a.Secret = before.Secret
	}

	if e.Value.Applications == nil {
		e.Value.Applications = map[string]string{}
	}

	e.Value.Applications[found.URL] = s.vault.seal(e.Key+" "+found.URL, a)

	return endpointTable(s).Save(ctx, e.Row, e.event(actor, ActionChanged, map[string]string{"server": server, "client": a.ID}))
}

func (s *Service) applicationFor(e endpoint, server hosted.Server) (a remoteauth.Application) {
	_ = s.vault.open(e.Key+" "+server.URL, e.Value.Applications[server.URL], &a) // Without one, the hub registers itself.

	a.Name = e.name.String() + " on mcphub"
	a.Callback = s.Settings.Hub + CallbackPath

	return a
}

// BeginSignIn returns the page at which a member signs in to a remote server.
func (s *Service) BeginSignIn(ctx context.Context, actor core.Actor, name core.Name, server string) (string, error) {
	p, found, err := s.ownServer(ctx, actor, name, server)
	if err != nil {
		return "", err
	}

	if found.URL == "" || p.plan.Setups[found.Name].Refusal != "" {
		return "", core.Errorf(core.Conflict, "you cannot sign in to %s", found.Name)
	}

	if !s.Limiter.Allow(ctx, "hosted sign-in "+actor.AccountID, core.Rate{Limit: 60, Window: signInTime}).OK {
		return "", core.Errorf(core.RateLimited, "too many sign-ins to servers").WithHint("try again in a minute")
	}

	return s.beginSignIn(ctx, actor, p.endpoint, found, s.applicationFor(p.endpoint, found))
}

func (s *Service) beginSignIn(ctx context.Context, actor core.Actor, e endpoint, server hosted.Server, a remoteauth.Application) (string, error) {
	attempt, page, err := s.beginAttempt(ctx, server, a)
	if err != nil {
		return "", core.Errorf(core.Conflict, "signing in to %s failed: %.300v", server.Name, err).
			WithHint("if its provider does not register applications, an owner of the endpoint can enter a client ID")
	}

	key := signInKey(actor, attempt.State)
	row := &core.Row[string]{
		Key:       key,
		Owner:     actor.AccountID,
		Value:     s.vault.seal(key, pendingSignIn{Endpoint: e.name, Server: server.Name, Attempt: attempt}),
		ExpiresAt: s.Now().Add(signInTime),
	}

	return page.String(), signInTable(s).Save(ctx, row, core.Event{})
}

func (s *Service) beginAttempt(ctx context.Context, server hosted.Server, a remoteauth.Application) (*remoteauth.Attempt, *url.URL, error) {
	challenge, err := remoteauth.Probe(ctx, s.Providers, server.URL, nil)
	if err != nil {
		return nil, nil, err
	}

	if challenge == nil {
		challenge, err = remoteauth.Unasked(server.URL)
		if err != nil {
			return nil, nil, err
		}
	}

	return challenge.Begin(ctx, s.Providers, a)
}

// FinishSignIn stores the tokens for the answer of an authorization server, and returns the URL that the browser opens next.
func (s *Service) FinishSignIn(ctx context.Context, actor core.Actor, answer url.Values) (string, error) {
	if err := s.requireOn(); err != nil {
		return "", err
	}

	row, err := signInTable(s).Take(ctx, signInKey(actor, answer.Get("state")), core.Event{})
	if core.KindOf(err) == core.NotFound {
		return "", core.Errorf(core.Invalid, "this sign-in has expired, or another account began it").WithHint("begin again on the page of the endpoint")
	}

	if err != nil {
		return "", err
	}

	var pending pendingSignIn
	if err := s.vault.open(row.Key, row.Value, &pending); err != nil {
		return "", err
	}

	p, server, err := s.ownServer(ctx, actor, pending.Endpoint, pending.Server.String())
	if err != nil {
		return "", err
	}

	session, err := s.finishAttempt(ctx, pending.Attempt, answer)
	if pending.Attempt.MustBeBrief(err) {
		application := s.applicationFor(p.endpoint, server)
		application.Brief = true

		return s.beginSignIn(ctx, actor, p.endpoint, server, application)
	}

	if err != nil {
		return "", core.Errorf(core.Invalid, "%s was not connected: %.300v", server.Name, err)
	}

	page := s.Settings.Hub + PathOf(p.endpoint.name) + "?saved"

	return page, s.changeConnection(ctx, p, server, p.eventAbout(actor, ActionConnected, server), func(c *connection) error {
		c.Session = session
		c.SignIn = core.NewID()
		c.Renewing = time.Time{}

		return nil
	})
}

func (s *Service) finishAttempt(ctx context.Context, attempt *remoteauth.Attempt, answer url.Values) (*remoteauth.Session, error) {
	if refusal := answer.Get("error"); refusal != "" {
		return nil, remoteauth.Refusal(refusal)
	}

	return attempt.Finish(ctx, s.Providers, answer.Get("code"), answer.Get("iss"), s.Now())
}

// Token returns a member's access token to their gateway. A refresh token often works only once, so one hub at a time renews it.
func (s *Service) Token(ctx context.Context, ticket string, request hosted.TokenRequest) (hosted.Token, error) {
	p, err := s.passOfTicket(ctx, ticket)
	if err != nil {
		return hosted.Token{}, err
	}

	server, err := serverIn(&p.plan.Revision, request.Server.String())
	if err != nil {
		return hosted.Token{}, err
	}

	for p.plan.Setups[server.Name].Refusal == "" {
		st, err := s.readSeat(ctx, p.seat.Key)
		if err != nil {
			return hosted.Token{}, err
		}

		c := st.connection(server)

		switch {
		case c.Session == nil || c.Session.URL != request.URL:
			return hosted.Token{}, nil
		case c.Session.HasValidToken(s.Now()) && c.Session.Access != request.Refused:
			return hosted.Token{Access: c.Session.Access, Expires: c.Session.Expires}, nil
		case !s.Now().Before(c.Renewing):
			token, err := s.renew(ctx, p, st, server)
			if !core.LostRace(err) {
				return token, err
			}
		}

		if err := core.Sleep(ctx, 100*time.Millisecond); err != nil { //nolint:forbidigo // A request waits for another request.
			return hosted.Token{}, err
		}
	}

	return hosted.Token{}, nil
}

// renew takes the lease, and gets a new token. If the provider refuses, the member must sign in again.
func (s *Service) renew(ctx context.Context, p *pass, st *seat, server hosted.Server) (hosted.Token, error) {
	leased := st.connection(server)
	leased.Renewing = s.Now().Add(renewTime)
	st.Connections[server.Name] = leased

	if err := s.saveSeat(ctx, st, core.Event{}); err != nil {
		return hosted.Token{}, err
	}

	ctx = context.WithoutCancel(ctx) // The answer must be stored even if the call was canceled.

	asking, cancel := context.WithTimeout(ctx, renewTime*2/3)
	defer cancel()

	session := leased.Session

	var failure error = core.Errorf(core.Unauthenticated, "there is no refresh token")
	if session.Refresh != "" {
		failure = session.Renew(asking, s.Providers, s.Now())
	}

	var ev core.Event

	if core.KindOf(failure) == core.Unauthenticated {
		session = nil
		ev = p.eventAbout(core.System(""), ActionDisconnected, server)
	}

	err := s.changeConnection(ctx, p, server, ev, func(c *connection) error {
		c.endRenewal(leased.SignIn, session)
		return nil
	})

	switch {
	case err != nil:
		return hosted.Token{}, err
	case session == nil:
		return hosted.Token{}, nil
	case failure != nil:
		return hosted.Token{}, core.Errorf(core.Unavailable, "your token could not be renewed: %v", failure).WithHint("try again in a moment")
	}

	return hosted.Token{Access: session.Access, Expires: session.Expires}, nil
}

// endRenewal stores the result of a renewal, unless the member has signed in again or disconnected meanwhile.
func (c *connection) endRenewal(signIn string, session *remoteauth.Session) {
	if c.SignIn != signIn {
		return
	}

	c.Renewing = time.Time{}
	c.Session = session

	if session == nil {
		c.SignIn = ""
	}
}
