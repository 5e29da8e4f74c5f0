package auditlog_test

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/governance/auditlog"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

func TestLimitsOfAReceiverDoNotStopAStream(t *testing.T) {
	t.Parallel()

	all := []int{1, 2, 3, 4, 5, 6, 7, 8, 9}

	for name, c := range map[string]struct {
		refuses  func(request int, body string) bool
		status   int
		want     []int
		withheld []int64
	}{
		"small requests":  {func(_ int, body string) bool { return strings.Count(body, "\n") > 2 }, 413, all, nil},
		"few requests":    {func(n int, _ string) bool { return n == 1 }, 429, all, nil},
		"a large event":   {func(_ int, body string) bool { return len(body) > 20_000 }, 413, all, []int64{5}},
		"a firewall":      {func(_ int, body string) bool { return strings.Contains(body, "DROP TABLE") }, 403, all, []int64{5}},
		"a broken parser": {func(int, string) bool { return true }, 400, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			h := newHub(t)
			h.log(4)

			if err := h.WriteRecords(t.Context(), core.Event{Action: "team.created", Reason: strings.Repeat("DROP TABLE ", 3000)}); err != nil {
				t.Fatal(err)
			}

			h.log(4)

			var (
				r        receiver
				withheld []int64
			)

			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
				body := string(must(io.ReadAll(request.Body)))

				r.batches++
				if c.refuses(r.batches, body) {
					w.WriteHeader(c.status)
					return
				}

				for line := range strings.Lines(body) {
					r.take(line)
				}
			}))
			defer server.Close()

			s := &auditlog.Stream{To: must(auditlog.ParseReceiver(server.URL)), HTTP: server.Client()}
			s.Withheld = func(_ context.Context, e core.Event) error {
				withheld = append(withheld, e.Seq)
				return nil
			}

			runner := jobs.New(jobs.Config{Store: h.Store, Log: slog.New(slog.DiscardHandler), Now: h.clock, Worker: "test"})
			s.AddJobs(runner)

			for range 15 {
				_ = runner.Drain(t.Context(), s.Name()) // The events that arrive show the result.
			}

			if !slices.Equal(r.got, c.want) || !slices.Equal(withheld, c.withheld) {
				t.Errorf("the receiver got %v, with placeholders for %v", r.got, withheld)
			}
		})
	}
}
