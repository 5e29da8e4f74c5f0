package setupcmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
)

// noticeMachine has a terminal, a clock, and a hub.
type noticeMachine struct {
	*testing.T
	hub     *httptest.Server
	asked   int
	says    string
	hangs   chan struct{}
	now     time.Time
	home    string
	env     map[string]string
	noTTY   bool
	version string
	prepare func(*app.App)
}

func newMachine(t *testing.T) *noticeMachine {
	t.Helper()
	m := &noticeMachine{T: t, now: time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC), home: t.TempDir(), env: map[string]string{}, version: "v1.2.0"}
	m.hub = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/mcpm" || r.Header.Get("Authorization") != "" || r.Header.Get("Mcpm-Command") != "" {
			t.Errorf("asked for %s with %v", r.URL, r.Header)
		}

		m.asked++
		if m.hangs != nil {
			<-m.hangs
		}

		if m.says == "" {
			http.NotFound(w, r)
			return
		}

		fmt.Fprint(w, m.says)
	}))
	t.Cleanup(m.hub.Close)
	m.newest("1.3.0")
	m.env["MCPM_REGISTRY"], m.env["MCPM_HOME"] = m.hub.URL, m.home

	return m
}

func (m *noticeMachine) newest(version string) {
	m.says = fmt.Sprintf(`{"version":%q,"page":%q}`, version, m.hub.URL+"/start")
}

// command runs a command, and returns the notice at its end. hub tells whether the command uses the hub.
func (m *noticeMachine) command(verb string, hub bool) string {
	m.Helper()

	var errs bytes.Buffer

	a := app.NewApp(&app.Env{
		IO: &term.IO{Out: &bytes.Buffer{}, Err: &errs, ErrTTY: !m.noTTY}, Dir: m.home, UserHome: m.home, Now: func() time.Time { return m.now },
		Getenv: func(k string) string { return m.env[k] }, Environ: func() []string { return nil },
	})
	if m.prepare != nil {
		m.prepare(a)
	}

	w := WatchUpdates(a, verb, m.version)
	if hub && !a.Offline {
		if _, err := a.Client(); err != nil {
			m.Fatal(err)
		}

		if _, err := a.Client(); err != nil {
			m.Fatal(err)
		}
	}

	if w != nil && m.hangs == nil {
		w.linger = time.Minute // The machine may be slow.
	}

	if errs.Len() > 0 {
		m.Errorf("told before the answer: %q", &errs)
	}

	w.End()

	return errs.String()
}

func TestOnceADay(t *testing.T) {
	m := newMachine(t)
	if got := m.command("list", false); got != "" || m.asked != 0 {
		t.Errorf("a command that asks no hub: %q, asked %d times", got, m.asked)
	}

	want := "mcpm 1.3.0 is available (you have 1.2.0): " + m.hub.URL + "/start   (to hide this, set MCPM_UPDATE_NOTICE=0)\n"
	if got := m.command("search", true); got != want || m.asked != 1 {
		t.Errorf("%q, asked %d times", got, m.asked)
	}

	m.now = m.now.Add(23*time.Hour + 59*time.Minute)
	if got := m.command("search", true); got != "" || m.asked != 1 {
		t.Errorf("on the same day: %q, asked %d times", got, m.asked)
	}

	m.now = m.now.Add(time.Minute)
	if got := m.command("list", false); got != want || m.asked != 1 {
		t.Errorf("a day later, without the hub: %q, asked %d times", got, m.asked)
	}

	m.newest("1.2.0")

	if got := m.command("search", true); got != "" || m.asked != 2 {
		t.Errorf("the newest: %q, asked %d times", got, m.asked)
	}

	m.now = m.now.Add(-48 * time.Hour) // The clock was set back.
	m.command("search", true)

	if m.asked != 3 {
		t.Errorf("asked %d times", m.asked)
	}

	m.says, m.now = "", m.now.Add(25*time.Hour)
	for range 2 { // A hub without an answer is not asked more often.
		if got := m.command("search", true); got != "" || m.asked != 4 {
			t.Errorf("%q, asked %d times", got, m.asked)
		}
	}
}

func TestOff(t *testing.T) {
	for name, change := range map[string]func(*noticeMachine){
		"CI":         func(m *noticeMachine) { m.env["CI"] = "true" },
		"variable":   func(m *noticeMachine) { m.env["MCPM_UPDATE_NOTICE"] = "0" },
		"pipe":       func(m *noticeMachine) { m.noTTY = true },
		"release":    func(m *noticeMachine) { m.version = "0.1.0-dev" },
		"between":    func(m *noticeMachine) { m.version = "v1.2.0-4-g0123abc" },
		"no version": func(m *noticeMachine) { m.version = "dev" },
		"quiet":      func(m *noticeMachine) { m.prepare = func(a *app.App) { a.Quiet = true } },
		"json":       func(m *noticeMachine) { m.prepare = func(a *app.App) { a.JSON = true } },
		"offline":    func(m *noticeMachine) { m.prepare = func(a *app.App) { a.Offline = true } },
		"settings": func(m *noticeMachine) {
			if err := store.WriteFile(m.home+"/.mcpmrc", []byte(`{"updateNotice": false}`), 0o600); err != nil {
				m.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			change(m)

			if got := m.command("search", true); got != "" || m.asked != 0 {
				t.Errorf("told %q, asked %d times", got, m.asked)
			}
		})
	}

	for _, verb := range []string{"run", "__complete", "completion"} {
		m := newMachine(t)
		if got := m.command(verb, true); got != "" || m.asked != 0 {
			t.Errorf("%s: told %q, asked %d times", verb, got, m.asked)
		}
	}
}

