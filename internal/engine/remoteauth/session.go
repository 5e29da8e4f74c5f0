// Package remoteauth signs a user in to a remote MCP server with OAuth, and renews the token. A sign-in has two steps with a storable
// state between them, because on a hub another process may get the browser's answer.
package remoteauth

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/retry"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"golang.org/x/oauth2"
)

const (
	renewEarly  = 30 * time.Second // A token is renewed this long before it expires.
	MaxResponse = 1 << 20
)

// Session is the result of a sign-in. It is stored as JSON with the secrets.
type Session struct {
	URL          string           `json:"url"` // URL is the only server that gets the token.
	Resource     string           `json:"resource"`
	ClientID     string           `json:"clientId"`
	ClientSecret string           `json:"clientSecret,omitempty"`
	Style        oauth2.AuthStyle `json:"style,omitempty"`
	TokenURL     string           `json:"tokenUrl"`
	Scopes       []string         `json:"scopes,omitempty"`
	Access       string           `json:"access"`
	Refresh      string           `json:"refresh,omitempty"`
	Expires      time.Time        `json:"expires,omitzero"`
}

// HasValidToken reports whether the token needs no renewal yet.
func (s *Session) HasValidToken(now time.Time) bool {
	return s.Access != "" && (s.Expires.IsZero() || now.Add(renewEarly).Before(s.Expires))
}

// renewals repeats a request at once, because many servers accept a used refresh token for a few seconds. If the first request
// arrived at one that does not, its answer is lost anyway.
var renewals = retry.Policy{Attempts: 3, FirstPause: 200 * time.Millisecond, MaxPause: 2 * time.Second}

// Renew gets a new token with the refresh token (RFC 6749 section 6, RFC 8707).
func (s *Session) Renew(ctx context.Context, client *http.Client, now time.Time) error {
	form := url.Values{"grant_type": {"refresh_token"}, "refresh_token": {s.Refresh}}

	return renewals.Do(ctx, func() error { return s.requestTokens(ctx, client, form, now) })
}

func (s *Session) requestTokens(ctx context.Context, client *http.Client, form url.Values, now time.Time) error {
	form = maps.Clone(form)
	form.Set("resource", s.Resource)

	inHeader := s.ClientSecret != "" && s.Style == oauth2.AuthStyleInHeader
	if !inHeader {
		form.Set("client_id", s.ClientID)

		if s.ClientSecret != "" {
			form.Set("client_secret", s.ClientSecret)
		}
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.TokenURL, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}

	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Accept", "application/json")

	if inHeader {
		req.SetBasicAuth(url.QueryEscape(s.ClientID), url.QueryEscape(s.ClientSecret))
	}

	resp, err := client.Do(req)
	if err != nil {
		return &retry.Temporary{Err: err}
	}
	defer resp.Body.Close()

	var told struct {
		Access  string  `json:"access_token"`
		Refresh string  `json:"refresh_token"`
		Type    string  `json:"token_type"`
		Seconds seconds `json:"expires_in"`
		Error   string  `json:"error"`
	}

	err = json.NewDecoder(io.LimitReader(resp.Body, MaxResponse)).Decode(&told)
	noToken := core.Errorf(core.Unavailable, "the authorization server %s returned no token (status %d)", req.URL.Host, resp.StatusCode)

	switch {
	case resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode >= http.StatusInternalServerError:
		return retry.Busy(resp, noToken)
	case told.Error != "":
		return core.Errorf(core.Unauthenticated, "the authorization server %s refused to give a token: %s", req.URL.Host, progress.Clean(told.Error)).
			WithCause(Refusal(told.Error))
	case resp.StatusCode != http.StatusOK:
		return noToken
	case err != nil:
		return &retry.Temporary{Err: noToken}
	case told.Access == "":
		return noToken
	case told.Type != "" && !strings.EqualFold(told.Type, "bearer"):
		return core.Errorf(core.Unavailable, "unsupported token type %.40q", told.Type)
	}

	s.Access = told.Access
	s.Expires = time.Time{}
	if told.Seconds > 0 {
		s.Expires = now.Add(time.Duration(told.Seconds) * time.Second)
	}

	if told.Refresh != "" {
		s.Refresh = told.Refresh
	}

	return nil
}

// seconds is the lifetime of a token. Some authorization servers send it as a string or send an invalid value. An invalid value
// counts as unknown instead of failing, because the refresh token is already used up and the new token must not be lost.
type seconds int64

// UnmarshalJSON implements [json.Unmarshaler].
func (s *seconds) UnmarshalJSON(raw []byte) error {
	n, err := strconv.ParseFloat(strings.Trim(string(raw), `" `), 64)
	if err != nil {
		n = 0
	}

	*s = 0
	if n > 0 { // This also leaves out NaN.
		*s = seconds(min(n, 1<<31))
	}

	return nil
}
