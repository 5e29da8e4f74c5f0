package app_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

const callersTrace, callersSpan = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"

// exportTraces uses a private server with a key, runs jobs, and exports the spans. It returns what they must not contain.
func exportTraces(t *testing.T, endpoint string) (secrets []string) {
	c := newCompany(t, "--otlp-endpoint", endpoint, "--scan=quick")
	c.publish(registry.Publish{Manifest: manifestOf("@acme/okapi", "1.0.0", "Feeds.", "feed", ""), Visibility: core.Private})

	c.send(c.key, http.MethodGet, "/api/v1/servers/acme%2Fokapi", "", "Traceparent", "00-"+callersTrace+"-"+callersSpan+"-01")
	c.send("", http.MethodGet, "/api/v1/keys", "", "Traceparent", "00-"+strings.Repeat("e", 32)+"-"+callersSpan+"-00")
	c.send("", http.MethodGet, "/setup?token=hunter2", "")
	c.send("", "hunter2", "/okapi", "")
	c.send("", http.MethodPost, "/api/v1/auth/login", `{"user": "okapi", "password": "hunter2"}`)

	must(t, c.Jobs.Drain(t.Context(), "changes"))
	must(t, c.Jobs.RunTask(t.Context(), "traces"))

	return []string{"okapi", "hunter2", c.key, strings.Repeat("e", 32)}
}

func checkSpans(t *testing.T, got string, secrets []string, patterns ...string) {
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(got) {
			t.Errorf("no %s in:\n%.3000s", pattern, got)
		}
	}

	for _, secret := range secrets {
		if strings.Contains(got, secret) {
			t.Errorf("the spans contain %s", secret)
		}
	}
}

func TestTraces(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc")
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "X-Key=abc")

	requests := make(chan string, 100)
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- r.URL.Path + " " + r.Header.Get("X-Key") + string(body)
	}))
	t.Cleanup(collector.Close)

	secrets, got := exportTraces(t, collector.URL), ""
	for len(requests) > 0 {
		got += <-requests
	}

	checkSpans(t, got, secrets, "^/v1/traces abc", `"name":"GET /api/v1/servers/:id","parentSpanId":"`+callersSpan, `"name":"SELECT servers"`, `"name":"job changes"`, `"name":"_OTHER"`)
}

func TestCollectorGetsTracesOfTheHub(t *testing.T) {
	t.Parallel()

	program := needProgram(t, os.Getenv("MCPHUB_TEST_OTELCOL"), "otlp")
	address, settings := testenv.Address(), filepath.Join(t.TempDir(), "collector.yaml")

	must(t, os.WriteFile(settings, fmt.Appendf(nil, `
receivers: {otlp: {protocols: {http: {endpoint: %q}}}}
exporters: {debug: {verbosity: detailed}}
service:
  telemetry: {metrics: {level: none}, logs: {sampling: {enabled: false}}}
  pipelines: {traces: {receivers: [otlp], exporters: [debug]}}
`, address), 0o600))

	stop := startProgram(t, exec.Command(program, "--config", settings), "Everything is ready")
	secrets := exportTraces(t, "http://"+address)
	printed := stop()

	request := captures(`Trace ID +: `+callersTrace+`\s+Parent ID +: `+callersSpan+`\s+ID +: (\w+)\s+Name +: GET /api/v1/servers/:id\s+Kind +: Server`, printed)
	if len(request) != 1 {
		t.Fatalf("no span of the request in:\n%.3000s", printed)
	}

	checkSpans(t, printed, secrets, `service.name: Str\(mcphub\)`, `Parent ID +: `+request[0]+`\s+ID +: \w+\s+Name +: SELECT servers\s+Kind +: Client`,
		`db.system.name: Str\(sqlite\)`, `http.response.status_code: Int\(200\)`, `Name +: job changes\s+Kind +: Internal`)
}
