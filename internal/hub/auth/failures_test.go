package auth_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

func TestRecordedFailuresAreBounded(t *testing.T) {
	t.Parallel()

	f := newFixture(t)

	fail := func(times int, network func(int) int, account func(int) *core.Account) []core.Event {
		before, _ := f.store.LastEvent(t.Context())

		for i := range times {
			ctx := core.WithClient(t.Context(), core.Client{Network: fmt.Sprint(network(i))})
			f.auth.RecordFailure(ctx, auth.Failure{Account: account(i), Method: auth.MethodPassword})
		}

		events, _ := f.store.EventsAfter(t.Context(), before, 1000)

		return events
	}
	one, many := func(int) int { return -1 }, func(i int) int { return i }
	unknown, ada := func(int) *core.Account { return nil }, func(int) *core.Account { return &core.Account{ID: "ada"} }
	each := func(i int) *core.Account { return &core.Account{ID: fmt.Sprint(i)} }

	got := fmt.Sprint(len(fail(100, one, unknown)), len(fail(100, many, unknown)), len(fail(100, many, ada)), len(fail(400, many, each)))
	if got != "20 40 10 290" {
		t.Errorf("recorded from one network, for unknown names, for one account, and for many: %s", got)
	}

	f.clock.add(time.Hour)

	if events := fail(1, one, ada); len(events) != 1 || !strings.Contains(string(events[0].After), `"omittedBefore":110`) {
		t.Errorf("after an hour: %+v", events)
	}
}
