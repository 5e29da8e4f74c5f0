package smoke

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/retry"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/selfcheck"
	"github.com/mcphub/mcphub/internal/lib/neterr"
)

// shortestCommit is the length from which the start of a commit identifies it.
const shortestCommit = 7

// fetch gets a URL and checks its content type, which catches a CDN that answers every path with the same page.
func (r *run) fetch(ctx context.Context, address, contentType string) (answer, error) {
	a, err := get(ctx, r.HTTP, address)

	switch {
	case err != nil:
		return a, err
	case a.StatusCode != http.StatusOK:
		return a, fmt.Errorf("%s: %s", address, neterr.Describe(a.Response))
	case !strings.Contains(a.Header.Get("Content-Type"), contentType):
		return a, fmt.Errorf("%s has the type %q instead of %s", address, a.Header.Get("Content-Type"), contentType)
	}

	return a, nil
}

func (r *run) fetchJSON(ctx context.Context, path string, out any) error {
	a, err := r.fetch(ctx, r.URL+path, "json")
	if err != nil {
		return err
	}

	if err := json.Unmarshal(a.body, out); err != nil {
		return fmt.Errorf("%s%s is not the answer of a hub: %w", r.URL, path, err)
	}

	return nil
}

// poll repeats a question while it fails with retry.Temporary, until ctx ends.
func (r *run) poll(ctx context.Context, ask func() error) error {
	return retry.Policy{Attempts: 1 << 30, FirstPause: r.Poll, MaxPause: r.Poll}.Do(ctx, ask)
}

// await waits for a rollout to finish. It ignores a timeout, because the checks that follow report the problem.
func (r *run) await(ctx context.Context) {
	if r.Wait <= 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, r.Wait)
	defer cancel()

	_ = r.poll(ctx, func() error {
		for _, check := range []func(context.Context) (string, error){r.ready, r.expectedVersion} {
			if _, err := check(ctx); err != nil && !errors.As(err, new(outcome)) {
				return &retry.Temporary{Err: err}
			}
		}

		return nil
	})

	r.unreachable = false
}

func (r *run) ready(ctx context.Context) (string, error) {
	a, err := get(ctx, r.visitor, r.URL+"/readyz")
	r.unreachable = err != nil
	if err != nil {
		return "", err
	}

	var state selfcheck.Readiness

	known := json.Unmarshal(a.body, &state) == nil && state.Status != ""

	switch {
	case a.StatusCode == http.StatusNotFound || a.StatusCode == http.StatusForbidden:
		return "", skip("/readyz is not public: " + neterr.Describe(a.Response))
	case !known:
		return "", fmt.Errorf("%s/readyz is not the answer of a hub: %s", r.URL, neterr.Describe(a.Response))
	case a.StatusCode != http.StatusOK:
		return "", errors.New(state.String())
	case len(state.Degraded) > 0:
		return "", warn("%s", state)
	}

	return "all parts work", nil
}

func (r *run) expectedVersion(ctx context.Context) (string, error) {
	var build struct {
		Version string `json:"version"`
		Commit  string `json:"git_commit"`
	}

	// The random query bypasses a cache that still has the previous release's answer.
	if err := r.fetchJSON(ctx, "/v0.1/version?smoke="+core.NewID(), &build); err != nil {
		return "", err
	}

	r.version = build.Version
	detail := strings.TrimSpace(build.Version + " " + build.Commit)

	n := min(len(build.Commit), len(r.Version))
	sameCommit := n >= shortestCommit && build.Commit[:n] == r.Version[:n]

	if r.Version != "" && !sameCommit && strings.TrimPrefix(build.Version, "v") != strings.TrimPrefix(r.Version, "v") {
		return "", fmt.Errorf("the hub has the version %s, not %s", detail, r.Version)
	}

	return detail, nil
}

func (r *run) baseURL(ctx context.Context) (string, error) {
	var metadata struct {
		Issuer string `json:"issuer"`
	}

	if err := r.fetchJSON(ctx, "/.well-known/oauth-authorization-server", &metadata); err != nil {
		return "", err
	}

	own, err := url.Parse(metadata.Issuer)
	if err != nil || own.Host == "" {
		return "", fmt.Errorf("the hub names %q as its address", metadata.Issuer)
	}

	if canonical(own) != canonical(r.base) {
		return "", warn("base-url is %s, so links, sign-in, and docker login lead there", metadata.Issuer)
	}

	return metadata.Issuer, nil
}

// canonical returns a text that is the same for all spellings of an address.
func canonical(u *url.URL) string {
	host := strings.ToLower(u.Hostname())
	port := u.Port()
	if core.Loopback(u.Host) {
		host = "localhost"
	}

	if port == map[string]string{"http": "80", "https": "443"}[u.Scheme] {
		port = ""
	}

	return strings.Join([]string{u.Scheme, host, port, strings.TrimRight(u.Path, "/")}, " ")
}

