package app_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/conform"
	"github.com/mcphub/mcphub/internal/hub/platform/cdn"
	"github.com/mcphub/mcphub/internal/hub/platform/cdn/cdntest"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

var zebraFiles = []string{
	"/api/v1/servers/acme%2Fzebra/bundle/1.0.0", "/api/v1/servers/acme%2Fzebra/bundle/latest",
	"/v2/acme/zebra/blobs/" + digest.SHA256([]byte(imageConfig)),
}

// fronted is a company behind a shared cache, with the server @acme/zebra.
type fronted struct {
	*company
	hub, cache http.Handler
	careless   *cdntest.Careless // careless is nil behind Varnish.
	zebra      *core.Version
	onlyOpen   bool // onlyOpen leaves out the routes that need a role.
}

// newFronted puts a cache in front of a hub: "varnish", "purged", or "unpurged".
func newFronted(t *testing.T, kind string, visibility core.Visibility, args ...string) *fronted {
	f := &fronted{}
	hub := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { f.hub.ServeHTTP(w, r) })

	if kind == "varnish" {
		backend := httptest.NewServer(hub)
		t.Cleanup(backend.Close)

		v := cdntest.NewVarnish(t, cdntest.Options{Root: "../../..", Backend: backend.Listener.Addr().String()})
		to, _ := url.Parse(v.URL)
		f.cache, args = httputil.NewSingleHostReverseProxy(to), append(args, "--cdn-purge", v.PurgeURL, "--trusted-proxies=127.0.0.1")
	} else {
		f.careless = &cdntest.Careless{Origin: hub}
		f.cache = f.careless
	}

	if kind == "purged" {
		purges := httptest.NewServer(f.careless)
		t.Cleanup(purges.Close)

		args = append(args, "--cdn-purge", purges.URL)
	}

	f.company = newCompany(t, args...)
	f.hub = f.Handler
	f.addBundledZebra(visibility)
	f.purge()

	return f
}

// addBundledZebra publishes a server with a bundle and an image, which the page of @acme/open shows as related.
func (f *fronted) addBundledZebra(visibility core.Visibility) {
	const manifest = `{"name": "@acme/zebra", "version": "1.0.0", "description": "Runs queries about okapi stripes.", "categories": ["databases"],
		"license": "MIT", "dependencies": {"@acme/open": "*"}, "servers": {"default": {"command": "run", "capabilities": {"tools": ["feed_okapi", "query"]}},
		"image": {"package": {"registryType": "oci", "identifier": "localhost:8080/acme/zebra:v1", "transport": {"type": "stdio"}}}}}`

	var archive bytes.Buffer

	zip := gzip.NewWriter(&archive)
	files := tar.NewWriter(zip)

	for _, name := range []string{"mcp.json", "run"} {
		must(f.t, files.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(manifest))}))

		_, err := io.WriteString(files, manifest)
		must(f.t, err)
	}

	must(f.t, errors.Join(files.Close(), zip.Close()))

	f.pushImage("acme/zebra")
	f.zebra = f.publish(registry.Publish{Visibility: visibility, Manifest: []byte(manifest), Bundle: &archive})
	must(f.t, f.Jobs.Drain(f.t.Context(), core.JobPublish))
}

// purge does the work of the minute after a change.
func (f *fronted) purge() {
	f.t.Helper()
	must(f.t, f.Jobs.Drain(f.t.Context(), cdn.Follower))

	f.indexed()
	f.Registry.Changed()
	f.purgeAgain()

	if f.careless != nil {
		f.careless.Wait(time.Minute - 5*time.Second)
	}
}

// purgeAgain runs the second purges that are due in half a minute.
func (f *fronted) purgeAgain() {
	purges, err := f.NewPurges(f.t.Context())
	must(f.t, err)

	config := f.Jobs.Config
	config.Now = func() time.Time { return app.Now().Add(30 * time.Second) }
	later := jobs.New(config)
	purges.AddJobs(later)
	must(f.t, later.Drain(f.t.Context(), cdn.AgainKind))
}

