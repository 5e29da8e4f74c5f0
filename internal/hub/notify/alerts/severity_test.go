package alerts_test

import (
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
)

func TestGroupShowsItsWorstNewsThatStillHolds(t *testing.T) {
	t.Parallel()

	item := func(kind, server string, minute int) alerts.Item {
		return alerts.Item{Alert: alerts.Alert{ID: kind + " " + server, Kind: kind, ServerID: server, At: time.Unix(int64(60*minute), 0)}}
	}

	for want, group := range map[string][]alerts.Item{
		"recovered a": {item(alerts.Recovered, "a", 2), item(alerts.Outage, "a", 1)},
		"outage b":    {item(alerts.Recovered, "a", 3), item(alerts.Outage, "a", 2), item(alerts.Outage, "b", 1)},
		"advisory a":  {item(alerts.Released, "a", 3), item(alerts.Quarantined, "a", 2), item(alerts.Advisory, "a", 1)},
	} {
		lead, others := alerts.Lead(group)
		if lead.Alert.ID != want || len(others) != len(group)-1 {
			t.Errorf("got %q and %d others, want %q", lead.Alert.ID, len(others), want)
		}
	}
}
