package wire

import (
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/lib/redact"
)

// tracingTransport reports each HTTP request, including retries and redirects.
type tracingTransport struct {
	next http.RoundTripper
	tell func(method, url, answer string, took time.Duration)
}

func (t tracingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	began := time.Now()
	resp, err := t.next.RoundTrip(req)

	answer := ""
	if err != nil {
		answer = err.Error()
	} else {
		answer = resp.Status //nolint:forbidigo // It is only traced.
	}

	t.tell(req.Method, redact.URL(req.URL), answer, time.Since(began))

	return resp, err
}
