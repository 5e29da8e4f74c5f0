package e2e

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
)

// startProxy starts a proxy that reads each request completely before it passes it on. net/http closes the body of a
// request when the response begins. If the proxy has not seen the end of the body by then, it cuts the response off.
func startProxy(p *httputil.ReverseProxy) *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}

		whole := *r
		whole.Body = io.NopCloser(bytes.NewReader(body))

		p.ServeHTTP(w, &whole)
	}))
}
