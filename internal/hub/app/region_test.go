package app_test

import (
	"database/sql"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// replicatedSchema returns the URLs of a new schema, and of read-only sessions on it that pass for a replica without lag.
// bench/regions has a real replica.
func replicatedSchema(t *testing.T) (primary, replica string) {
	base := os.Getenv("MCPHUB_TEST_POSTGRES")
	if base == "" {
		testenv.Missing(t, "PostgreSQL: run make services")
	}

	db, err := sql.Open("pgx", base)
	must(t, err)

	schema := "test_" + strings.ReplaceAll(core.NewID(), "-", "")
	_, err = db.Exec("CREATE SCHEMA " + schema +
		"; CREATE FUNCTION " + schema + ".pg_is_in_recovery() RETURNS boolean LANGUAGE sql AS 'SELECT true'" +
		"; CREATE FUNCTION " + schema + ".pg_last_wal_replay_lsn() RETURNS pg_lsn LANGUAGE sql AS 'SELECT pg_current_wal_flush_lsn()'")
	must(t, err)

	t.Cleanup(func() {
		_, err := db.Exec("DROP SCHEMA " + schema + " CASCADE")
		must(t, err)
		must(t, db.Close())
	})

	u, err := url.Parse(base)
	must(t, err)

	with := func(more string) string {
		return strings.TrimSuffix(base, "?"+u.RawQuery) + "?" + u.RawQuery + "&search_path=" + schema + more
	}

	return with(""), with(",pg_catalog&default_transaction_read_only=on")
}

// regions is a company with a second region, whose bucket stays empty.
type regions struct {
	*fronted
	second    *watched
	forwarded atomic.Int64
}

func newRegions(t *testing.T) *regions {
	primary, replica := replicatedSchema(t)
	r := &regions{fronted: newFronted(t, "unpurged", core.Public, "--database", primary)}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.URL.Path != "/-/region" {
			r.forwarded.Add(1)
		}

		r.hub.ServeHTTP(w, req)
	}))
	t.Cleanup(server.Close)

	r.second = newWatched(t, "--database", replica, "--primary", server.URL, "--max-replica-lag=1h", "--rate-limit=0", "--key-rate-limit=0", "--signup=open")
	must(t, r.second.Replica().Check(t.Context()))
	must(t, r.second.Jobs.RunTask(t.Context(), "search-index"))

	return r
}

func TestSecondRegion(t *testing.T) {
	t.Parallel()

	r := newRegions(t)
	stop := r.second.Jobs.Start(t.Context())

	t.Run("each read has the status of the primary", func(t *testing.T) {
		for _, role := range []string{"anonymous", "key", "admin"} {
			second := r.reads(r.second.Handler, r.credential(role), "acme/zebra")

			for route, w := range r.reads(r.hub, r.credential(role), "acme/zebra") {
				if got := second[route]; got.Code != w.Code || strings.Contains(got.Body.String(), "okapi") != strings.Contains(w.Body.String(), "okapi") {
					t.Errorf("%s as %s: %d in the second region, %d in the primary", route, role, got.Code, w.Code)
				}
			}
		}
	})

	r.Handler = r.second.Handler

	t.Run("reads stay in the region", func(*testing.T) { r.checkLocalReads() })
	t.Run("writes go to the primary", func(*testing.T) { r.checkWrites() })

	stop()

	if srv, err := r.Registry.Server(t.Context(), "acme/zebra"); err != nil || srv.Installs != 1 {
		t.Errorf("the install was not counted: %v", err)
	}

	for line := range strings.Lines(r.second.Logged.String()) {
		if strings.Contains(line, "read-only") && !strings.Contains(line, "request_id") {
			t.Error("background work writes:", line)
		}
	}

	r.second.reports(`"replica_lag_seconds":`, "mcphub_replica_lag_seconds ")
}

func (r *regions) checkLocalReads() {
	const version = "/api/v1/servers/acme%2Fzebra/versions/1.0.0?proof=true"

	before := r.forwarded.Load()

	for _, path := range []string{"/", "/search?q=okapi", "/servers/@acme/zebra", "/api/v1/search?q=okapi", "/v0.1/servers", version} {
		for _, credential := range []string{"", r.key, r.credential("reader")} {
			if w := r.send(credential, "GET", path, ""); w.Code != http.StatusOK || r.forwarded.Load() != before {
				r.t.Fatalf("%s: %d, with %d forwarded requests", path, w.Code, r.forwarded.Load()-before)
			}
		}
	}

	// A client that has seen a longer log would take this region's log for a truncated one.
	r.send("", "GET", version+"&since=100000", "")

	if r.forwarded.Load() != before+1 {
		r.t.Error("the replica answered a client that knows a longer log")
	}

	r.send("", "GET", version, "", "Mcpm-Command", "install")
}

func (r *regions) checkWrites() {
	ctx := r.t.Context()

	r.pushImage("acme/second")
	r.send("", "GET", "/api/v1/servers/acme%2Fopen", "")

	if w := r.send(r.credential("owner"), "PUT", "/api/v1/servers/acme%2Fopen", `{"description":"Changed in the second region."}`); w.Code != http.StatusOK {
		r.t.Fatalf("%d %s", w.Code, w.Body)
	}

	last, err := r.Store.LastEvent(ctx)
	must(r.t, err)

	events, err := r.Store.EventsAfter(ctx, last-1, 1)
	if err != nil || !strings.HasPrefix(events[0].Address, "10.0.") {
		r.t.Errorf("the audit log lacks the address of the client: %+v %v", events, err)
	}

	if w := r.send("", "GET", "/api/v1/servers/acme%2Fopen", ""); !strings.Contains(w.Body.String(), "second region") {
		r.t.Errorf("the next read lacks the write: %s", w.Body)
	}

	session, err := r.Auth.Sessions.Start(ctx, r.people["reader"], core.Login{Method: auth.MethodPassword, At: time.Now()}, nil, "")
	must(r.t, err)

	if w := r.send("", "GET", "/", "", "Cookie", "mcphub_access=expired; mcphub_renew="+session.Refresh); len(w.Result().Cookies()) != 2 {
		r.t.Errorf("the session was not renewed: %v", w.Header())
	}
}
