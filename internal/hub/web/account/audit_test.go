package account

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/mcphub/mcphub/internal/core"
)

func TestAuditQueryIncludesItsLastDay(t *testing.T) {
	t.Parallel()

	got, err := auditQuery(httptest.NewRequest(http.MethodGet, "/?q=member&from=2026-03-01&to=2026-03-31&before=7", nil), 50)
	if err != nil {
		t.Fatal(err)
	}

	want := core.EventQuery{
		Text: "member", InDetails: true, Before: 7, Limit: 50,
		Since: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC), Until: time.Date(2026, 4, 1, 0, 0, 0, 0, time.UTC),
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the query (-want +got):\n%s", diff)
	}

	if _, err := auditQuery(httptest.NewRequest(http.MethodGet, "/?to=2026-02-30", nil), 50); core.KindOf(err) != core.Invalid {
		t.Errorf("February 30: got %v, want Invalid", err)
	}
}
