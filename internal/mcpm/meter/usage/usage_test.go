package usage

import (
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/meter"
)

var noon = time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)

// record is one run of mcpm, with calls that take 1, 2, 3, and more milliseconds.
func record(t *testing.T, d Dir, at time.Time, s Source, tools ...string) {
	r := &Recorder{Dir: d, Now: func() time.Time { return at }, Failed: func(err error) { t.Error(err) }}
	defer r.Flush()

	o := r.Observer(s)
	for i, tool := range tools {
		o.End(&meter.Operation{Method: "tools/call", Target: tool, Client: "ada's laptop", Took: time.Duration(i+1) * time.Millisecond})
	}
}

func TestManyWritersLoseNothing(t *testing.T) {
	d := Dir(t.TempDir())
	if err := os.WriteFile(d.dayPath(noon), []byte(`{"rows":[{"calls":5},`), 0o600); err != nil {
		t.Fatal(err)
	}

	var writers sync.WaitGroup
	for range 16 {
		writers.Go(func() { record(t, d, noon, Source{}, strings.Fields(strings.Repeat("query ", 100))...) })
	}

	writers.Wait()

	tools, err := d.Tools(noon, 2)
	if err != nil || len(tools) != 1 || fmt.Sprint(tools[0].ByDay) != "[0 1600]" || math.Abs(tools[0].P50-50) > 2.5 || math.Abs(tools[0].P95-95) > 4.75 {
		t.Fatalf("%+v, %v", tools, err)
	}
}

func TestFilesAreBounded(t *testing.T) {
	d := Dir(t.TempDir())
	record(t, d, noon.AddDate(0, 0, -KeptDays), Source{}, "old")

	for run := range 2 {
		var names []string
		for i := range maxRows * 2 {
			names = append(names, fmt.Sprint(run, "-", i))
		}

		record(t, d, noon, Source{}, names...)
	}

	tools, _ := d.Tools(noon, KeptDays)
	if len(tools) > maxRows+1 || tools[0].Tool != OtherTools || tools[0].Calls < 3*maxRows || len(filesIn(string(d))) != 1 {
		t.Fatalf("%d tools, first %+v, files %v", len(tools), tools[0], filesIn(string(d)))
	}
}

func TestSend(t *testing.T) {
	var got []string

	status := http.StatusInternalServerError
	hub := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got = append(got, string(body))

		w.WriteHeader(status)
	}))

	defer hub.Close()

	d, yesterday := Dir(t.TempDir()), noon.AddDate(0, 0, -1)
	shared := Source{Key: Key{Server: "alias", Version: "1.0.0", Hub: hub.URL, Published: "@acme/db"}, Declares: map[string]bool{"query": true}}
	record(t, d, yesterday, Source{Key: Key{Server: "alias"}}, "before", "the", "consent")
	record(t, d, yesterday, shared, "query", "mail_ada")
	record(t, d, noon, shared, "query")

	for _, status = range []int{http.StatusInternalServerError, http.StatusNoContent, http.StatusNoContent} {
		if err := d.Send(t.Context(), noon, func(hub string) (*wire.Client, error) { return wire.NewClient(hub, wire.ClientOptions{}) }); err != nil {
			t.Fatal(err)
		}
	}

	if len(got) != 2 || got[0] != got[1] || !strings.Contains(got[0], `"name":"query"`) || strings.Contains(got[0], "_ada") || strings.Contains(got[0], "laptop") ||
		strings.Count(got[0], `"day"`) != 1 || strings.Count(got[0], `"calls":2`) != 3 {
		t.Fatalf("the hub got %s", got)
	}

	if waiting, _ := d.Reports(noon, core.DayOf(noon)); len(waiting) != 1 || len(waiting[0].Body.Days) != 1 {
		t.Fatalf("waiting: %+v", waiting)
	}
}
