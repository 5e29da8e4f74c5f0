package app_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// route is a line of a file in testdata/access.
type route struct {
	rule                      string
	hidden                    bool
	method, path, query, body string
}

func (r route) String() string { return r.method + " " + r.path }

func readRoutes(t testing.TB) (routes []route) {
	t.Helper()

	var text []byte

	names, err := filepath.Glob("testdata/access/*.txt")
	must(t, err)

	for _, name := range names {
		part, err := os.ReadFile(name)
		must(t, err)

		text = append(text, part...)
	}

	var rule route

	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) == 0 || line[0] == '#' {
			continue
		}

		if line[0] != '\t' {
			rule = route{rule: words[0], hidden: len(words) > 1}
			continue
		}

		r := rule
		if r.method, r.path, words = words[0], words[1], words[2:]; len(words) > 0 && words[0][0] == '?' {
			r.query, words = words[0], words[1:]
		}

		r.body = strings.Join(words, " ")
		routes = append(routes, r)

		if rest, ok := strings.CutPrefix(r.path, "/v0.1/"); ok {
			r.path = "/v0/" + rest
			routes = append(routes, r)
		} else if r.method == "GET" && strings.HasPrefix(r.path, "/v2/{") {
			r.method = "HEAD"
			routes = append(routes, r)
		}
	}

	return routes
}

// company is a whole hub with the organization acme, a member for each role, and the public server @acme/open.
type company struct {
	*watched
	people   map[string]*core.Account
	key      string // key belongs to the owner, and has the scope publish.
	owner    core.Actor
	requests int
	staged   int
}

func newCompany(t testing.TB, args ...string) *company {
	t.Helper()

	outside := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(outside.Close)

	c := &company{people: map[string]*core.Account{}, watched: newWatched(t, append([]string{"--rate-limit=0", "--key-rate-limit=0", "--signup=open",
		"--publisher-github-api=" + outside.URL, "--secret-scanning-keys=" + outside.URL, "--publisher-dns-resolver=127.0.0.1:1"}, args...)...)}

	// Only the search runs in the background. Tests run other work when they need it.
	ctx, indexer := t.Context(), jobs.New(c.Jobs.Config)
	c.Search.AddJobs(indexer)
	t.Cleanup(indexer.Start(ctx))

	for _, name := range []string{"outsider", "reader", "auditor", "approver", "publisher", "maintainer", "owner", "admin"} {
		c.people[name] = &core.Account{ID: core.NewID(), Name: name, Email: name + "@example.com", Role: core.RoleUser}
		if name == "admin" {
			c.people[name].Role = core.RoleAdmin
		}

		must(t, c.Store.CreateAccount(ctx, c.people[name], core.Event{}))
	}

	org, err := c.Ownership.CreateOrganization(ctx, c.actor("owner"), "acme")
	must(t, err)

	for _, role := range core.MemberRoles {
		must(t, c.Store.SetMember(ctx, core.Member{GroupID: org.ID, AccountID: c.people[string(role)].ID, Role: role}, core.Event{}))
	}

	c.owner = c.actor("owner")
	_, c.key, err = c.Auth.Keys.Issue(ctx, c.owner, c.owner.AccountID, "test", []core.Scope{core.ScopePublish}, 0)
	must(t, err)

	c.publish(registry.Publish{Manifest: manifestOf("@acme/open", "1.0.0", "Runs queries.", "query", "")})
	c.pushImage("acme/open")

	return c
}

func manifestOf(name, version, description, tool, more string) []byte {
	return fmt.Appendf(nil, `{"name": %q, "version": %q, "description": %q, "categories": ["databases"]%s,
		"servers": {"default": {"url": "https://mcp.example.com/%s", "capabilities": {"tools": [%q]}}}}`, name, version, description, more, tool, tool)
}

func (c *company) publish(p registry.Publish) *core.Version {
	c.t.Helper()

	p.Format = core.FormatMCP
	v, err := c.Registry.Publishing.Publish(c.t.Context(), c.owner, p)
	must(c.t, err)

	return v
}

