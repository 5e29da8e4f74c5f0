package otlp

import (
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/mcpm/meter"
)

const prefix = "OTEL_EXPORTER_OTLP_"

const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

func read(endpoint string, variables ...string) (*Config, error) {
	return Read(func(name string) string {
		for _, v := range variables {
			if value, found := strings.CutPrefix(v, name+"="); found {
				return value
			}
		}

		return ""
	}, endpoint, "1.0.0")
}

func TestExport(t *testing.T) {
	bodies := make(chan string, 2)
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		unpacked, _ := gzip.NewReader(r.Body)

		body, _ := io.ReadAll(unpacked)
		bodies <- r.URL.Path + " " + r.Header.Get("Authorization") + string(body)
	}))

	defer collector.Close()

	c, _ := read(collector.URL, prefix+"COMPRESSION=gzip", prefix+"HEADERS=Authorization=Bearer%20a+b=")
	e := c.Start(func(err error) { t.Error(err) })

	o, op := e.Observer(Peer{HTTP: true, URL: "https://mcp.example/x?key=secret"}), &meter.Operation{Method: "tools/call", Target: "q", Parent: parent, Error: "-32602"}
	o.Begin(op)
	o.End(op)
	e.Close()

	got := <-bodies + <-bodies
	for _, want := range []string{
		"/v1/traces Bearer a+b=", `"name":"tools/call q"`, `"parentSpanId":"00f067aa0ba902b7"`, `"intValue":"443"`, "rpc.response.status_code",
		"/v1/metrics", "mcp.client.operation.duration",
	} {
		if !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("no %s, or a secret, in %s", want, got)
		}
	}
}

func TestLostCollectorWarnsOnce(t *testing.T) {
	collector := httptest.NewServer(nil)
	collector.Close()

	warnings := 0
	c, _ := read(collector.URL)
	e := c.Start(func(error) { warnings++ })
	o := e.Observer(Peer{})

	for i := range 3 * maxQueue {
		op := &meter.Operation{Method: "tools/call", Target: fmt.Sprint(i)}
		o.Begin(op)
		o.End(op)
	}

	e.Close()

	if warnings != 1 || len(e.histograms) > maxSeries+1 {
		t.Fatalf("%d warnings, %d series", warnings, len(e.histograms))
	}
}
