package launcher

import (
	"sync/atomic"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

type person struct {
	says      Answer
	asked     int
	starting  bool
	mentioned atomic.Value
}

func (p *person) Ask(string) Answer      { p.asked++; return p.says }
func (p *person) Refused(string, string) {}
func (p *person) Mention(_, text string) { p.mentioned.Store(text) }
func (p *person) Ready() bool            { return !p.starting }

// TestPermits: the user is asked once for a host, and "always" and "never" also count for the next start.
func TestPermits(t *testing.T) {
	h := store.Home{Dir: t.TempDir()}
	machine := store.Machine{Home: func() (store.Home, error) { return h, nil }, Getenv: func(string) string { return "" }}
	ln := &Launcher{Machine: machine, Report: progress.Silent}
	p := store.Project{Dir: t.TempDir()}
	supervise := func(in *Installed) *Supervisor {
		return ln.Supervise(in, &Launched{Server: &transport.Server{Sandbox: &sandbox.Spec{}}})
	}
	denial := func(host string) egress.Denial {
		return egress.Denial{Host: host, Port: "443", Missing: host + ":443"}
	}

	for _, tt := range []struct {
		host        string
		says        Answer
		now, later  bool
		askedAfter  int
		beforeStart string
	}{
		{host: "once.example", says: Once, now: true, askedAfter: 1},
		{host: "always.example", says: Always, now: true, later: true},
		{host: "never.example", says: Never},
		{host: "no.example", says: No, askedAfter: 1},
		{host: "allowed.example", says: No, now: true, later: true, beforeStart: "net=allowed.example:443"},
	} {
		in := func(answer Answer) (*Installed, *person) {
			who := &person{says: answer}
			return &Installed{Name: "acme/db", Project: p, Locked: &store.Locked{Registry: "http://hub"}, Client: who}, who
		}
		first, who := in(tt.says)
		permits := supervise(first).permits

		if tt.beforeStart != "" {
			if err := grants.Change(h, p, core.Name("acme/db"), first.Identity(), func(d *grants.Decision) { d.Allow = append(d.Allow, tt.beforeStart) }); err != nil {
				t.Fatal(err)
			}
		}

		if got := [2]bool{permits(denial(tt.host)), permits(denial(tt.host))}; got != [2]bool{tt.now, tt.now} || who.asked > 1 {
			t.Errorf("%s: %v, asked %d times", tt.host, got, who.asked)
		}

		second, who := in(No)
		if got := supervise(second).permits(denial(tt.host)); got != tt.later || who.asked != tt.askedAfter {
			t.Errorf("%s at the next start: %v, asked %d times", tt.host, got, who.asked)
		}
	}
}
