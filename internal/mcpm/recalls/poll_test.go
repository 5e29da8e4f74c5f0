package recalls

import (
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/format/osv"
)

func TestRequestsAreSpreadButNeverLate(t *testing.T) {
	start := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	early := 0

	const machines = 200

	for range machines {
		s := State{List: osv.RecallList{Edition: osv.Edition{Serial: 1}, Interval: 600}}
		s.BeginPoll(start)

		if s.Due(start.Add(time.Minute)) || !s.Due(start.Add(retryAfter)) {
			t.Fatalf("a failed request is repeated at the wrong time: %+v", s)
		}

		s.Answered = true

		if s.Due(start.Add(8*time.Minute-time.Second)) || !s.Due(start.Add(10*time.Minute)) {
			t.Fatalf("the next request is not due after 8 to 10 minutes: %+v", s)
		}

		if s.Due(start.Add(9 * time.Minute)) {
			early++
		}
	}

	if early == 0 || early == machines {
		t.Errorf("%d of %d machines ask in the first half", early, machines)
	}
}