// reads returns the response of each GET route about a server, from the hub or through the cache.
func (f *fronted) reads(through http.Handler, credential string, server core.Name) map[string]*httptest.ResponseRecorder {
	f.Handler = through
	defer func() { f.Handler = f.hub }()

	all := map[string]*httptest.ResponseRecorder{}

	for _, r := range readRoutes(f.t) {
		about := !slices.Contains([]string{"/metrics", "/readyz", "/mcp", "/account/approvals/{id}"}, r.path) && !strings.HasPrefix(r.path, "/openapi")
		if r.method == "GET" && about && (!f.onlyOpen || r.rule == "anyone") {
			all[r.String()+r.query] = f.prepare(r, credential, server)()
		}
	}

	for _, path := range append([]string{"/api/v1/servers/" + f.zebra.ServerID, "/servers/@acme/zebra/versions", "/servers/@ACME/ze-bra"}, zebraFiles...) {
		all[path] = f.send(credential, "GET", path, "")
	}

	return all
}

// cacheAgrees fails if an anonymous visitor gets something else from the cache than from the hub.
func (f *fronted) cacheAgrees(server core.Name) {
	f.t.Helper()

	text := func(w *httptest.ResponseRecorder) string { return changing.ReplaceAllString(w.Body.String(), "") }
	cached := f.reads(f.cache, "", server)

	for route, w := range f.reads(f.hub, "", server) {
		if cdntest.Lifetime(w.Header().Get("Cache-Control")) < time.Minute && f.careless == nil {
			continue // The test cannot advance the clock of Varnish.
		}

		got, want := text(cached[route]), text(w)
		if cached[route].Code != w.Code || strings.Count(got, "zebra") != strings.Count(want, "zebra") || (strings.Contains(want, "okapi") && got != want) {
			f.t.Errorf("%s of %s: the cache answers %d, the hub %d; %v", route, server, cached[route].Code, w.Code, cached[route].Header())
		}
	}
}

// checkNothingPrivate requests all routes with all roles, about a private server.
func checkNothingPrivate(t *testing.T, kind string) {
	f := newFronted(t, kind, core.Private)

	for _, role := range strings.Fields(everyRole)[1:] {
		all := f.reads(f.cache, f.credential(role), "acme/zebra")
		if role == "owner" && all[zebraFiles[0]].Code != http.StatusOK {
			t.Fatalf("the owner does not get the bundle: %s", all[zebraFiles[0]].Body)
		}

		for route, w := range all {
			if control := w.Header().Get("Cache-Control"); control != "no-store" && !strings.HasPrefix(control, "private") {
				t.Errorf("%s as %s: Cache-Control: %s", route, role, control)
			}
		}
	}

	f.cacheAgrees("acme/zebra")
}

func checkWithdrawals(t *testing.T, kind string) {
	state := func(to core.State) func(*fronted) error {
		return func(f *fronted) error {
			_, err := f.Registry.Lifecycle.ChangeState(t.Context(), f.actor("admin"), "acme/zebra", "1.0.0", registry.Change{To: to, Message: "Wrong animal."})
			return err
		}
	}
	visibility := func(v string) func(*fronted) error {
		return func(f *fronted) error {
			return f.Registry.Lifecycle.SetVisibility(t.Context(), f.owner, "acme/zebra", v)
		}
	}
	rename := func(f *fronted) error {
		_, err := f.Ownership.MoveServer(t.Context(), f.owner, "acme/zebra", "@acme/quagga")
		return err
	}

	f := newFronted(t, kind, core.Public)
	f.onlyOpen = true

	for _, step := range []struct {
		name   string
		change func(*fronted) error
	}{
		{"private", visibility("private")}, {"public", visibility("public")}, {"yanked", state(core.Yanked)}, {"restored", state(core.Published)},
		{"recalled", state(core.Quarantined)}, {"released", state(core.Published)}, {"renamed", rename}, {"private under its former name", visibility("private")},
	} {
		t.Log(step.name)

		// Lists may take minutes to show a server that comes back.
		restores := slices.Contains([]string{"public", "restored", "released"}, step.name)
		if !restores {
			about, other := f.reads(f.cache, "", "acme/zebra"), f.reads(f.cache, "", "acme/open")["GET /servers/{scope}/{name}"]
			if step.name == "private" && (about[zebraFiles[0]].Code != 200 || about[zebraFiles[2]].Code != 200 || !strings.Contains(other.Body.String(), "zebra")) {
				t.Fatal("the cache lacks the bundle, the layer, or another page that shows the server")
			}
		}

		must(t, step.change(f))
		f.purge()

		if restores {
			purges, err := f.NewPurges(t.Context())
			must(t, errors.Join(err, purges.Purge(t.Context(), cdn.All)))

			continue
		}

		f.cacheAgrees("acme/zebra")
		f.cacheAgrees("acme/open")
	}
}

