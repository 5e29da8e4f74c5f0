package cli_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const collectorConfig = `
receivers: {otlp: {protocols: {http: {endpoint: "%s"}}}}
exporters: {debug: {verbosity: detailed}}
service:
  telemetry: {metrics: {level: none}, logs: {sampling: {enabled: false}}}
  pipelines:
    traces: {receivers: [otlp], exporters: [debug]}
    metrics: {receivers: [otlp], exporters: [debug]}
`

// collector starts an OpenTelemetry collector. stop ends it, and returns what it printed about the data that it understood.
func (w *world) collector() (address string, stop func() string) {
	program := os.Getenv("MCPHUB_TEST_OTELCOL")
	if program == "" {
		testenv.Missing(w.t, "an OpenTelemetry collector: run make test-otlp")
	}

	address = testenv.Address()
	w.write("collector.yaml", fmt.Sprintf(collectorConfig, address))

	cmd := exec.CommandContext(w.t.Context(), program, "--config", w.path("collector.yaml"))

	stderr, _ := cmd.StderrPipe()
	if err := cmd.Start(); err != nil {
		w.t.Fatal(err)
	}

	log := bufio.NewReader(stderr)
	for said := ""; !strings.Contains(said, "Everything is ready"); {
		line, err := log.ReadString('\n')
		if said += line; err != nil {
			w.t.Fatalf("the collector ended: %s", said)
		}
	}

	printed := make(chan []byte, 1)

	go func() {
		text, _ := io.ReadAll(log)
		printed <- text
	}()

	return "http://" + address, func() string {
		_ = cmd.Process.Kill()
		defer cmd.Wait()

		return string(<-printed)
	}
}

func TestCollector(t *testing.T) {
	t.Parallel()

	const trace, client = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"

	for command, tool := range map[string]string{"run one": "write", "gateway": "one__write"} {
		t.Run(command, func(t *testing.T) {
			w := moodyWorld(t)
			address, stop := w.collector()

			w.vars["OTEL_EXPORTER_OTLP_ENDPOINT"], w.vars["OTEL_EXPORTER_OTLP_COMPRESSION"] = address, "gzip"
			w.write("one", "fail write")

			a := w.application(strings.Fields(command)...)
			call := &mcp.CallToolParams{Name: tool, Arguments: map[string]string{"to": "ada@example.com"}, Meta: mcp.Meta{"traceparent": "00-" + trace + "-" + client + "-01"}}

			if _, err := a.CallTool(t.Context(), call); err != nil {
				t.Fatal(err)
			}

			a.quit()

			printed := stop()
			childOf := func(parent, kind string) string {
				span := regexp.MustCompile(`Trace ID +: ` + trace + `\s+Parent ID +: ` + parent + `\s+ID +: (\w+)\s+Name +: tools/call write\s+Kind +: ` + kind)
				if !span.MatchString(printed) {
					t.Fatalf("no span of the kind %s below %s:\n%s", kind, parent, printed)
				}

				return span.FindStringSubmatch(printed)[1]
			}

			if got, want := w.read("one.trace"), "00-"+trace+"-"+childOf(childOf(client, "Server"), "Client")+"-01"; got != want {
				t.Errorf("the server got the context %s, want %s", got, want)
			}

			for _, want := range []string{
				"service.name: Str(mcpm)", "error.type: Str(tool_error)", "gen_ai.tool.name: Str(write)", "network.transport: Str(pipe)", "mcp.protocol.version: Str(20",
				"mcp.client.operation.duration", "mcp.server.operation.duration", "mcp.client.session.duration", "mcp.server.session.duration",
			} {
				if !strings.Contains(printed, want) || strings.Contains(printed, "ada@") {
					t.Fatalf("no %s, or an argument, in:\n%s", want, printed)
				}
			}
		})
	}
}
