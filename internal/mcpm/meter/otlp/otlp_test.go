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

func TestVariables(t *testing.T) {
	for variable, want := range map[string]string{
		"":                                    "[http://set/v1/traces http://set/v1/metrics]",
		prefix + "ENDPOINT=https://u:p@a/b/":  "[https://a/b/v1/traces https://a/b/v1/metrics]",
		prefix + "TRACES_ENDPOINT=http://t/x": "[http://t/x http://set/v1/metrics]",
		"OTEL_METRICS_EXPORTER=none":          "[http://set/v1/traces]",
		"OTEL_SDK_DISABLED=TRUE":              "<nil>",
		prefix + "PROTOCOL=grpc":              "mcpm cannot export with gRPC",
		prefix + "ENDPOINT=localhost:4318":    "the address of the collector must start with http:// or https://",
	} {
		c, err := read("http://set", variable)

		got := fmt.Sprint(err)
		if c != nil {
			got = fmt.Sprint(c.Addresses())
		}

		if got != want {
			t.Errorf("%s: got %s, want %s", variable, got, want)
		}
	}
}

func TestSampling(t *testing.T) {
	unsampled := traceparent(strings.TrimSuffix(parent, "1") + "0")

	for sampler, want := range map[string]string{
		"": "true true false", "always_on": "true true true", "parentbased_always_off": "false true false", "traceidratio": "false false false",
	} {
		c, _ := read("http://set", "OTEL_TRACES_SAMPLER="+sampler, "OTEL_TRACES_SAMPLER_ARG=0")
		if got := fmt.Sprint(c.child("").sampled(), c.child(parent).sampled(), c.child(unsampled).sampled()); got != want {
			t.Errorf("%s: got %s, want %s", sampler, got, want)
		}
	}
}

func FuzzTraceparent(f *testing.F) {
	f.Add(parent)
	f.Add("01" + parent[2:] + "-more")
	f.Add(`00-"` + parent[4:])

	f.Fuzz(func(t *testing.T, text string) {
		if child := new(Config).child(parseTraceparent(text)); parseTraceparent(string(child)) != child {
			t.Fatalf("%q has the invalid child %q", text, child)
		}
	})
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
