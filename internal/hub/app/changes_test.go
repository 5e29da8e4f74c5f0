package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

func notesAt(version, host, tools string) registry.Publish {
	return registry.Publish{Manifest: fmt.Appendf(nil, `{"name": "@acme/notes", "version": %q, "description": "Keeps notes.", "servers": {"default":
		{"transport": "streamable-http", "url": "https://%s.acme.example/mcp", "capabilities": {"tools": [%s]}}}}`, version, host, tools)}
}

func (g *guarded) historyOf(query string) (list wire.ChangeList) {
	g.t.Helper()
	g.settle()
	must(g.t, json.Unmarshal([]byte(g.ask("reader", "GET /api/v1/servers/acme%2Fnotes/changes"+query, "", http.StatusOK)), &list))

	return list
}

func TestHistoryOfVersions(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)

	g.publish(notesAt("1.0.0", "a", `"find"`))
	g.publish(notesAt("1.1.0", "a", `"find", "add"`))
	g.publish(notesAt("2.0.0-rc.1", "a", `"find", "add"`))
	g.publish(notesAt("2.0.0", "a", `"add"`))
	g.publish(notesAt("2.1.0", "b", `"add"`))

	var got []string

	for page := g.historyOf("?limit=2"); ; page = g.historyOf("?limit=2&cursor=" + page.NextCursor) {
		for _, r := range page.Records {
			got = append(got, r.From+" "+r.Version+" "+r.Class)
		}

		if page.NextCursor == "" {
			break
		}
	}

	g.has(fmt.Sprint(got), "[2.0.0 2.1.0 risky 1.1.0 2.0.0 breaking 1.0.0 1.1.0 harmless]")
	g.ask("anonymous", "GET /servers/@acme/notes/versions", "", http.StatusOK, "2.0.0 to 2.1.0", "The tool find was removed")
	g.ask("anonymous", "GET /servers/@acme/notes/changes.atom", "", http.StatusOK, "(1 breaking)")
	g.ask("anonymous", "GET /feeds/changes.atom", "", http.StatusOK, "b.acme.example")

	srv, err := g.Store.Server(t.Context(), "acme/notes")
	must(t, err)
	must(t, g.Store.SetVisibility(t.Context(), srv.ID, core.Private, core.Event{}))
	g.Registry.Changed()
	g.ask("anonymous", "GET /feeds/changes.atom", "", http.StatusOK, "<feed", "!notes")
}

func TestHistoryBetweenVersions(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.publish(notesAt("1.0.0", "a", `"find"`))

	listed := func(description string, names ...string) {
		srv, err := g.Store.Server(t.Context(), "acme/notes")
		must(t, err)

		list := []core.Capability{{Type: core.Resource, Name: description}}
		for _, name := range names {
			list = append(list, core.Capability{Type: core.Tool, Name: name, Description: description})
		}

		must(t, g.Changes.Listed(t.Context(), srv, "default", list))
	}

	for i := range 20 {
		listed(fmt.Sprint("It has ", i/2, " notes."), "find")
	}

	// Noise is limited, and does not hide a risky change.
	listed("It has 9 notes.", "find", "delete_all")

	if records := g.historyOf("").Records; len(records) != 7 || records[0].Class != "risky" || records[0].From != "" {
		t.Errorf("got %+v", records)
	}

	g.ask("owner", "GET /account/inbox", "", http.StatusOK, "@acme/notes has a risky change", "Without a new version, the tool delete_all is new")
}

func TestPolicyRefusesBreakingMinorVersion(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.publish(notesAt("1.0.0", "a", `"find", "add"`))

	_, err := g.Notary.SetPolicy(t.Context(), g.actor("owner"), "acme", []byte(`{"requireSemver": true,
		"exceptions": [{"server": "@acme/notes", "version": "1.3.0", "rule": "requireSemver", "reason": "it leaked"}]}`))
	must(t, err)

	_, err = g.Registry.Publishing.Publish(t.Context(), g.actor("owner"), notesAt("1.1.0", "a", `"find"`))
	g.has(fmt.Sprint(err), "the tool add was removed", "rule requireSemver of @acme")

	g.publish(notesAt("2.0.0", "a", `"find"`))
	g.publish(notesAt("1.2.0", "a", `"find", "add", "count"`))
	g.publish(notesAt("1.3.0", "a", `"find"`))

	// Older releases of mcpm refuse a policy with a rule that they do not know.
	policies, err := g.Notary.PoliciesFor(t.Context(), g.actor("owner"), "acme/notes", nil)
	must(t, err)
	g.has(string(core.JSON(policies)), "@acme", "!requireSemver")
}
