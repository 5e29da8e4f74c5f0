package cluster_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/mcphub/mcphub/internal/hub/backend/cluster"
)

func TestFailedSaysWhy(t *testing.T) {
	untrusted := httptest.NewTLSServer(nil)
	defer untrusted.Close()

	denying := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	defer denying.Close()

	closed := httptest.NewServer(nil)
	closed.Close()

	for want, s := range map[string]*httptest.Server{
		"the certificate is signed by an unknown authority": untrusted, "access denied": denying, "connection refused": closed,
	} {
		c := cluster.New(cluster.Target{Hosts: []string{s.Listener.Addr().String()}, TLS: s.TLS != nil}, nil)
		if err := cluster.Failed("cannot search", "--search", c.Read(t.Context(), http.MethodGet, "/", nil, nil)); err.Error() != "cannot search: "+want {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
