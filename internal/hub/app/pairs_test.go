package app_test

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/smoke"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

func TestPairsOfSettings(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "it starts up to four hubs for each pair")

	features := []string{"sign-in", "offline", "cdn", "regions", "workers"}

	for i, first := range features {
		for _, second := range features[i+1:] {
			t.Run(first+" and "+second, func(t *testing.T) {
				t.Parallel()
				checkPair(t, func(feature string) bool { return feature == first || feature == second })
			})
		}
	}

	_, err := config.Parse("--database=postgres://replica/hub", "--primary=https://eu.hub.example.com", "--role=worker")
	if err == nil || !strings.Contains(err.Error(), "a worker cannot run on a replica") {
		t.Errorf("a worker in a second region: %v", err)
	}
}

// checkPair starts the hubs that two features need, and runs the smoke test where users arrive.
func checkPair(t *testing.T, has func(feature string) bool) {
	front := httptest.NewUnstartedServer(nil)
	t.Cleanup(front.Close)

	base := "http://" + front.Listener.Addr().String()
	shared := []string{"--base-url", base, "--blobs", "file://" + t.TempDir(), "--database-connections=4", "--metrics-addr=127.0.0.1:0",
		"--rate-limit=0", "--key-rate-limit=0", "--scan=quick"}

	if has("sign-in") {
		shared = append(shared, "--require-sign-in")
	}

	if !has("offline") { // These settings leave a hub nothing to ask outside.
		shared = append(shared, "--offline=false", "--probes=off", "--repository-figures=false", "--remote-images=false")
	}

	cache := "unpurged"
	if has("cdn") {
		cache = "purged"
		shared = append(shared, "--downloads=cdn")
	}

	replica := ""

	if has("regions") || has("workers") {
		var primary string

		primary, replica = replicatedSchema(t)
		shared = append(shared, "--database", primary)
	}

	f := newFronted(t, cache, core.Public, shared...)
	background := f.watched
	key := f.key

	if has("workers") {
		f.hub = started(t, append(slices.Clone(shared), "--role=web")).Handler
		started(t, append(slices.Clone(shared), "--role=worker"))
	} else {
		t.Cleanup(background.Jobs.Start(t.Context()))
	}

	if has("regions") {
		primary := httptest.NewServer(f.hub)
		t.Cleanup(primary.Close)

		second := started(t, append(slices.Clone(shared), "--database", replica, "--primary", primary.URL, "--max-replica-lag=1h"))
		must(t, second.Replica().Check(t.Context()))
		f.hub = second.Handler
	}

	front.Config.Handler = f.hub
	if has("cdn") {
		front.Config.Handler = f.cache
	}

	front.Start()

	o := smoke.Options{URL: base, HTTP: app.OperatorClient(f.Config, 0), Key: key, Namespace: "acme"}
	expectSmoke(t, o)

	o.Key = ""
	o.Namespace = ""

	if has("sign-in") {
		expectSmoke(t, o, "api", "search", "log", "download", "mcp", "publish")
	} else {
		expectSmoke(t, o, "publish")
	}
}

// started returns a further hub whose search is up to date, and whose background work runs.
func started(t *testing.T, args []string) *watched {
	w := newWatched(t, args...)
	must(t, w.Search.Reindex(t.Context()))
	t.Cleanup(w.Jobs.Start(t.Context()))

	return w
}

func expectSmoke(t *testing.T, o smoke.Options, skipped ...string) {
	t.Helper()

	report, err := smoke.Run(t.Context(), o)
	must(t, err)

	for _, c := range report.Checks {
		if c.Status == smoke.Failed || (c.Status == smoke.Skipped) != slices.Contains(skipped, c.Name) {
			t.Errorf("with a key: %t: %s %s: %s", o.Key != "", c.Name, c.Status, c.Detail)
		}
	}
}
