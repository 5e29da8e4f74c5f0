package admission_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

func listWithSerial(serial int64, records ...osv.Record) *osv.RecallList {
	return &osv.RecallList{Edition: osv.Edition{Serial: serial, Expires: now.AddDate(0, 0, 7)}, Interval: 600, Lifts: true, Records: records}
}

func TestOneRequestStopsAllRunningServers(t *testing.T) {
	for name, failure := range map[string]error{"in another process": nil, "without another process": errors.New("no such program")} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			m := newMachine(t, 0)
			m.list.Store(listWithSerial(1))

			if err := m.checker(false).Update(t.Context(), m.hub.URL); err != nil {
				t.Fatal(err)
			}

			var minutes, polls atomic.Int64

			const servers = 3

			stopped := make(chan error, servers)
			in := &launcher.Installed{Name: "acme/db", Project: store.Project{Dir: m.home}, Locked: m.locked("1.0.0")}

			for range servers {
				c := m.checker(false)
				c.Now = func() time.Time { return now.Add(time.Duration(minutes.Load()) * time.Minute) }
				c.PollApart = func(ctx context.Context, hub string) error {
					polls.Add(1)

					if failure != nil {
						return failure
					}

					return m.checker(false).Poll(ctx, hub)
				}

				gate := c.NewGate(t.Context())
				defer gate.Close()

				if err := gate.Admit(in); err != nil {
					t.Fatal(err)
				}

				gate.Watch(in, func(err error) { stopped <- err })
			}

			m.list.Store(listWithSerial(2, osv.Record{Quarantined: true, Modified: now, Ecosystem: osv.MCP, Name: "@acme/db", Versions: []string{"1.0.0"}}))
			minutes.Store(10)

			for range servers {
				if err := <-stopped; core.KindOf(err) != admission.RecalledKind {
					t.Errorf("stopped with %v", err)
				}
			}

			if polls.Load() != 2 {
				t.Errorf("got %d requests, want one at the start and one later", polls.Load())
			}
		})
	}
}

func TestOlderListInACacheIsNoAttack(t *testing.T) {
	m := newMachine(t, 0)
	m.list.Store(listWithSerial(2))
	m.cached.Store(listWithSerial(1))

	c := m.checker(false)
	if err := errors.Join(c.Update(t.Context(), m.hub.URL), c.Poll(t.Context(), m.hub.URL)); err != nil {
		t.Fatal(err)
	}

	home, err := c.Home()
	if err != nil {
		t.Fatal(err)
	}

	if s := recalls.Of(home, m.hub.URL).State(); s.Refused != "" || !s.Answered || s.List.Serial != 2 {
		t.Errorf("got %+v", s)
	}
}
