package signin

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"
)

// TestSeconds: a token is valid whatever its server sends as the time.
func TestSeconds(t *testing.T) {
	for raw, want := range map[string]seconds{`3600`: 3600, `"3600"`: 3600, `3600.0`: 3600, `null`: 0, `"soon"`: 0, `-5`: 0, `1e300`: 1 << 31, `{}`: 0} {
		var got struct {
			Seconds seconds `json:"expires_in"`
			Access  string  `json:"access_token"`
		}
		if err := json.Unmarshal([]byte(`{"expires_in":`+raw+`,"access_token":"a"}`), &got); err != nil || got.Seconds != want || got.Access != "a" {
			t.Errorf("%s: %+v, %v", raw, got, err)
		}
	}
}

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

	s := &Session{TokenURL: server.URL, Refresh: "r1"}
	if err := s.renew(ctx, server.Client(), time.Now()); err != nil {
		t.Fatal(err)
	}

	if s.Refresh != "r2" {
		t.Errorf("the refresh token is %q", s.Refresh)
	}
}