// indexed waits until search knows all changes.
func (c *company) indexed() {
	c.t.Helper()

	last, err := c.Store.LastEvent(c.t.Context())
	must(c.t, err)

	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if at, _ := c.Store.Cursor(c.t.Context(), "index."+c.Instance); at >= last && c.Search.Lag()["index"] == 0 {
			return
		}
	}

	c.t.Fatal("the index stays behind")
}

// credential returns a new session of a person, the key for "key", and nothing for "anonymous".
func (c *company) credential(role string) string {
	c.t.Helper()

	if c.people[role] == nil {
		return map[string]string{"key": c.key}[role]
	}

	session, err := c.Auth.Sessions.Start(c.t.Context(), c.people[role], core.Login{Method: "password"}, nil, "")
	must(c.t, err)

	return session.Access
}

func (c *company) actor(role string) core.Actor {
	c.t.Helper()

	a, err := c.Auth.Actor(c.t.Context(), "Bearer "+c.credential(role), "")
	must(c.t, err)

	return a
}

// send sends a credential in the way that the path takes it. Each request has its own address, because failures are limited.
func (c *company) send(credential, method, target, body string, header ...string) *httptest.ResponseRecorder {
	c.t.Helper()
	c.requests++

	r := httptest.NewRequestWithContext(c.t.Context(), method, target, strings.NewReader(body))
	r.RemoteAddr = fmt.Sprintf("10.0.%d.%d:1", c.requests>>8&255, c.requests&255)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("X-Request-Id", "the-request")

	if json.Valid([]byte(body)) {
		r.Header.Set("Content-Type", "application/json")
	}

	switch {
	case credential == "":
	case strings.HasPrefix(target, "/v2/token"):
		r.SetBasicAuth("user", credential)
	case forPrograms.MatchString(target):
		r.Header.Set("Authorization", "Bearer "+credential)
	default:
		r.AddCookie(&http.Cookie{Name: "mcphub_access", Value: credential})
	}

	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}

	w := httptest.NewRecorder()
	c.Handler.ServeHTTP(w, r)

	return w
}

var forPrograms = regexp.MustCompile(`^/(api/|v0|v2/|mcp|r/|scim/|connect/|runner/)`)

func (c *company) imageToken(credential, repository string) string {
	c.t.Helper()

	var answer struct{ Token string }

	must(c.t, json.Unmarshal(c.send(credential, "GET", "/v2/token?scope=repository:"+repository+":pull,push,delete", "").Body.Bytes(), &answer))

	return answer.Token
}

const imageConfig = `{"architecture":"amd64","os":"linux","rootfs":{"type":"layers"}}`

// pushImage pushes an image without layers, with the tag v1.
func (c *company) pushImage(repository string) {
	c.t.Helper()

	const kind = "application/vnd.oci.image.manifest.v1+json"

	token, config := c.imageToken(c.key, repository), digest.SHA256([]byte(imageConfig))
	c.send(token, "POST", "/v2/"+repository+"/blobs/uploads/?digest="+config, imageConfig)

	w := c.send(token, "PUT", "/v2/"+repository+"/manifests/v1", fmt.Sprintf(`{"schemaVersion":2,"mediaType":%q,"layers":[],
		"config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":%q,"size":%d}}`, kind, config, len(imageConfig)), "Content-Type", kind)
	if w.Code != http.StatusCreated {
		c.t.Fatalf("push: %d %s", w.Code, w.Body)
	}
}

func (c *company) callTool(credential, method, params string) *httptest.ResponseRecorder {
	return c.send(credential, "POST", "/mcp", `{"jsonrpc":"2.0","id":1,"method":"`+method+`","params":`+params+`}`,
		"Accept", "application/json, text/event-stream")
}

const noSuchID = "0198f000-0000-7000-8000-000000000001"

