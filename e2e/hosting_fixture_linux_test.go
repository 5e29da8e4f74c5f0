package e2e

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/lib/testenv"
	"golang.org/x/oauth2"
)

const (
	hostingKey = "0123456789abcdef0123456789abcdef"
	runnerKey  = "fedcba9876543210fedcba9876543210"
	officePage = "/endpoints/acme/office"
)

// office is a hub with the organization acme, whose team backend has ann and bob. Its owner has a project for the endpoint @acme/office.
type office struct {
	*testing.T
	hub     *hub
	owner   *member
	ann     *member
	bob     *member
	project colleague
}

// member is a person with a browser.
type member struct {
	*person
	office  *office
	browser *http.Client
}

func newOffice(t *testing.T, flags ...string) *office {
	t.Parallel()
	testenv.Slow(t, "it starts runners and sandboxes")
	testenv.Program(t, "node")

	h, err := startHub(filepath.Join(t.TempDir(), "data"), append(os.Environ(), "MCPHUB_HOSTING_KEY="+hostingKey),
		append([]string{"--starter=false", "--scan-nightly=off", "--probes=off", "--key-rate-limit=0"}, flags...)...)
	o := &office{T: t, hub: h}
	o.check(err)

	h.url = strings.Replace(h.url, "127.0.0.1", "localhost", 1) // That is its public URL.

	t.Cleanup(func() {
		_ = h.stop()

		if t.Failed() {
			t.Log(h.out)
		}
	})

	o.owner = o.member("olga", "--admin")
	o.owner.call("POST", "/orgs", `{"name": "acme"}`, nil)
	o.owner.call("PUT", "/orgs/acme/teams/backend", "", nil)
	o.ann = o.join("ann")
	o.bob = o.join("bob")
	o.project = newColleague(t, t.TempDir(), "MCPM_REGISTRY="+h.url, "MCPM_TOKEN="+o.owner.token, "MCPM_SECRETS=file")

	return o
}

func (o *office) check(err error) {
	o.Helper()

	if err != nil {
		o.Fatal(err)
	}
}

// expect checks that a text has all parts, except for those that begin with "!".
func (o *office) expect(text string, parts ...string) {
	o.Helper()

	for _, part := range parts {
		part, unwanted := strings.CutPrefix(part, "!")
		if strings.Contains(text, part) == unwanted {
			_, main, _ := strings.Cut(text, "<h1")
			o.Errorf("has %q: %v, in %.2500s", part, unwanted, cmp.Or(main, text))
		}
	}
}

func (o *office) await(what string, holds func() bool) {
	o.Helper()

	for end := time.Now().Add(2 * time.Minute); !holds(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(end) {
			o.Fatalf("this never happens: %s", what)
		}
	}
}

func (o *office) member(name string, flags ...string) *member {
	jar, err := cookiejar.New(nil)
	o.check(err)

	m := &member{person: o.hub.signedIn(o.T, name, flags...), office: o, browser: &http.Client{Jar: jar}}
	m.post("/login", "user", name, "password", passkeyPassword)

	return m
}

func (o *office) join(name string) *member {
	m := o.member(name)
	o.check(exec.Command(o.hub.program, "admin", "member", "acme", name, "--role", "reader", "--data", o.hub.data).Run())
	o.owner.call("PUT", "/orgs/acme/teams/backend/members/"+name, "", nil)

	return m
}

// installDesk publishes the private server @acme/desk, and adds it to the project.
func (o *office) installDesk(version string) {
	dir := o.TempDir()
	o.check(os.CopyFS(dir, os.DirFS("testdata/hosted")))
	o.check(os.WriteFile(filepath.Join(dir, "mcp.json"), fmt.Appendf(nil, `{"name": "@acme/desk", "version": %q, "description": "Keeps a note.", "runtime": "node",
		"configuration": {"API_KEY": {"secret": true, "required": true}, "SERVICE_URL": {}, "FILE": {}},
		"permissions": {"network": {"outbound": ["*:*", "${SERVICE_URL}"]},
			"filesystem": [{"path": "${workspace}/data", "access": "write"}, {"path": "${FILE}", "access": "read"}]},
		"servers": {"default": {"command": "node", "args": ["${bundle}/server.js"], "env": {"API_KEY": "${API_KEY}", "PROJECT": "${workspace}", "VERSION": %[1]q},
		"capabilities": {"tools": ["whoami", "read"]}}}}`, version), 0o600))

	o.owner.does(dir, "@acme/desk "+version, "publish", "--no-test", "--access", "private")
	o.project.mcpm("install --yes --no-start --no-hosts @acme/desk@"+version, true, version)
}

// deploy waits for a runner, and returns the output of mcpm deploy.
func (o *office) deploy(arguments string) string {
	var out []byte

	o.await("a runner registers", func() bool {
		out, _ = o.project.command("deploy " + arguments).CombinedOutput()
		return !bytes.Contains(out, []byte("no runner"))
	})

	return strings.Join(strings.Fields(string(out)), " ")
}

func (o *office) deployDesk() {
	o.installDesk("1.0.0")

	if out := o.deploy("@acme/office --team backend"); !strings.Contains(out, "revision 1") {
		o.Fatal(out)
	}
}

// processes counts the servers that run from the hub's directory.
func (o *office) processes() (n int) {
	all, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range all {
		line, _ := os.ReadFile(file)
		if bytes.Contains(line, []byte(o.hub.data)) && bytes.HasSuffix(line, []byte("server.js\x00")) {
			n++
		}
	}

	return n
}

