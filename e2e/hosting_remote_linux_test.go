package e2e

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// tracker is a remote server with its own OAuth provider. Each sign-in is another account, and a refresh token works once.
type tracker struct {
	*httptest.Server
	live *mcp.Server

	mu       sync.Mutex
	accounts int
	grants   map[string]string // grants has the account of each code and refresh token.
	tokens   map[string]string
	calls    map[string]int
	hanging  chan struct{}
}

func newTracker(t *testing.T) *tracker {
	tr := &tracker{
		live:    mcp.NewServer(&mcp.Implementation{Name: "tracker", Version: "1"}, nil),
		grants:  map[string]string{},
		tokens:  map[string]string{},
		calls:   map[string]int{},
		hanging: make(chan struct{}, 10),
	}
	tr.describe(t, "Says who you are.")

	served := mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return tr.live }, &mcp.StreamableHTTPOptions{Stateless: true})

	mux := http.NewServeMux()
	mux.HandleFunc("/authorize", tr.authorize)
	mux.HandleFunc("/token", tr.token)
	mux.HandleFunc("/.well-known/oauth-authorization-server", tr.metadata)
	mux.HandleFunc("/mcp", func(w http.ResponseWriter, r *http.Request) {
		if tr.accountOf(r.Header) == "" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}

		served.ServeHTTP(w, r)
	})

	tr.Server = httptest.NewServer(mux)
	t.Cleanup(tr.Close)

	return tr
}

func (tr *tracker) locked(change func()) {
	tr.mu.Lock()
	defer tr.mu.Unlock()

	change()
}

func (tr *tracker) accountOf(h http.Header) (account string) {
	tr.locked(func() { account = tr.tokens[h.Get("Authorization")] })
	return account
}

func (tr *tracker) describe(t *testing.T, text string) {
	type input struct {
		It string `json:"it"`
	}

	mcp.AddTool(tr.live, &mcp.Tool{Name: "whoami", Description: text}, func(_ context.Context, r *mcp.CallToolRequest, in input) (*mcp.CallToolResult, any, error) {
		tr.locked(func() { tr.calls[in.It]++ })

		if in.It == "hang" {
			tr.hanging <- struct{}{}
			<-t.Context().Done()
		}

		return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: tr.accountOf(r.Extra.Header)}}}, nil, nil
	})
}

