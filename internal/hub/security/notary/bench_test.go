package notary_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/verify"
)

// BenchmarkVerification measures what verification adds to an install, in the hub and in mcpm together. The log has 2,000
// entries and grows before each install, and mcpm reads its files each time, like a new process.
func BenchmarkVerification(b *testing.B) {
	f := newFixture(b)
	v := f.publish("db", "1.0.0")
	grow := func(n int) {
		for range n {
			f.ok(f.store.WriteRecords(f.ctx, core.Event{Action: notary.ActionRotated}))
		}

		f.ok(f.CatchUp(f.ctx))
	}

	grow(2_000)

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		d := wire.NewVersionDetail(v)

		if query := r.URL.Query(); query.Has("proof") {
			root, _ := strconv.Atoi(query.Get("root"))
			since, _ := strconv.ParseInt(query.Get("since"), 10, 64)
			d.Policies = must(f.PoliciesFor(f.ctx, core.Actor{}, v.Name, nil))
			d.Proof, d.Provenance = must(f.Prove(f.ctx, v, wire.ProofQuery{Root: root, Since: []int64{since}})), must(f.Evidence(f.ctx, v))
		}

		_ = json.NewEncoder(w).Encode(d)
	}))
	defer server.Close()

	client, home := must(wire.NewClient(server.URL, wire.ClientOptions{})), store.Home{Dir: b.TempDir()}
	machine := store.Machine{Home: func() (store.Home, error) { return home, nil }, Settings: func() (*store.Settings, error) { return &store.Settings{}, nil }}

	var added []time.Duration

	for b.Loop() {
		grow(1)

		begun := time.Now()

		must(client.Version(f.ctx, string(v.Name), v.Version, ""))

		plain, keeper := time.Since(begun), &verify.TrustStore{Machine: machine, Now: f.Now, Report: progress.Silent}

		_, result, err := keeper.Version(f.ctx, client, verify.Request{Name: v.Name, Version: v.Version})
		if err != nil || result.Logged == nil {
			b.Fatal("not verified: ", err)
		}

		f.ok(keeper.Admit(v.Name, v.Version, result))

		added = append(added, time.Since(begun)-2*plain)
	}

	slices.Sort(added)

	for _, percent := range []int{50, 95} {
		b.ReportMetric(added[len(added)*percent/100].Seconds()*1000, fmt.Sprintf("p%d-added-ms", percent))
	}

	b.ReportMetric(0, "ns/op")
}
