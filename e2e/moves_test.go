package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// person calls the API and runs mcpm with a session.
type person struct {
	t     *testing.T
	url   string
	token string
}

func (h *hub) signedIn(t *testing.T, name string, flags ...string) *person {
	t.Helper()
	h.addUser(t, name, flags...)

	p := &person{t: t, url: h.url}

	var session struct{ AccessToken string }

	p.call("POST", "/auth/login", fmt.Sprintf(`{"user":%q,"password":%q}`, name, passkeyPassword), &session)
	p.token = session.AccessToken

	return p
}

func (p *person) call(method, path, body string, answer any) {
	p.t.Helper()

	r, _ := http.NewRequestWithContext(p.t.Context(), method, p.url+"/api/v1"+path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")

	if p.token != "" {
		r.Header.Set("Authorization", "Bearer "+p.token)
	}

	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()

	if text, _ := io.ReadAll(resp.Body); resp.StatusCode >= 300 || (answer != nil && json.Unmarshal(text, answer) != nil) {
		p.t.Fatalf("%s %s: %s: %s", method, path, resp.Status, text)
	}
}

// mcpm runs it with an empty home.
func (p *person) mcpm(dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(p.t.Context(), filepath.Join(bin(), "mcpm"), args...)
	cmd.Dir, cmd.Env = dir, []string{"HOME=" + p.t.TempDir(), "PATH=" + os.Getenv("PATH"), "MCPM_REGISTRY=" + p.url, "MCPM_TOKEN=" + p.token, "NO_COLOR=1"}
	out, err := cmd.CombinedOutput()

	return string(out), err
}

func (p *person) does(dir, want string, args ...string) {
	p.t.Helper()

	if out, err := p.mcpm(dir, args...); err != nil || !strings.Contains(out, want) {
		p.t.Fatalf("mcpm %v: %v, want %q in:\n%s", args, err, want, out)
	}
}

// project returns a directory with a server that has a bundle.
func (p *person) project(name, version string) string {
	dir := p.t.TempDir()

	for file, text := range map[string]string{"notes.sh": "#!/bin/sh\n# " + version + "\n", "mcp.json": fmt.Sprintf(
		`{"name": %q, "version": %q, "description": "Keeps notes for an assistant.", "license": "MIT", "servers": {"notes": {"command": "./notes.sh"}}}`,
		name, version)} {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o755); err != nil {
			p.t.Fatal(err)
		}
	}

	return dir
}

// TestMovesWhileClientsInstall: a server is renamed, and then transferred to an organization. Its first name works all the
// time, for new installs, lockfiles, and updates.
func TestMovesWhileClientsInstall(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "repeats its steps many times")

	h, err := startHub(t.TempDir(), nil, "--starter=false")
	if err != nil {
		t.Fatal(err)
	}
	defer h.kill()

	ada, bob, user := h.signedIn(t, "ada"), h.signedIn(t, "bob"), &person{t: t, url: h.url}
	publish, install := []string{"publish", "--no-test", "--no-build"}, []string{"install", "--yes", "--no-hosts", "--no-start", "@ada/notes"}
	locked := t.TempDir()

	ada.does(ada.project("@ada/notes", "1.0.0"), "1.0.0", publish...)
	user.does(locked, "1.0.0", install...)

	moved, installs := make(chan struct{}), make(chan struct{})

	go func() {
		defer close(installs)

		for {
			if out, err := user.mcpm(t.TempDir(), install...); err != nil {
				t.Errorf("an install failed: %v\n%s", err, out)
			}

			select {
			case installs <- struct{}{}:
			case <-moved:
				return
			}
		}
	}()

	var transfer struct{ Offer struct{ ID string } }

	for _, step := range []func(){
		func() { ada.call("POST", "/servers/ada%2Fnotes/move", `{"name":"@ada/memo"}`, nil) },
		func() { bob.call("POST", "/orgs", `{"name":"globex"}`, nil) },
		func() { ada.call("POST", "/servers/ada%2Fmemo/move", `{"name":"@globex/memo"}`, &transfer) },
		func() { bob.call("POST", "/offers/"+transfer.Offer.ID+"/accept", "", nil) },
	} {
		<-installs // The next one starts now.
		step()
	}

	close(moved)

	for range installs {
	}

	if out, err := ada.mcpm(ada.project("@ada/notes", "1.2.0"), publish...); err == nil || !strings.Contains(out, "renamed to @globex/memo") {
		t.Errorf("the former owner publishes under the old name: %v\n%s", err, out)
	}

	bob.does(bob.project("@globex/memo", "1.1.0"), "1.1.0", publish...)
	user.does(locked, "", "ci")
	user.does(locked, "renamed to @globex/memo", "update", "--yes", "--no-start")
	user.does(locked, "1.1.0", "list")

	bob.call("PUT", "/servers/globex%2Fmemo/visibility", `{"visibility":"private"}`, nil)
	bob.does(t.TempDir(), "1.1.0", install...)

	if out, err := ada.mcpm(t.TempDir(), install...); err == nil || strings.Contains(out, "globex") {
		t.Errorf("a private server, by its old name: %v\n%s", err, out)
	}
}