// prepare returns a function that sends the request of a route for a server. What a request uses up is created before.
func (c *company) prepare(r route, credential string, server core.Name) func() *httptest.ResponseRecorder {
	c.t.Helper()

	id, publisher := url.PathEscape(string(server)), ""

	switch {
	case strings.Contains(r.path, "/approvals/"):
		c.staged++
		id = c.publish(registry.Publish{Manifest: manifestOf("@acme/open", fmt.Sprint("2.0.", c.staged), "Runs queries.", "query", ""), Stage: true}).ID
	case r.hidden && strings.Contains(r.path, "/publishers/"):
		publisher = c.addPublisher()
		id = publisher
	case strings.Contains(r.path, "/keys/"):
		id = noSuchID
	case strings.HasPrefix(r.path, "/v2/") && r.path != "/v2/token":
		credential = c.imageToken(credential, string(server))
	}

	reads := r.method == "GET" || r.method == "HEAD" || strings.Contains(r.path, "/try/") || strings.HasSuffix(r.path, "/security")

	version, tag, namespace := "9.9.9", "missing", "acme"
	if reads {
		version, tag = "1.0.0", "v1"
	}

	if strings.HasSuffix(r.path, "/verification") {
		namespace = "invalid.example"
	}

	fill := strings.NewReplacer("$SERVER", server.String(), "$NAME", string(server), "$PUBLISHER", publisher, "{$}", "",
		":id", id, "{id}", id, ":serverName", id, "{ref}", id, "{scope}", "@acme", "{name}", server.Base(), ":version", version, "{version}", version,
		":namespace", namespace, ":org", "acme", "{org}", "acme", ":offer", noSuchID, ":endpoint", "missing", "{endpoint}", "missing",
		":case", noSuchID, ":key", noSuchID, ":host", "cursor", "{host}", "cursor", ":method", "dns", ":tag", "beta",
		":member", "missing", ":team", "missing", ":file", "missing", "{type}/{name...}", "tool/feed_okapi", "{use}", "data", "{tab}", "dependencies",
		"{tool}", "query", "{picture}", "missing", "{provider}", "missing", "{kind}", "version.svg", "{feed}", "withdrawn.atom", "{part}", "servers-1.xml",
		":machine", "missing", "{machine}", "missing", ":report", noSuchID, "{report}", noSuchID, ":format", "report.csv", "{format}", "report.csv",
		":announcement", noSuchID, "{month}", app.Now().Format("2006-01"), "{page}", "ci", "{operation}", "getServer",
		"{repository}/blobs", string(server)+"/blobs/"+digest.SHA256([]byte(imageConfig)), "{repository}/manifests", string(server)+"/manifests/"+tag,
		"{repository}/tags", string(server)+"/tags/list", "{repository}/uploads", string(server)+"/blobs/uploads/",
		"{repository}/upload", string(server)+"/blobs/uploads/"+noSuchID)

	return func() *httptest.ResponseRecorder {
		switch target := fill.Replace(r.path + r.query); {
		case r.method == "MCP":
			return c.callTool(credential, "tools/call", `{"name":"`+r.path+`","arguments":`+fill.Replace(r.body)+`}`)
		case r.body == "$MANIFEST":
			return c.send(credential, r.method, target, "--b\r\nContent-Disposition: form-data; name=\"manifest\"\r\n\r\n"+
				string(manifestOf(server.String(), "1.0.0", "Another text.", "query", ""))+"\r\n--b--\r\n", "Content-Type", "multipart/form-data; boundary=b")
		default:
			return c.send(credential, r.method, target, fill.Replace(r.body))
		}
	}
}

func (c *company) addPublisher() string {
	c.t.Helper()

	w := c.send(c.credential("owner"), "POST", "/api/v1/publishers",
		fmt.Sprintf(`{"server":"@acme/open","issuer":"github","repository":"acme/open","repositoryId":"%d","ownerId":"1","workflow":"release.yml"}`, c.requests))

	var added struct{ ID string }

	must(c.t, json.Unmarshal(w.Body.Bytes(), &added))

	if added.ID == "" {
		c.t.Fatalf("no publisher: %s", w.Body)
	}

	return added.ID
}

// limitedKey returns a key of the owner.
func (c *company) limitedKey(limit core.Limit) string {
	c.t.Helper()

	_, key, err := c.Auth.Keys.Create(c.t.Context(), c.owner, auth.KeyRequest{Name: cmp.Or(strings.Join(limit.Targets, " "), "all"), Limit: limit})
	must(c.t, err)

	return key
}

// awaitVectors is indexed for all engines.
func (c *company) awaitVectors() {
	c.t.Helper()
	c.indexed()

	for end := time.Now().Add(time.Minute); c.Search.Lag()["vectors"] > 0 && time.Now().Before(end); {
		time.Sleep(20 * time.Millisecond)
	}
}