func TestNothingPrivateInASharedCache(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "sends thousands of requests")

	checkNothingPrivate(t, "purged")
}

func TestVarnishHasNothingPrivate(t *testing.T) { checkNothingPrivate(t, "varnish") }

func TestWithdrawalsArePurged(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "sends thousands of requests")

	checkWithdrawals(t, "purged")
}

func TestVarnishForgetsWithdrawals(t *testing.T) { checkWithdrawals(t, "varnish") }

// Without purges, only time removes a response. The hub's own cache must send the same headers as the policy.
func TestResponsesExpireWithoutPurges(t *testing.T) {
	t.Parallel()

	f := newFronted(t, "unpurged", core.Public)
	first := f.reads(f.hub, "", "acme/zebra")

	for route, w := range f.reads(f.hub, "", "acme/zebra") {
		control := w.Header().Get("Cache-Control")
		if control == "" || (strings.HasPrefix(control, "public") && cdntest.Lifetime(control) > 50*time.Second && route != "GET /api/v1/mcpm") {
			t.Errorf("%s: Cache-Control: %s", route, control)
		}

		if before := first[route].Header(); before.Get("Cache-Control") != control || fmt.Sprint(before["Vary"]) != fmt.Sprint(w.Header()["Vary"]) {
			t.Errorf("%s: first %v, then %v", route, before, w.Header())
		}
	}
}

// A cache that asks a hub between the change and that hub's notice of it stores the old state again.
func TestSecondPurge(t *testing.T) {
	t.Parallel()

	f := newFronted(t, "purged", core.Public)
	get := func() int {
		w := httptest.NewRecorder()
		f.cache.ServeHTTP(w, httptest.NewRequest("GET", "/api/v1/servers/acme%2Fzebra", nil))

		return w.Code
	}

	stale := f.send("", "GET", "/api/v1/servers/acme%2Fzebra", "")
	must(t, f.Registry.Lifecycle.SetVisibility(t.Context(), f.owner, "acme/zebra", "private"))
	must(t, f.Jobs.Drain(t.Context(), cdn.Follower))

	origin := f.careless.Origin
	f.careless.Origin = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header()["Cache-Control"], w.Header()[cdn.TagHeader] = stale.Header()["Cache-Control"], stale.Header()[cdn.TagHeader]
	})

	get()

	f.careless.Origin = origin
	before := get()

	f.purgeAgain()

	if after := get(); before != http.StatusOK || after != http.StatusNotFound {
		t.Errorf("before %d, after %d", before, after)
	}
}

