package e2e

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// The directory and hub with which the archives in testdata/released were made.
const (
	releasedDir  = "/home/dana/released"
	releasedHub  = "http://127.0.0.1:18510"
	releasedBase = "http://localhost:18510" // The links of the released hub have this address.
)

// unpackReleased returns a directory with the files of a release: hub, backup.tgz, home, project, and the responses of
// that release.
func unpackReleased(t *testing.T, archive string) string {
	t.Helper()

	dir := t.TempDir()
	if out, err := exec.Command("tar", "xzf", archive, "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	return dir
}

// eachReleased runs a test with the data of each archive.
func eachReleased(t *testing.T, test func(t *testing.T, dir string)) {
	archives, err := filepath.Glob("testdata/released/*.tgz")
	if err != nil || len(archives) == 0 {
		t.Fatal("no archives", err)
	}

	for _, archive := range archives {
		t.Run(strings.TrimSuffix(filepath.Base(archive), ".tgz"), func(t *testing.T) { test(t, unpackReleased(t, archive)) })
	}
}

// TestReleasedHub opens the data directory of an earlier release, and restores its backup to both databases. Nothing is missing.
func TestReleasedHub(t *testing.T) {
	eachReleased(t, func(t *testing.T, dir string) {
		t.Run("data directory", func(t *testing.T) { checkReleasedHub(t, dir, filepath.Join(dir, "hub"), os.Environ()) })
		t.Run("backup on SQLite", func(t *testing.T) { restoreReleased(t, dir, os.Environ()) })
		t.Run("backup on PostgreSQL", func(t *testing.T) {
			if os.Getenv("MCPHUB_TEST_POSTGRES") == "" {
				testenv.Missing(t, "PostgreSQL (MCPHUB_TEST_POSTGRES)")
			}

			address, drop, err := newDatabase("released")
			if err != nil {
				t.Fatal(err)
			}

			t.Cleanup(func() {
				if err := drop(); err != nil {
					t.Error(err)
				}
			})

			restoreReleased(t, dir, append(os.Environ(), "MCPHUB_DATABASE="+address))
		})
	})
}

func restoreReleased(t *testing.T, dir string, env []string) {
	data := filepath.Join(t.TempDir(), "restored")

	restore := exec.Command(filepath.Join(bin(), "mcphub"), "admin", "restore", filepath.Join(dir, "backup.tgz"), "--data", data)
	restore.Env = env

	if out, err := restore.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	checkReleasedHub(t, dir, data, env)
}

func checkReleasedHub(t *testing.T, dir, data string, env []string) {
	h, err := startHub(data, env, "--starter=false", "--base-url", releasedBase)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { h.kill() })

	sameAnswer(t, filepath.Join(dir, "v1.json"), h.url+"/api/v1/servers?limit=100")
	sameAnswer(t, filepath.Join(dir, "v01.json"), h.url+"/v0.1/servers?limit=100")
	signedIn(t, h.url, dir)
	sameRecorded(t, h.url, dir)

	if err := h.stop(); err != nil {
		t.Error(err)
	}
}

// sameAnswer compares a response with that of the release. It may contain more, but not less.
func sameAnswer(t *testing.T, file, url string) {
	t.Helper()

	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	var was, is any
	if err := json.Unmarshal(text, &was); err != nil {
		t.Fatal(err)
	}

	if status := getJSON(url, &is); status != http.StatusOK {
		t.Fatalf("%s: status %d", url, status)
	}

	if lost := lostFrom(was, is, ""); lost != "" {
		t.Errorf("%s: %s", url, lost)
	}
}

// lostFrom returns what is missing or different in a JSON value, or "".
func lostFrom(was, is any, at string) string {
	switch was := was.(type) {
	case map[string]any:
		now, _ := is.(map[string]any)

		for key, value := range was {
			if key == "score" { // The formula may change.
				continue
			}

			if lost := lostFrom(value, now[key], at+"."+key); lost != "" {
				return lost
			}
		}
	case []any:
		now, _ := is.([]any)
		if len(now) != len(was) {
			return fmt.Sprintf("%s has %d items, and had %d", at, len(now), len(was))
		}

		for i := range was {
			if lost := lostFrom(was[i], now[i], fmt.Sprintf("%s[%d]", at, i)); lost != "" {
				return lost
			}
		}
	default:
		if !reflect.DeepEqual(was, is) {
			return fmt.Sprintf("%s is %v, and was %v", at, is, was)
		}
	}

	return ""
}

// signedIn checks that the password and the API key still work.
func signedIn(t *testing.T, hubURL, dir string) {
	t.Helper()

	key, err := os.ReadFile(filepath.Join(dir, "key"))
	if err != nil {
		t.Fatal(err)
	}

	for _, token := range []string{releasedToken(t, hubURL, "dana"), strings.TrimSpace(string(key))} {
		answerFor(t, token, hubURL+"/api/v1/me")
	}
}

