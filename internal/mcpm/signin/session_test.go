package signin

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/remoteauth"
)

// TestSeconds: a token is valid whatever its server sends as the time.

func TestRenewalSurvivesALostAnswerAndACanceledCall(t *testing.T) {
	var requests atomic.Int32

	call, cancelCall := context.WithCancel(t.Context())
	defer cancelCall()

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		switch requests.Add(1) {
		case 1:
			panic(http.ErrAbortHandler)
		case 2:
			http.Error(w, `{"error":"temporarily_unavailable"}`, http.StatusServiceUnavailable)
		default:
			cancelCall()
			io.WriteString(w, `{"access_token":"a2","refresh_token":"r2","token_type":"Bearer"}`)
		}
	}))
	defer server.Close()

	ctx, cancel := lingering(call)
	defer cancel()

	s := &remoteauth.Session{TokenURL: server.URL, Refresh: "r1"}
	if err := s.Renew(ctx, server.Client(), time.Now()); err != nil {
		t.Fatal(err)
	}

	if s.Refresh != "r2" {
		t.Errorf("the refresh token is %q", s.Refresh)
	}
}
