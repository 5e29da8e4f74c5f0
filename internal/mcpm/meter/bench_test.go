package meter_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/mcpm/meter"
	"github.com/mcphub/mcphub/internal/mcpm/meter/otlp"
	"github.com/mcphub/mcphub/internal/mcpm/meter/usage"
)

type discard struct{ io.Writer }

func (discard) Close() error { return nil }

// BenchmarkCall measures the time that measuring adds to a call. The results are JSON in a text, whose escapes are the slowest case.
func BenchmarkCall(b *testing.B) {
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }))
	defer collector.Close()

	failed := func(err error) { b.Error(err) }
	config, _ := otlp.Read(func(string) string { return "" }, collector.URL, "1.0.0")

	exporter := config.Start(failed)
	defer exporter.Close()

	recorder := &usage.Recorder{Dir: usage.Dir(b.TempDir()), Now: time.Now, Failed: failed}
	defer recorder.Flush()

	for _, kilobytes := range []int{1, 8} {
		b.Run(fmt.Sprint("local/", kilobytes, "KB"), func(b *testing.B) { calls(b, kilobytes, meter.New(nil, recorder.Observer(usage.Source{}))) })
		b.Run(fmt.Sprint("otlp/", kilobytes, "KB"), func(b *testing.B) {
			calls(b, kilobytes, meter.New(nil, recorder.Observer(usage.Source{}), exporter.Observer(otlp.Peer{})),
				meter.New(nil, exporter.Observer(otlp.Peer{Inbound: true})))
		})
	}
}

func calls(b *testing.B, kilobytes int, sessions ...*meter.Session) {
	request := []byte(`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"query","arguments":{"sql":"select name from products"}}}` + "\n")
	rows := strings.Repeat(`{\"name\":\"a product\",\"price\":1250},`, 25*kilobytes)
	response := `{"result":{"content":[{"type":"text","text":"` + rows + `"}],"isError":false},"jsonrpc":"2.0","id":1}` + "\n"

	server, buffer := strings.NewReader(""), make([]byte, 64<<10)
	in, out := io.WriteCloser(discard{io.Discard}), io.NopCloser(server)

	for _, s := range sessions {
		in, out = s.Requests(in), s.Responses(out)
	}

	var took []time.Duration

	for b.Loop() {
		server.Reset(response)

		begun := time.Now()
		_, _ = in.Write(request)
		_, _ = out.Read(buffer)

		took = append(took, time.Since(begun))
	}

	slices.Sort(took)
	b.ReportMetric(float64(took[len(took)/2])/1000, "p50-µs")
	b.ReportMetric(float64(took[len(took)*95/100])/1000, "p95-µs")
}