func TestRulesOfTheHubArePurged(t *testing.T) {
	t.Parallel()

	f := newFronted(t, "purged", core.Public)
	until := app.Now().AddDate(0, 1, 0).Format(time.DateOnly)
	get := func() string {
		w := httptest.NewRecorder()
		f.cache.ServeHTTP(w, httptest.NewRequest("GET", "/api/v1/servers/acme%2Fzebra/versions", nil))

		return w.Body.String()
	}

	for _, step := range []struct{ request, body, want string }{
		{"PUT /api/v1/rules", `{"rules":{"requireApproval":true}}`, "requireApproval"},
		{"POST /api/v1/approved-servers", `{"server":"@acme/zebra","until":"` + until + `"}`, until},
	} {
		must(t, f.Jobs.Drain(t.Context(), cdn.Follower))
		get()

		f.does("admin", step.request, step.body, http.StatusOK)
		must(t, f.Jobs.Drain(t.Context(), cdn.Follower))

		if got := get(); !strings.Contains(got, step.want) {
			t.Errorf("after %s, the cache has %s", step.request, got)
		}
	}
}

// download requests one of zebraFiles with the owner's key.
func (f *fronted) download(path string, header ...string) *httptest.ResponseRecorder {
	if strings.HasPrefix(path, "/v2/") {
		return f.send(f.imageToken(f.key, "acme/zebra"), "GET", path, "", header...)
	}

	return f.send(f.key, "GET", path, "", header...)
}

func TestDownloadsFromTheCDN(t *testing.T) {
	t.Parallel()

	f := newFronted(t, "purged", core.Public, "--downloads=cdn")

	for _, path := range zebraFiles {
		to := f.download(path).Header().Get("Location")

		w := f.send("", "GET", cdn.PublicPrefix+path, "", "Authorization", "Bearer "+f.key)
		if to != cdn.PublicPrefix+path || w.Code != http.StatusOK || !strings.Contains(w.Header().Get("Cache-Control"), "s-maxage=86400") {
			t.Errorf("%s leads to %q: %d %v", path, to, w.Code, w.Header())
		}
	}

	must(t, f.Registry.Lifecycle.SetVisibility(t.Context(), f.owner, "acme/zebra", "private"))

	for _, path := range append([]string{"/api/v1/servers/acme%2Fopen"}, zebraFiles...) {
		if w := f.download(path); w.Code != http.StatusOK || !strings.HasPrefix(w.Header().Get("Cache-Control"), "private") {
			t.Errorf("%s: %d %v", path, w.Code, w.Header())
		}

		if w := f.send("", "GET", cdn.PublicPrefix+path, "", "Authorization", "Bearer "+f.key); w.Code < 400 {
			t.Errorf("%s%s: %d", cdn.PublicPrefix, path, w.Code)
		}
	}
}

func TestDownloadsFromTheBucket(t *testing.T) {
	f := newFronted(t, "unpurged", core.Private, "--downloads=bucket", "--blobs", conform.Bucket(t))

	for i, path := range zebraFiles {
		w := f.download(path)
		if w.Code != http.StatusTemporaryRedirect || w.Header().Get("Cache-Control") != "no-store" || !strings.Contains(w.Header().Get("Location"), "Expires=50") {
			t.Fatalf("%s: %d %v", path, w.Code, w.Header())
		}

		resp, err := http.Get(w.Header().Get("Location"))
		must(t, err)

		body, err := io.ReadAll(resp.Body)
		must(t, errors.Join(err, resp.Body.Close()))

		if want := []string{f.zebra.Bundle.Digest, digest.SHA256([]byte(imageConfig))}[i/2]; digest.SHA256(body) != want {
			t.Errorf("%s: the bucket sends %.200q", path, body)
		}

		if w := f.send("", "GET", path, ""); w.Code < 400 {
			t.Errorf("%s without a key: %d", path, w.Code)
		}
	}

	if w := f.download(zebraFiles[0], "User-Agent", "mcpm/0.1.0"); w.Code != http.StatusOK {
		t.Errorf("mcpm with a token cannot follow the status %d", w.Code)
	}

	if w := f.send(f.imageToken(f.key, "acme/other"), "GET", strings.Replace(zebraFiles[2], "zebra", "other", 1), ""); w.Code != http.StatusNotFound {
		t.Errorf("the layer of another repository: %d", w.Code)
	}
}