// releasedToken signs in to an account of a release.
func releasedToken(t *testing.T, hubURL, user string) string {
	t.Helper()

	resp, err := http.Post(hubURL+"/api/v1/auth/login", "application/json", strings.NewReader(`{"user":"`+user+`","password":"correct horse battery"}`))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	var session struct{ AccessToken string }
	if err := json.NewDecoder(resp.Body).Decode(&session); err != nil || session.AccessToken == "" {
		t.Fatalf("the password of %s answers with status %d: %v", user, resp.StatusCode, err)
	}

	return session.AccessToken
}

// answerFor returns the JSON that the hub answers to the holder of a token.
func answerFor(t *testing.T, token, url string) (answer any) {
	t.Helper()

	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}

	req.Header.Set("Authorization", "Bearer "+token)

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	if err := json.NewDecoder(resp.Body).Decode(&answer); err != nil || resp.StatusCode != http.StatusOK {
		t.Errorf("%s: status %d: %v, %v", url, resp.StatusCode, answer, err)
	}

	return answer
}

// sameRecorded repeats the requests in the folder recorded. The first archive has none.
func sameRecorded(t *testing.T, hubURL, dir string) {
	t.Helper()

	files, _ := filepath.Glob(filepath.Join(dir, "recorded", "*.json"))
	if len(files) == 0 && !strings.Contains(t.Name(), "/5065b58/") {
		t.Error("the archive has no recorded answers")
	}

	for _, file := range files {
		var was struct {
			User, Path string
			Answer     any
		}

		text, err := os.ReadFile(file)
		if err != nil || json.Unmarshal(text, &was) != nil {
			t.Fatal(file, "cannot be read", err)
		}

		if lost := lostFrom(was.Answer, answerFor(t, releasedToken(t, hubURL, was.User), hubURL+was.Path), ""); lost != "" {
			t.Errorf("%s: %s", was.Path, lost)
		}
	}
}

// TestReleasedHome uses the home directory and a project of an earlier release: servers run, their secrets are
// readable, and uninstalling restores the file of the AI application.
func TestReleasedHome(t *testing.T) {
	eachReleased(t, func(t *testing.T, dir string) {
		h, err := startHub(filepath.Join(dir, "hub"), os.Environ(), "--starter=false")
		if err != nil {
			t.Fatal(err)
		}

		t.Cleanup(func() { h.kill() })
		moveReleased(t, dir, h.url)

		mcpm := func(args ...string) string {
			t.Helper()

			cmd := exec.Command(filepath.Join(bin(), "mcpm"), args...)
			cmd.Dir = filepath.Join(dir, "project")
			home := filepath.Join(dir, "home")
			cmd.Env = append(os.Environ(), "HOME="+home, "XDG_CONFIG_HOME="+home+"/.config",
				"MCPM_HOME="+home+"/.mcpm", "MCPM_SECRETS=file", "MCPM_REGISTRY="+h.url, "NO_COLOR=1")

			out, err := cmd.Output()
			if err != nil {
				t.Errorf("mcpm %s: %v: %s", strings.Join(args, " "), err, out)
			}

			return string(out)
		}

		var was, is any

		text, err := os.ReadFile(filepath.Join(dir, "list.json"))
		if err != nil || json.Unmarshal(text, &was) != nil || json.Unmarshal([]byte(mcpm("list", "--json")), &is) != nil {
			t.Fatal("the lists cannot be read", err)
		}

		if lost := lostFrom(was, is, ""); lost != "" {
			t.Errorf("mcpm list: %s", lost)
		}

		if got := mcpm("config", "-g", "@dana/wordcount", "--get", "TOKEN", "--reveal"); strings.TrimSpace(got) != "sesame" {
			t.Errorf("the secret is %q", got)
		}

		mcpm("--offline", "ci")
		mcpm("cache", "verify")
		mcpm("test", "@dana/wordcount")
		mcpm("uninstall", "@dana/wordcount", "--yes")

		if text, err := os.ReadFile(filepath.Join(dir, "home/.cursor/mcp.json")); err != nil || string(text) != "{\"mcpServers\":{}}\n" {
			t.Errorf("Cursor's file is %q, %v", text, err)
		}

		mcpm("rollback")

		if got := mcpm("list"); !strings.Contains(got, "@dana/wordcount") {
			t.Errorf("after the rollback: %s", got)
		}
	})
}

// moveReleased adapts the files to the directory and hub of this test. The history of a project has the name of its
// directory.
func moveReleased(t *testing.T, dir, hubURL string) {
	t.Helper()

	paths := strings.NewReplacer(releasedDir, dir, releasedHub, hubURL)
	for _, pattern := range []string{"list.json", "project/*.json", "home/.cursor/*.json", "home/.mcpm/*.json", "home/.mcpm/history/*/*.json"} {
		files, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			t.Fatal(err)
		}

		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}

			if err := os.WriteFile(file, []byte(paths.Replace(string(text))), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}

	history := func(project string) string {
		sum := sha256.Sum256([]byte(project))
		return filepath.Join(dir, "home/.mcpm/history", fmt.Sprintf("%x", sum[:8]))
	}
	if err := os.Rename(history(releasedDir+"/project"), history(filepath.Join(dir, "project"))); err != nil {
		t.Fatal(err)
	}
}
