package signin

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// Flow signs a user in to a remote server with a browser.
type Flow struct {
	HTTP      *http.Client // HTTP is nil for the default client.
	UserAgent string
	Port      int      // Port receives the browser's response. With 0, any port does.
	Scopes    []string // Scopes are requested besides those that the server names.

	// ClientID is that of an application that the user has registered. Without it, mcpm registers itself.
	ClientID string
	// ClientSecret returns the secret of that application. It is only called if the server requires a sign-in, and may be nil.
	ClientSecret func() (string, error)

	// Visit sends the user to the sign-in page, and must not wait for the response.
	Visit func(page *url.URL, back *Callback)
}

// answerTime is the time limit for signing in with the browser.
const answerTime = 5 * time.Minute

// SignIn signs the user in. It returns nil if the server does not require it.
func (f *Flow) SignIn(ctx context.Context, s *transport.Server, was *remoteauth.Session) (*remoteauth.Session, error) {
	ctx, stop := context.WithTimeout(ctx, answerTime)
	defer stop()

	challenge, err := remoteauth.Probe(ctx, cmp.Or(f.HTTP, http.DefaultClient), s.URL, s.Headers)
	if err != nil {
		return nil, err
	}

	if challenge == nil {
		return nil, nil
	}

	back, err := Listen(f.Port)
	if err != nil {
		return nil, err
	}
	defer back.Close()

	application := remoteauth.Application{Name: "mcpm", Callback: back.URL, ID: f.ClientID, Scopes: f.Scopes}
	if was != nil && was.URL == s.URL {
		application.Scopes = slices.Concat(f.Scopes, was.Scopes)
	}

	if f.ClientSecret != nil {
		application.Secret, err = f.ClientSecret()
		if err != nil {
			return nil, err
		}
	}

	session, err := f.authorize(ctx, challenge, application, back)
	if err != nil {
		return nil, f.userError(ctx, challenge.URL, back, err)
	}

	return session, nil
}

// authorize opens the sign-in page, and waits for the browser to return.
func (f *Flow) authorize(ctx context.Context, c *remoteauth.Challenge, a remoteauth.Application, back *Callback) (*remoteauth.Session, error) {
	client := AuthClient(f.HTTP, f.UserAgent, c.URL)

	attempt, page, err := c.Begin(ctx, client, a)
	if err != nil {
		return nil, err
	}

	back.Expect(attempt.State)
	f.Visit(page, back)

	session, err := finish(ctx, client, attempt, back)
	if attempt.MustBeBrief(err) {
		a.Brief = true
		return f.authorize(ctx, c, a, back)
	}

	return session, err
}

func finish(ctx context.Context, client *http.Client, attempt *remoteauth.Attempt, back *Callback) (*remoteauth.Session, error) {
	answer, err := back.Wait(ctx)
	if err != nil {
		return nil, err
	}

	return attempt.Finish(ctx, client, answer.Code, answer.Iss, time.Now())
}

// userError turns an error of the sign-in into one for the user.
func (f *Flow) userError(ctx context.Context, at *url.URL, back *Callback, err error) error {
	var e *core.Error
	switch {
	case errors.As(err, &e):
		return e
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return core.Errorf(core.Unavailable, "no sign-in within %s", answerTime).WithHint("run the command again")
	case ctx.Err() != nil:
		return ctx.Err()
	}

	out := core.Errorf(core.Unavailable, "signing in to %s failed: %s", at.Host, progress.Clean(err.Error())).WithCause(err)
	if f.ClientID == "" && !back.pageWasOpened() {
		return out.WithHint("if %s does not register applications automatically, register one there, and use --client-id and --port", at.Host)
	}

	return out
}
