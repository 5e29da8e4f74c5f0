package sandboxcheck

import (
	"errors"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
)

func TestOnlyAPassIsCached(t *testing.T) {
	h := store.Home{Dir: t.TempDir()}
	o := &Checks{Machine: store.Machine{Home: func() (store.Home, error) { return h, nil }}}

	for i, step := range []struct {
		engine     string
		cached     bool
		open       []string
		err        error
		runs, pass bool
	}{
		{engine: "1", cached: true, err: errors.New("it does not start"), runs: true},
		{engine: "1", cached: true, open: []string{sandbox.Network}, runs: true},
		{engine: "1", cached: true, runs: true, pass: true},
		{engine: "1", cached: true, pass: true},
		{engine: "2", cached: true, runs: true, pass: true},
		{engine: "2", open: []string{sandbox.Files}, runs: true},
		{engine: "2", cached: true, runs: true, pass: true},
	} {
		ran := false

		err := o.test(grants.Container, step.engine, step.cached, func(store.Home, string) ([]string, error) {
			ran = true
			return step.open, step.err
		})
		if ran != step.runs || (err == nil) != step.pass {
			t.Errorf("step %d: it ran: %v; error: %v", i, ran, err)
		}
	}
}