// onDisk reports whether a file of the hub or its runner contains a text.
func (o *office) onDisk(text string) (found bool) {
	_ = filepath.WalkDir(o.hub.data, func(path string, _ fs.DirEntry, _ error) error {
		content, _ := os.ReadFile(path)
		found = found || bytes.Contains(content, []byte(text))

		return nil
	})

	return found
}

func (o *office) read(resp *http.Response, err error) string {
	o.Helper()
	o.check(err)

	defer resp.Body.Close()

	text, err := io.ReadAll(resp.Body)
	o.check(err)

	return string(text)
}

func formOf(fields ...string) url.Values {
	form := url.Values{}
	for pair := range slices.Chunk(fields, 2) {
		form.Add(pair[0], pair[1])
	}

	return form
}

func (m *member) get(path string) string { return m.office.read(m.browser.Get(m.url + path)) }

func (m *member) post(path string, fields ...string) string {
	return m.office.read(m.browser.PostForm(m.url+path, formOf(fields...)))
}

// redirectOf posts a form, and returns where it leads.
func (m *member) redirectOf(path string, fields ...string) *url.URL {
	browser := *m.browser
	browser.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

	resp, err := browser.PostForm(m.url+path, formOf(fields...))
	page := m.office.read(resp, err)

	to, err := resp.Location()
	if err != nil {
		m.office.expect(page, "a redirect")
		m.office.FailNow()
	}

	return to
}

func (m *member) setValues(fields ...string) string {
	return m.post(officePage+"/values", append(fields, "server", "@acme/desk")...)
}

// authorize signs in from the application Chat, which shows the user one resource, and then asks for a token for another.
func (m *member) authorize(shown, wanted string) string {
	const back = "http://127.0.0.1:1/back"

	o := m.office

	var answer struct {
		Client string `json:"client_id"`
		Access string `json:"access_token"`
	}

	registration := `{"client_name": "Chat", "token_endpoint_auth_method": "none", "redirect_uris": ["` + back + `"]}`
	o.check(json.Unmarshal([]byte(o.read(http.Post(m.url+"/oauth/register", "application/json", strings.NewReader(registration)))), &answer))

	verifier := oauth2.GenerateVerifier()
	query := formOf("response_type", "code", "client_id", answer.Client, "redirect_uri", back, "resource", m.url+shown,
		"code_challenge_method", "S256", "code_challenge", oauth2.S256ChallengeFromVerifier(verifier))
	code := m.redirectOf("/authorize?"+query.Encode(), "decision", "allow").Query().Get("code")

	o.check(json.Unmarshal([]byte(m.post("/oauth/token", "grant_type", "authorization_code", "code", code, "client_id", answer.Client,
		"redirect_uri", back, "code_verifier", verifier, "resource", m.url+wanted)), &answer))

	return answer.Access
}

// chat is an application with a session at the endpoint.
type chat struct {
	office         *office
	token, session string
}

const hello = `{"protocolVersion": "2025-11-25", "capabilities": {"elicitation": {}}, "clientInfo": {"name": "chat", "version": "1"}}`

func (m *member) chat() chat {
	c := chat{office: m.office, token: m.authorize("/connect/acme/office", "/connect/acme/office")}

	resp, err := c.send(messageFor("initialize", hello))
	m.office.expect(m.office.read(resp, err), "serverInfo")
	c.session = resp.Header.Get("Mcp-Session-Id")

	return c
}

func messageFor(method, params string) string {
	return fmt.Sprintf(`{"jsonrpc": "2.0", "id": %q, "method": %q, "params": %s}`, rand.Text(), method, params)
}

func callOf(tool, it string) string {
	return messageFor("tools/call", fmt.Sprintf(`{"name": %q, "arguments": {"it": %q}}`, tool, it))
}

func (c chat) send(message string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(c.office.Context(), http.MethodPost, c.office.hub.url+"/connect/acme/office", strings.NewReader(message))
	c.office.check(err)

	req.Header = http.Header{"Authorization": {"Bearer " + c.token}, "Content-Type": {"application/json"}, "Mcp-Session-Id": {c.session}}

	return http.DefaultClient.Do(req)
}

func (c chat) ask(message string) string {
	resp, err := c.send(message)
	text := c.office.read(resp, err)

	return fmt.Sprint("HTTP ", resp.StatusCode, " ", text)
}

func (c chat) call(tool, it string) string { return c.ask(callOf(tool, it)) }
func (c chat) tools() string               { return c.ask(messageFor("tools/list", "{}")) }

// question begins a call that waits for the user. It returns the message that answers, and a function that waits for the result.
func (c chat) question() (answer func(action string) string, result func() string) {
	resp, err := c.send(callOf("ask", "Sure?"))
	c.office.check(err)

	var asked struct {
		ID     json.RawMessage
		Method string
	}

	events := bufio.NewReader(resp.Body)
	for asked.Method != "elicitation/create" {
		line, err := events.ReadString('\n')
		if err != nil {
			c.office.Fatalf("no question, but %s", line)
		}

		_ = json.Unmarshal([]byte(strings.TrimPrefix(line, "data: ")), &asked)
	}

	answer = func(action string) string {
		return fmt.Sprintf(`{"jsonrpc": "2.0", "id": %s, "result": {"action": %q}}`, asked.ID, action)
	}

	return answer, func() string {
		defer resp.Body.Close()

		rest, _ := io.ReadAll(events)

		return string(rest)
	}
}
