package view

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

func TestEventsReadAsSentences(t *testing.T) {
	for _, c := range []struct {
		event core.Event
		want  string
	}{
		{core.Event{ActorName: "ada", Action: "member.updated", Name: "acme: bob", Before: []byte(`{"role":"reader"}`), After: []byte(`{"role":"owner"}`)},
			"ada changed the role of bob in acme. Role: from reader to owner"},
		{core.Event{Actor: "1", Subject: "1", ActorName: "ada", Action: "account.email_verified", Name: "ada"}, "ada verified their email address."},
		{core.Event{Actor: "1", Subject: "2", ActorName: "ada", Action: "account.updated", Name: "bob", Before: []byte(`{"disabled":false,"role":"user"}`),
			After: []byte(`{"disabled":true,"role":"user"}`)}, "ada changed bob's account. Disabled: from no to yes"},
		{core.Event{Actor: "system", ActorName: "system", Action: "version.published", Name: "@acme/db 1.0.0",
			After: core.JSON(map[string]string{"versionId": core.NewID(), "version": "1.0.0", "state": "published"})}, "The hub published @acme/db 1.0.0."},
		{core.Event{ActorName: "ada", Action: "version.published", Name: "@acme/db 1.0.0", Before: []byte(`{"state":"quarantined"}`),
			After: []byte(`{"state":"published"}`)}, "ada restored @acme/db 1.0.0."},
		{core.Event{ActorName: "ada", Action: "advisory.changed", Name: "{who}", After: core.JSON(map[string]any{"affected": []string{"<1.2", "2.0"}})},
			"ada changed the advisory for {who}. Affected: <1.2, 2.0"},
		{core.Event{ActorName: "ada", Action: "offer.offered", Name: "membership acme", After: []byte(`{"to":"bob","role":"reader","name":""}`)},
			"ada sent an invitation to join acme. Role: reader To: bob"},
		{core.Event{ActorName: "ada", Action: "gadget.lid_opened", Name: "@acme/db"}, "ada opened the gadget lid: @acme/db."},
		{core.Event{ActorName: "ada", Action: "gadget.{x}", After: []byte("not JSON")}, "ada made a change (gadget x)."},
	} {
		got := ""
		for _, p := range eventPhrases(c.event) {
			got += p.Text
		}

		if got = strings.Join(append([]string{got}, eventChanges(c.event)...), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.event.Action, got, c.want)
		}
	}
}
