package app_test

import (
	"cmp"
	"os"
	"testing"
	"time"
)

// BenchmarkAuthentication reports what a credential adds to a read that is never cached, with SQLite or the empty database in
// MCPHUB_DATABASE.
func BenchmarkAuthentication(b *testing.B) {
	c := newCompany(b, "--log-level=error", "--database="+cmp.Or(os.Getenv("MCPHUB_DATABASE"), "sqlite:"+b.TempDir()+"/hub.db"))
	credentials := map[string]string{"none": "", "session": c.credential("maintainer"), "key": c.key}
	took := map[string]time.Duration{}

	for b.Loop() {
		for name, credential := range credentials {
			start := time.Now()

			if w := c.send(credential, "GET", "/api/v1/servers/acme%2Fopen", "", "Mcpm-Command", "info"); w.Code != 200 {
				b.Fatal(w.Body)
			}

			took[name] += time.Since(start)
		}
	}

	b.ReportMetric(float64(took["none"].Microseconds())/float64(b.N), "µs/read")

	for _, name := range []string{"session", "key"} {
		b.ReportMetric(float64((took[name]-took["none"]).Microseconds())/float64(b.N), "µs-more/"+name)
	}
}
