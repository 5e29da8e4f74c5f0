package seat

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/signin"
)

// renewEarly is less than on the hub, so that the hub has a new token when it is asked.
const renewEarly = 20 * time.Second

// remoteClient returns the client for a remote server, which sends the member's token.
func (sv *server) remoteClient(remote *transport.Server) *http.Client {
	tokens := signin.Store{HTTP: sv.seat.remote, Name: sv.Name, Lender: func(address string) signin.Tokens {
		return func(ctx context.Context, refused string) (string, error) { return sv.borrow(ctx, address, refused) }
	}}

	client := *tokens.Client(remote)
	client.Transport = linkingTransport{server: sv, next: client.Transport}

	return &client
}

// borrow returns the member's access token. The hub keeps the refresh token, and does all renewals.
func (sv *server) borrow(ctx context.Context, address, refused string) (string, error) {
	if sv.setup.SignIn == "" {
		return "", nil
	}

	sv.borrowing.Lock()
	defer sv.borrowing.Unlock()

	current := sv.token.Expires.IsZero() || time.Until(sv.token.Expires) > renewEarly
	if sv.token.Access != "" && sv.token.Access != refused && current {
		return sv.token.Access, nil
	}

	err := sv.seat.hub.Ask(ctx, hosted.TokenPath, hosted.TokenRequest{Server: sv.Name, URL: address, Refused: refused}, &sv.token)
	if err != nil {
		return "", err
	}

	return sv.token.Access, nil
}

// linkingTransport tells the member where to connect if a server refuses their credential.
type linkingTransport struct {
	server *server
	next   http.RoundTripper
}

func (t linkingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.next.RoundTrip(req)

	switch {
	case err == nil && resp.StatusCode == http.StatusUnauthorized:
		_ = resp.Body.Close()
	case core.KindOf(err) != core.Unauthenticated:
		return resp, err
	}

	sv := t.server
	message := messageOf(req)

	if message.Method == "tools/call" {
		answer := &jsonrpc.Message{ID: message.ID, Result: failedCall(sv.notConnected().text)}

		return &http.Response{
			StatusCode: http.StatusOK,
			Header:     http.Header{"Content-Type": {"application/json"}},
			Body:       io.NopCloser(bytes.NewReader(answer.Line())),
			Request:    req,
		}, nil
	}

	listsNothing := message.Method == "initialize" || message.Method == "tools/list"
	if listsNothing && !sv.wantsSignIn.Swap(true) {
		go sv.seat.publish()
	}

	return nil, core.Errorf(core.Unauthenticated, "%s does not accept your credential", sv.Name).WithHint("connect it at %s", sv.page)
}

// messageOf returns the message of a request, or an empty one.
func messageOf(req *http.Request) (m jsonrpc.Message) {
	if req.GetBody == nil {
		return m
	}

	body, err := req.GetBody()
	if err != nil {
		return m
	}
	defer body.Close()

	_ = json.NewDecoder(body).Decode(&m) // A batch stays empty.

	return m
}