// TestHostileHub: the response of a hub can contain anything.
func TestHostileHub(t *testing.T) {
	m := newMachine(t)
	for _, version := range []string{"2.0.0\x1b[31m", "v", "", "2.0.0-beta.1", "99999999999999999999.0.0", strings.Repeat("1", 300), "latest"} {
		m.now = m.now.Add(25 * time.Hour)

		raw, _ := json.Marshal(map[string]string{"version": version})
		m.says = string(raw)

		if m.command("search", true) != "" {
			t.Errorf("%q was told", version)
		}
	}

	for _, page := range []string{
		"", "https://evil.example/start", "javascript:alert(1)", "//evil.example", m.hub.URL + "@evil.example/",
		"file:///etc/passwd", m.hub.URL + "/\x1b]8;;x", m.hub.URL + "/" + strings.Repeat("x", 300),
		strings.Replace(m.hub.URL, "http:", "https:", 1) + "/start",
	} {
		m.now = m.now.Add(25 * time.Hour)
		raw, _ := json.Marshal(map[string]string{"version": "2.0.0+build.1", "page": page})
		m.says = string(raw)

		want := "mcpm 2.0.0 is available (you have 1.2.0): ask the operator of " + m.hub.URL + "   (to hide this, set MCPM_UPDATE_NOTICE=0)\n"
		if got := m.command("search", true); got != want {
			t.Errorf("%q: %q", page, got)
		}
	}
	// So can the file, which another program may have written.
	h := store.Home{Dir: m.home}
	if err := h.SetUpdateCheck(store.UpdateCheck{Registry: m.hub.URL, Asked: m.now, Version: "3.0.0\x1b[2J", Page: "https://evil.example"}); err != nil {
		t.Fatal(err)
	}

	if got := m.command("list", false); got != "" {
		t.Errorf("told %q", got)
	}

	m.now = m.now.Add(25 * time.Hour)

	m.says = `{"version":1}`
	if got := m.command("search", true); got != "" {
		t.Errorf("told %q", got)
	}
}

// TestSlowHub: a command does not wait for a hub that hangs, and the result of another hub does not count.
func TestSlowHub(t *testing.T) {
	m := newMachine(t)
	m.hangs = make(chan struct{})

	t.Cleanup(func() { close(m.hangs) })

	if err := (store.Home{Dir: m.home}).SetUpdateCheck(store.UpdateCheck{Registry: "http://other.example", Asked: m.now, Version: "9.0.0"}); err != nil {
		t.Fatal(err)
	}

	done := make(chan string)
	go func() { done <- m.command("search", true) }()

	select {
	case got := <-done:
		if got != "" {
			t.Errorf("told %q", got)
		}
	case <-time.After(30 * time.Second):
		t.Fatal("the command waits for the hub")
	}
}

func TestState(t *testing.T) {
	m := newMachine(t)
	state := func() string {
		return noticeState(app.NewApp(&app.Env{
			IO: &term.IO{}, Dir: m.home, UserHome: m.home, Getenv: func(k string) string { return m.env[k] }, Now: func() time.Time { return m.now },
		}), m.version)
	}

	for _, step := range []struct {
		do   func()
		want string
	}{
		{func() {}, "on (the default): commands that use the hub also send GET /api/v1/mcpm, at most once a day. Not checked yet"},
		{func() { m.command("search", true) }, "mcpm 1.3.0 is available (you have 1.2.0)"},
		{func() { m.version = "1.3.0" }, "This is the latest version, as of 2026-03-01T09:00:00Z"},
		{func() { m.says, m.now = "", m.now.Add(25*time.Hour); m.command("search", true) }, "The hub did not report a version on 2026-03-02T10:00:00Z"},
		{func() { m.env["MCPM_UPDATE_NOTICE"] = "false" }, "off: by MCPM_UPDATE_NOTICE"},
		{func() { delete(m.env, "MCPM_UPDATE_NOTICE"); m.version = "0.1.0-dev" }, "off: this is a development version"},
	} {
		step.do()

		if got := state(); !strings.Contains(got, step.want) {
			t.Errorf("%q, want %q", got, step.want)
		}
	}
}
