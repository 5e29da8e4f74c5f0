// Package authcmd is mcpm auth. It signs the user in to remote servers by the MCP authorization specification (OAuth
// 2.1 with PKCE, RFC 9728, RFC 8414), stores the tokens with other secrets, and adds them to requests to that server
// only. The official SDK does discovery, registration, and the exchange of the code.
package authcmd

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/valuestore"
	"golang.org/x/oauth2"
)

// kept is the name of the session among a server's values. No input can have this name.
const kept = "oauth:sign-in"

const (
	early     = 30 * time.Second // renew a token this long before it expires
	maxAnswer = 1 << 20          // of a response from an authorization server
)

// session is the result of a sign-in. It is stored as JSON with the secrets.
type session struct {
	URL          string           `json:"url"` // the only server that gets the token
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

func (s *session) fresh(now time.Time) bool {
	return s.Access != "" && (s.Expires.IsZero() || now.Add(early).Before(s.Expires))
}

// keeper reads and writes the session of one server.
type keeper struct {
	*app.App
	project store.Project
	name    core.Name
}

// read returns the session; nil when there is none.
func (k keeper) read(ctx context.Context) (*session, error) {
	h, err := k.Store()
	if err != nil {
		return nil, err
	}

	values, err := h.OwnValues(k.project, k.name)
	if err != nil {
		return nil, err
	}

	v, ok := values[kept]
	if !ok {
		return nil, nil
	}

	got, err := k.Values().Reveal(ctx, k.project, k.name, map[string]store.Value{kept: v})
	if err != nil {
		return nil, err
	}

	s := new(session)
	if err := json.Unmarshal([]byte(got[kept]), s); err != nil {
		return nil, core.Errorf(core.Integrity, "the stored token of %s is damaged", k.name).WithHint("mcpm auth %s", k.name)
	}

	return s, nil
}

func (k keeper) write(ctx context.Context, s *session) (valuestore.Stored, error) {
	text, err := json.Marshal(s)
	if err != nil {
		return valuestore.Stored{}, err
	}

	return k.Values().Set(ctx, k.project, k.name, map[string]string{kept: string(text)}, []string{kept}, nil)
}

func (k keeper) remove(ctx context.Context) error {
	_, err := k.Values().Set(ctx, k.project, k.name, nil, nil, []string{kept})
	return err
}

// renew gets a new token with the refresh token (RFC 6749 section 6, RFC 8707).
func (s *session) renew(ctx context.Context, client *http.Client, now time.Time) error {
	form := url.Values{"grant_type": {"refresh_token"}, "refresh_token": {s.Refresh}, "resource": {s.Resource}}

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
		return err
	}
	defer resp.Body.Close()

	var told struct {
		Access  string  `json:"access_token"`
		Refresh string  `json:"refresh_token"`
		Type    string  `json:"token_type"`
		Seconds seconds `json:"expires_in"`
		Error   string  `json:"error"`
	}

	err = json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(&told)
	switch {
	case told.Error != "":
		return core.Errorf(core.Unauthenticated, "the token could not be renewed: %s", progress.Clean(told.Error))
	case resp.StatusCode != http.StatusOK || err != nil || told.Access == "" || !strings.EqualFold(told.Type, "bearer"):
		return core.Errorf(core.Unavailable, "the authorization server %s returned no token (status %d)", req.URL.Host, resp.StatusCode)
	}

	s.Access, s.Expires = told.Access, time.Time{}
	if told.Seconds > 0 {
		s.Expires = now.Add(time.Duration(told.Seconds) * time.Second)
	}

	if told.Refresh != "" {
		s.Refresh = told.Refresh
	}

	return nil
}

// seconds is a number of seconds. Some authorization servers send it as a string, and others send no number at all, which
// counts as unknown: the refresh token is used up, so the answer must not be lost.
type seconds int64

// UnmarshalJSON implements [json.Unmarshaler].
func (s *seconds) UnmarshalJSON(raw []byte) error {
	n, err := strconv.ParseFloat(strings.Trim(string(raw), `" `), 64)
	if err != nil || !(n > 0) {
		n = 0
	}

	*s = seconds(min(n, 1<<31))

	return nil
}
