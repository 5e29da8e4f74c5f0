package launcher

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// answeringClient gives one answer to all questions.
type answeringClient struct {
	answer    Answer
	questions chan string
	mentions  chan string
}

func (c answeringClient) Ask(question string) Answer {
	c.questions <- question
	return c.answer
}

func (c answeringClient) Mention(_, text string) { c.mentions <- text }
func (c answeringClient) Refused(string, string) {}
func (c answeringClient) Ready() bool            { return true }

func supervisedWith(t *testing.T, answer Answer) (*Supervisor, answeringClient, chan string) {
	t.Helper()

	client := answeringClient{answer: answer, questions: make(chan string, 20), mentions: make(chan string, 20)}
	opened := make(chan string, 20)

	ln := launcherOn(t, "linux")
	ln.Report = progress.Silent
	ln.Browse = func(address string) error {
		opened <- address
		return nil
	}

	in := &Installed{Name: "draw", Project: store.Project{Dir: t.TempDir()}, Client: client}
	l := &Launched{Server: &transport.Server{Sandbox: &sandbox.Spec{}}, Secrets: map[string]string{"DRAW_KEY": "plum-1234"}}

	return ln.Supervise(in, l), client, opened
}

func TestPageOpensAfterOneQuestion(t *testing.T) {
	t.Parallel()

	sv, client, opened := supervisedWith(t, Once)

	for _, page := range []string{"https://draw.example/1", "https://draw.example/2"} {
		sv.opens(page)

		if got := <-opened; got != page {
			t.Errorf("opened %s, want %s", got, page)
		}
	}

	if len(client.questions) != 1 {
		t.Errorf("%d questions", len(client.questions))
	}
}

func TestPageWaitsIfTheUserCannotBeAsked(t *testing.T) {
	t.Parallel()

	sv, client, opened := supervisedWith(t, "")
	sv.opens("https://draw.example/1?key=plum-1234")

	text := <-client.mentions
	<-client.questions

	if !strings.Contains(text, "https://draw.example/1?key=DRAW_KEY") || !strings.Contains(text, "mcpm allow draw browser=draw.example") || len(opened) > 0 {
		t.Errorf("%d pages opened, and the result says %q", len(opened), text)
	}
}

func TestOnlyWebPagesHaveASite(t *testing.T) {
	t.Parallel()

	for address, want := range map[string]string{
		"https://Draw.example/a#b":        "draw.example",
		"http://localhost:3000":           "localhost:3000",
		"file:///tmp/a.html":              "",
		"vscode://a/b":                    "",
		"--help":                          "",
		"https://draw.example@b.example/": "",
		"https://*.example/":              "",
	} {
		if got := siteOf(address); got != want {
			t.Errorf("%s: %q, want %q", address, got, want)
		}
	}
}

func TestThirdWebsiteLeadsToAnyWebsite(t *testing.T) {
	t.Parallel()

	sv, client, _ := supervisedWith(t, Once)

	for _, name := range strings.Split("abcdefghijklmnop", "") {
		host := name + ".example.com"
		if !sv.permits(egress.Denial{Host: host, Port: "443", Missing: host + ":443"}) {
			t.Errorf("%s is refused", host)
		}
	}

	if len(client.questions) != 3 {
		t.Errorf("%d questions", len(client.questions))
	}

	if sv.isGranted(egress.Denial{Host: "10.0.0.1", Port: "443"}) {
		t.Error("any website includes a private address")
	}
}
