package e2e

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
)

// ciService stands in for GitHub or GitLab: it signs identity tokens and reports of leaks.
type ciService struct {
	url string
	key *ecdsa.PrivateKey
}

func startCIService(t *testing.T) *ciService {
	t.Helper()

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)

	s := &ciService{url: server.URL, key: key}
	issuer := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "k", Algorithm: oidc.ES256}}, Algorithms: []string{oidc.ES256}}
	issuer.SetIssuer(s.url)

	mux.Handle("/", issuer)
	mux.HandleFunc("/repos/acme/weather", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"id": 74, "owner": {"id": 65}}`) })
	mux.HandleFunc("/api/v4/projects/{path}", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"id": 7, "namespace": {"id": 6}}`) })
	mux.HandleFunc("/scanner", func(w http.ResponseWriter, _ *http.Request) {
		der, _ := x509.MarshalPKIXPublicKey(key.Public())
		fmt.Fprintf(w, `{"public_keys": [{"key_identifier": "k", "key": %q}]}`, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
	})
	mux.HandleFunc("/job", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"value": %q}`, s.sign(r.FormValue("audience"), map[string]any{
			"sub": "repo:acme@65/weather@74:ref:refs/heads/main", "repository": "acme/weather", "repository_id": "74", "repository_owner_id": "65",
			"job_workflow_ref": "acme/weather/.github/workflows/release.yml@refs/heads/main", "ref": "refs/heads/main", "sha": "5f2c9a1", "actor": "octocat"}))
	})

	return s
}

func (s *ciService) sign(audience string, job map[string]any) string {
	claims := map[string]any{"iss": s.url, "aud": audience, "jti": rand.Text(), "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(claims, job)
	text, _ := json.Marshal(claims)

	return oidctest.SignIDToken(s.key, "k", oidc.ES256, string(text))
}

// publishInCI runs mcpm publish without a credential, for a server that connects to a host.
func publishInCI(t *testing.T, hubURL, version, host string, env []string, args ...string) (string, error) {
	t.Helper()

	dir := t.TempDir()
	for name, text := range map[string]string{
		"mcp.json": fmt.Sprintf(`{"name": "@acme/weather", "version": %q, "description": "Tells the weather of a city.", "license": "MIT",
			"permissions": {"network": {"outbound": [%q]}}, "servers": {"weather": {"command": "./weather.sh", "capabilities": {"tools": ["forecast"]}}}}`,
			version, host),
		"weather.sh": "#!/bin/sh\n# " + version + "\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.Command(filepath.Join(bin(), "mcpm"), append([]string{"publish", "--no-test", "--no-build"}, args...)...)
	cmd.Dir, cmd.Env = dir, append([]string{"HOME=" + t.TempDir(), "PATH=" + os.Getenv("PATH"), "MCPM_REGISTRY=" + hubURL, "NO_COLOR=1"}, env...)
	out, err := cmd.CombinedOutput()

	return string(out), err
}

func (x *tab) addPublisher(issuer, workflow string) {
	x.Helper()
	x.open("/account/publishing?server=@acme/weather&repository=acme/weather&issuer=" + issuer)
	x.fill("#workflow", workflow)
	x.click(`form[action$="/publishers"] button`)
	x.sees("acme/weather, " + workflow)
}

func (h *hub) awaitSubject(t *testing.T, subject string) {
	t.Helper()
	poll(t, "email about "+subject, func() bool {
		files, _ := filepath.Glob(filepath.Join(h.data, "mail", "*.eml"))
		for _, file := range files {
			if text, _ := os.ReadFile(file); strings.Contains(string(text), subject) {
				return true
			}
		}

		return false
	})
}

// TestPublishingFromCI: GitHub Actions stages the first version, a person approves it with a passkey, and GitLab CI uploads
// the next one to a namespace that requires staging. Then a scanner reports a key.
func TestPublishingFromCI(t *testing.T) {
	t.Parallel()

	b, github, gitlab := startBrowser(t), startCIService(t), startCIService(t)

	h, err := startHub(t.TempDir(), append(os.Environ(), "HOME="+t.TempDir()), "--starter=false", "--publisher-github-issuer", github.url,
		"--publisher-github-api", github.url, "--secret-scanning-keys", github.url+"/scanner", "--trusted-issuers", "gitlab="+gitlab.url)
	if err != nil {
		t.Fatal(err)
	}
	defer h.kill()

	h.addUser(t, "acme")
	x := b.passkeyTab(t, h)
	x.signInAndAddPasskey("acme", passkeyPassword)
	x.addPublisher(github.url, "release.yml")
	x.addPublisher(gitlab.url, ".gitlab-ci.yml")
	x.sound(b, "publishing")

	staged := func(out string, err error) {
		t.Helper()

		path := regexp.MustCompile(`/account/approvals/\S+`).FindString(out)
		if err != nil || path == "" {
			t.Fatalf("mcpm publish: %v\n%s", err, out)
		}

		x.open(path)
	}

	staged(publishInCI(t, x.url, "1.0.0", "api.weather.example:443", []string{"ACTIONS_ID_TOKEN_REQUEST_URL=" + github.url + "/job?api-version=2.0"}, "--stage"))
	h.awaitSubject(t, "@acme/weather 1.0.0 needs approval")

	for _, text := range []string{"first version", "weather.sh", "api.weather.example:443", "forecast", "5f2c9a1", "octocat"} {
		x.sees(text)
	}

	if status := getJSON(h.url+"/api/v1/servers/acme%2Fweather", new(any)); status != http.StatusNotFound {
		t.Errorf("before the approval, the server has status %d", status)
	}

	x.click("#approve")
	x.sees("mcpm install")

	x.open("/account/publishing")
	x.click(`button[name="required"]`)
	x.sees("Make optional")

	job := []string{"MCPM_ID_TOKEN=" + gitlab.sign(x.url, map[string]any{"project_path": "acme/weather",
		"project_id": "7", "namespace_id": "6", "ref_path": "refs/heads/main",
		"ci_config_ref_uri": strings.TrimPrefix(gitlab.url, "http://") + "/acme/weather//.gitlab-ci.yml@refs/heads/main"})}
	staged(publishInCI(t, x.url, "1.1.0", "upload.example:443", job))
	x.sees("Changes since 1.0.0")
	x.sees("upload.example:443")
	x.sound(b, "approval")
	x.click(`form[action$="/reject"] button`)
	x.sees("Nothing to approve")

	if out, err := publishInCI(t, x.url, "1.2.0", "upload.example:443", job); err == nil || !strings.Contains(out, "already used") {
		t.Errorf("a replay: %v\n%s", err, out)
	}

	x.open("/account/namespaces?namespace=example.acme")
	x.sees("mcphub-verification=")
	x.sound(b, "namespaces")
	x.leakKey(t, h, github)
}

// leakKey creates a key with limits, which a scanner reports.
func (x *tab) leakKey(t *testing.T, h *hub, scanner *ciService) {
	t.Helper()

	x.open("/account/keys")
	x.fill("#key-name", "ci")
	x.fill("#targets", "@acme/weather")
	x.click(`input[value="stage"]`)
	x.click(`form[action$="/account/keys"] button`)
	x.sees("Only for acme/weather")
	x.do(chromedp.WaitVisible(chromedp.CSS(".block code")))
	h.awaitSubject(t, "New API key")

	body := fmt.Sprintf(`[{"token": %q, "url": "https://example.com/x"}]`, x.eval(`document.querySelector('.block code').textContent`))
	sum := sha256.Sum256([]byte(body))
	signature, err := ecdsa.SignASN1(rand.Reader, scanner.key, sum[:])
	x.must(err)

	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, h.url+"/api/v1/auth/leaked-keys", strings.NewReader(body))
	x.must(err)

	req.Header = http.Header{
		"Content-Type": {"application/json"}, "Github-Public-Key-Identifier": {"k"}, "Github-Public-Key-Signature": {base64.StdEncoding.EncodeToString(signature)},
	}
	resp, err := http.DefaultClient.Do(req)
	x.must(err)
	resp.Body.Close()

	h.awaitSubject(t, "Leaked API key revoked")
	x.open("/account/keys")
	x.sees("No API keys")
}

// TestPublishToOlderHub: mcpm uploads nothing to a hub that would ignore --stage or --access, and sends it no identity token
// that is meant for another hub.
func TestPublishToOlderHub(t *testing.T) {
	t.Parallel()

	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("mcpm sent %s %s", r.Method, r.URL)
		}

		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, `{"status": 404, "code": "not_found", "detail": "it does not exist"}`)
	}))
	defer old.Close()

	for _, flag := range []string{"--stage", "--access=private", "--access=internal"} {
		if out, err := publishInCI(t, old.URL, "1.0.0", "api.weather.example:443", nil, flag); err == nil || !strings.Contains(out, "does not support --") {
			t.Errorf("%s: %v\n%s", flag, err, out)
		}
	}

	job := []string{"MCPM_ID_TOKEN=" + startCIService(t).sign("https://hub.example", nil)}
	if out, err := publishInCI(t, old.URL, "1.0.0", "api.weather.example:443", job); err == nil || !strings.Contains(out, "has the audience") {
		t.Errorf("a token for another hub: %v\n%s", err, out)
	}
}