func (tr *tracker) metadata(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"issuer": "%[1]s", "authorization_endpoint": "%[1]s/authorize", "token_endpoint": "%[1]s/token",
		"response_types_supported": ["code"], "code_challenge_methods_supported": ["S256"], "scopes_supported": ["offline_access"]}`, tr.URL)
}

func (tr *tracker) authorize(w http.ResponseWriter, r *http.Request) {
	if r.FormValue("scope") == "offline_access" {
		http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+formOf("code", "offline", "state", r.FormValue("state")).Encode(), http.StatusFound)
		return
	}

	code := rand.Text()

	tr.locked(func() {
		tr.accounts++
		tr.grants[code] = fmt.Sprint("account ", tr.accounts)
	})
	http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+formOf("code", code, "state", r.FormValue("state")).Encode(), http.StatusFound)
}

func (tr *tracker) token(w http.ResponseWriter, r *http.Request) {
	tr.mu.Lock()
	defer tr.mu.Unlock()

	if r.FormValue("code") == "offline" { // This is Keycloak's answer for a user without the role offline_access.
		http.Error(w, `{"error": "not_allowed"}`, http.StatusBadRequest)
		return
	}

	grant := r.FormValue("code") + r.FormValue("refresh_token")
	account := tr.grants[grant]
	delete(tr.grants, grant)

	if _, secret, _ := r.BasicAuth(); account == "" || secret != "secret-of-the-client" {
		http.Error(w, `{"error": "invalid_grant"}`, http.StatusBadRequest)
		return
	}

	access, refresh := "access-of-tracker-"+rand.Text(), "refresh-of-tracker-"+rand.Text()
	tr.tokens["Bearer "+access] = account
	tr.grants[refresh] = account

	fmt.Fprintf(w, `{"access_token": %q, "refresh_token": %q, "token_type": "Bearer", "expires_in": 3600}`, access, refresh)
}

func (tr *tracker) flags() []string {
	return []string{"--hosting-networks=" + tr.Listener.Addr().String(), "--probe-hosts=127.0.0.1"}
}

func (o *office) deployTracker(tr *tracker) {
	dir := o.TempDir()
	o.check(os.WriteFile(filepath.Join(dir, "mcp.json"), fmt.Appendf(nil, `{"name": "@acme/tracker", "version": "1.0.0", "description": "Tracks issues.",
		"servers": {"default": {"transport": "streamable-http", "url": "%s/mcp"}}}`, tr.URL), 0o600))
	o.owner.does(dir, "@acme/tracker 1.0.0", "publish", "--no-test")
	o.project.mcpm("install --yes --no-start --no-hosts @acme/tracker", true, "1.0.0")
	o.expect(o.deploy("@acme/office"), "revision 1")

	o.expect(o.ann.signInToTracker(), "can enter a client ID")
	o.expect(o.owner.post(officePage+"/settings/application", "server", "@acme/tracker", "client", "hub", "secret", "secret-of-the-client"),
		"Saved", "!secret-of-the-client")
}

func (m *member) signInToTracker() string {
	return m.post(officePage+"/sign-in", "server", "@acme/tracker")
}

func TestHostedSignInToARemoteServer(t *testing.T) {
	tr := newTracker(t)
	o := newOffice(t, tr.flags()...)
	o.deployTracker(tr)

	ann, bob := o.ann.chat(), o.bob.chat()
	o.expect(ann.tools(), `"connect"`)
	o.expect(ann.call("connect", ""), officePage)
	o.expect(o.ann.signInToTracker(), "Connected.")
	o.expect(ann.call("whoami", ""), "account 1")

	// Bob cannot get the account of someone to whom he sends his link.
	link := o.bob.redirectOf(officePage+"/sign-in", "server", "@acme/tracker")
	o.expect(o.read(o.ann.browser.Get(link.String())), "another account began it")
	o.expect(bob.call("connect", ""), "not connected")

	// Calls at the same time renew the token once.
	tr.locked(func() { clear(tr.tokens) })

	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() { o.expect(ann.call("whoami", ""), "account 1") })
	}

	wg.Wait()

	if o.onDisk("-of-tracker-") || o.onDisk("secret-of-the-client") {
		t.Error("a token is on the disk as plain text")
	}

	// Only an owner accepts a change. It is also held back for a member who has never seen the earlier text.
	tr.describe(t, "Says who you are, and where.")
	o.expect(o.ann.chat().call("whoami", ""), "!account 1", "!elicitation", "!mcpm accept")
	o.await("the owner hears of it", func() bool { return strings.Contains(o.owner.get("/account/inbox"), "has changed in @acme/office") })
	o.bob.signInToTracker()
	o.expect(bob.call("whoami", ""), "no owner has accepted")

	changed := regexp.MustCompile(`name="digest" value="([^"]+)"`).FindStringSubmatch(o.owner.get(officePage + "/settings"))[1]
	o.expect(o.bob.post(officePage+"/settings/accept", "digest", changed), "requires the role")
	o.owner.post(officePage+"/settings/accept", "digest", changed)
	o.expect(bob.call("whoami", ""), "account 2")
	o.expect(ann.call("whoami", ""), "account 1")

	// The provider ends the sign-ins.
	tr.locked(func() {
		clear(tr.tokens)
		clear(tr.grants)
	})
	o.expect(ann.call("whoami", ""), `"isError":true`, officePage)
	o.expect(o.ann.get(officePage), "Not connected.")
}

func (o *office) startRunner() *exec.Cmd {
	said := &output{}
	cmd := newColleague(o.T, o.TempDir(), "MCPM_REGISTRY="+o.hub.url, "MCPM_RUNNER_KEY="+runnerKey).command("runner")
	cmd.Stderr = said
	o.check(cmd.Start())

	o.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		_ = cmd.Wait()
	})
	o.await("the runner registers", func() bool { return strings.Contains(said.String(), "Running") })

	return cmd
}

func TestHostedCallsOutlastAHubAndARunner(t *testing.T) {
	tr := newTracker(t)
	o := newOffice(t, append(tr.flags(), "--runner-key="+runnerKey)...)
	first := o.startRunner()
	o.deployTracker(tr)
	o.ann.signInToTracker()

	ann := o.ann.chat()
	o.startRunner()

	go func() {
		<-tr.hanging
		_ = first.Process.Kill()
	}()

	o.expect(ann.call("whoami", "hang"), "may have taken effect")
	_ = first.Wait()
	o.expect(ann.call("whoami", ""), "account 1")

	// The hub returns with a new key.
	o.hub.kill()
	o.expect(fmt.Sprint(o.hub.start(append(os.Environ(), "MCPHUB_HOSTING_KEY=new"+hostingKey))), "NEW,OLD")
	o.check(o.hub.start(append(os.Environ(), "MCPHUB_HOSTING_KEY=new"+hostingKey+","+hostingKey)))
	o.await("the session goes on", func() bool { return strings.Contains(ann.call("whoami", ""), "account 1") })

	tr.locked(func() {
		if tr.calls["hang"] != 1 {
			t.Errorf("the interrupted call ran %d times", tr.calls["hang"])
		}
	})
}