func (r *run) api(ctx context.Context) (string, error) {
	var (
		list     wire.ServerList
		official struct{ Servers []json.RawMessage }
		document struct{ OpenAPI string }
	)

	for _, q := range []struct {
		path string
		out  any
	}{{"/api/v1/servers?limit=20", &list}, {"/v0.1/servers?limit=1", &official}, {"/openapi.json", &document}} {
		if err := r.fetchJSON(ctx, q.path, q.out); err != nil {
			return "", err
		}
	}

	if len(official.Servers) > 1 {
		return "", errors.New("/v0.1/servers ignored its query; a CDN must forward queries, and have them in its cache key")
	}

	i := slices.IndexFunc(list.Servers, func(s wire.Server) bool { return s.State == core.Published && isPublic(s) })
	if i < 0 {
		return "/api/v1 and /v0.1 answer; there is no public server to read", nil
	}

	r.sample = &list.Servers[i]

	// Names contain an escaped slash, which some proxies refuse.
	if _, err := r.hub.Server(ctx, r.sample.Name); err != nil {
		return "", fmt.Errorf("cannot read %s: %w", r.sample.Name, err)
	}

	return "/api/v1 and /v0.1 answer; read " + r.sample.Name, nil
}

var stylesheetRE = regexp.MustCompile(`<link rel="stylesheet" href="([^"]+)"`)

func (r *run) pages(ctx context.Context) (string, error) {
	paths := []string{"/", "/search?q=database", "/docs", "/login"}
	if r.lockedOut {
		paths = []string{"/login"}
	}

	if r.sample != nil {
		paths = append(paths, "/servers/"+r.sample.Name)
	}

	var (
		page answer
		err  error
	)

	for _, path := range paths {
		if page, err = r.fetch(ctx, r.URL+path, "text/html"); err != nil {
			return "", err
		}
	}

	link := stylesheetRE.FindSubmatch(page.body)
	if link == nil {
		return "", fmt.Errorf("%s is not a page of a hub", page.Request.URL)
	}

	style, err := page.Request.URL.Parse(html.UnescapeString(string(link[1])))
	if err != nil || style.Host != page.Request.URL.Host {
		return "", fmt.Errorf("the stylesheet %q is not on the hub", link[1])
	}

	if _, err := r.fetch(ctx, style.String(), "text/css"); err != nil {
		return "", fmt.Errorf("pages have no stylesheet; check the path of base-url: %w", err)
	}

	return core.Plural(len(paths), "page") + " and the stylesheet", nil
}

func (r *run) search(ctx context.Context) (string, error) {
	if r.sample == nil {
		_, err := r.hub.Search(ctx, wire.SearchQuery{Text: "database"})
		return "it answers; there is no public server to find", err
	}

	var found struct{ Servers []wire.Server }
	if err := r.fetchJSON(ctx, "/api/v1/search?limit=100&q="+url.QueryEscape(r.sample.Name), &found); err != nil {
		return "", err
	}

	if len(found.Servers) == 0 {
		return "", fmt.Errorf("a search for %s finds nothing; the index may be behind", r.sample.Name)
	}

	return fmt.Sprintf("%s for %s", core.Plural(len(found.Servers), "result"), r.sample.Name), nil
}

func (r *run) mcp(ctx context.Context) (string, error) {
	transport := &mcp.StreamableClientTransport{
		Endpoint:             r.URL + "/mcp",
		HTTPClient:           r.HTTP,
		MaxRetries:           -1,
		DisableStandaloneSSE: true,
	}

	session, err := mcp.NewClient(&mcp.Implementation{Name: "mcphub-smoke", Version: "1"}, nil).Connect(ctx, transport, nil)
	if err != nil {
		return "", fmt.Errorf("cannot connect to %s/mcp: %w", r.URL, err)
	}
	defer session.Close()

	result, err := session.CallTool(ctx, &mcp.CallToolParams{Name: "search_servers", Arguments: map[string]any{"query": "database"}})
	if err != nil {
		return "", fmt.Errorf("cannot call search_servers: %w", err)
	}

	if result.IsError {
		return "", fmt.Errorf("search_servers failed: %s", core.JSON(result.Content))
	}

	return "called search_servers", nil
}

func (r *run) metrics(ctx context.Context) (string, error) {
	a, err := get(ctx, r.visitor, r.URL+"/metrics")

	switch {
	case err != nil:
		return "", err
	case !bytes.Contains(a.body, []byte("mcphub_")):
		return "/metrics is not public", nil
	case core.Loopback(r.base.Host):
		return "", skip("/metrics is open at this local address; check it at the public one")
	}

	return "", warn("anyone can read /metrics; set metrics-addr, or block it in the proxy")
}
