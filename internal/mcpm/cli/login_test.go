package cli_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/wire"
)

// oauthWorld has a user at a terminal, and a hub that approves every request. Its account has a second factor.
func oauthWorld(t *testing.T, issuer string) *world {
	w, mux := newWorld(t), http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)

	mux.HandleFunc("GET /.well-known/oauth-authorization-server", func(w http.ResponseWriter, r *http.Request) {
		answer(w, 200, map[string]any{"issuer": cmp.Or(issuer, "http://"+r.Host)})
	})
	mux.HandleFunc("POST /oauth/device", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, 200, map[string]any{"device_code": "secret", "user_code": "BCDF-GHJK", "interval": 1})
	})
	mux.HandleFunc("POST /oauth/token", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, 200, map[string]any{"access_token": "access", "refresh_token": "refresh", "expires_in": 900})
	})
	mux.HandleFunc("GET /api/v1/me", func(w http.ResponseWriter, _ *http.Request) { answer(w, 200, wire.Account{Name: "ada"}) })
	mux.HandleFunc("POST /api/v1/auth/login", func(w http.ResponseWriter, r *http.Request) {
		var in wire.Login
		if json.NewDecoder(r.Body).Decode(&in) != nil || in.Code != "123456" {
			answer(w, 401, wire.Problem{Detail: "this account requires a second factor"})
			return
		}

		answer(w, 200, wire.Session{AccessToken: "access", Account: wire.Account{Name: "ada"}})
	})

	w.vars["MCPM_REGISTRY"], w.vars["DISPLAY"], w.width, w.input = server.URL, ":0", 200, "\n"

	return w
}

func (w *world) loginSays(success bool, text string, args ...string) {
	w.t.Helper()

	if code, _, said := w.mcpm(append([]string{"login"}, args...)...); (code == 0) != success || !strings.Contains(said, text) {
		w.t.Errorf("mcpm login %q: exit %d, want %q in:\n%s", args, code, text, said)
	}
}

// returnFrom is a browser that comes back from a hub.
func returnFrom(issuer string) func(string) error {
	return func(address string) error {
		u, err := url.Parse(address)
		if err != nil {
			return err
		}

		resp, err := http.Get(u.Query().Get("redirect_uri") + "?" + url.Values{"code": {"1"}, "state": u.Query()["state"], "iss": {issuer}}.Encode())
		if err == nil {
			resp.Body.Close()
		}

		return nil
	}
}

func TestLoginOpensTheBrowser(t *testing.T) {
	t.Parallel()

	w := oauthWorld(t, "")
	w.browse = returnFrom(w.vars["MCPM_REGISTRY"])
	w.loginSays(true, "Sign in with your browser")

	w = oauthWorld(t, "")
	w.browse = returnFrom("https://other.example.com")
	w.loginSays(false, "came from")
}

func TestLoginShowsACodeWithoutABrowser(t *testing.T) {
	t.Parallel()

	for name, change := range map[string]func(*world){
		"SSH":        func(w *world) { w.vars["SSH_CONNECTION"] = "set" },
		"no display": func(w *world) { w.vars["DISPLAY"] = "" },
		"no program": func(w *world) { w.browse = func(string) error { return errors.New("not found") } },
	} {
		t.Run(name, func(t *testing.T) {
			w := oauthWorld(t, "")
			change(w)
			w.loginSays(true, "BCDF-GHJK")
		})
	}
}

func TestLoginFallsBackToThePassword(t *testing.T) {
	t.Parallel()

	older := newWorld(t)
	older.width, older.input = 200, "acme\ncorrect horse\n"
	older.loginSays(true, "Signed in")
	older.loginSays(false, "does not offer signing in with a browser", "--no-browser")

	moved := oauthWorld(t, "https://other.example.com")
	moved.input = "ada\npassword\n123456\n"
	moved.loginSays(true, "--registry https://other.example.com")
}

func TestLoginAsksForTheSecondFactor(t *testing.T) {
	t.Parallel()

	w := oauthWorld(t, "")
	w.input = "password\n123456\n"
	w.loginSays(true, "authenticator app", "--user", "ada")

	w.width, w.input = 0, "password"
	w.loginSays(false, "--code CODE", "--user", "ada", "--password-stdin")
	w.loginSays(true, "Signed in", "--user", "ada", "--password-stdin", "--code", "123456")
	w.loginSays(false, "without a terminal")
}
