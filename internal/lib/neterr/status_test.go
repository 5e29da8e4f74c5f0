package neterr_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/neterr"
)

func TestStatus(t *testing.T) {
	for code, want := range map[int]string{
		401: "sign-in", 403: "firewall", 407: "HTTPS_PROXY", 413: "client_max_body_size",
		429: "wait", 431: "header", 502: "down", 503: "down", 504: "in time", 511: "browser", 521: "down",
	} {
		if reason, hint := neterr.Status(&http.Response{StatusCode: code}); !strings.Contains(reason+hint, want) {
			t.Errorf("%d: %q, %q", code, reason, hint)
		}
	}

	for _, code := range []int{401, 403, 404, 500} {
		if got := neterr.Describe(&http.Response{StatusCode: code, Status: "as sent"}); got != "as sent" {
			t.Errorf("%d: %q", code, got)
		}
	}
}

// TestProxy uses real errors, because net/http has no types for them.
func TestProxy(t *testing.T) {
	for code, want := range map[int]string{
		407: "requires a sign-in", 403: "does not allow", 502: "cannot reach this host", 0: "the proxy cannot be reached: connection refused",
	} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }))
		t.Cleanup(proxy.Close)

		if code == 0 {
			proxy.Close()
		}

		at, _ := url.Parse(proxy.URL)
		client := http.Client{Transport: &http.Transport{Proxy: http.ProxyURL(at)}}

		_, err := client.Get("https://hub.invalid/")
		if reason, hint := neterr.Explain(err); !strings.Contains(reason, want) || hint == "" {
			t.Errorf("%d: %q, %q for %v", code, reason, hint, err)
		}
	}
}
