package registry_test

import (
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/registry"
)

// publishAsOwner publishes a version as the owner of its namespace.
func (f *fixture) publishAsOwner(name, version string, stage bool) (*hub.Version, hub.Actor) {
	f.t.Helper()

	scope := hub.Name(strings.TrimPrefix(name, "@")).Scope()
	actor := hub.Actor{AccountID: scope, Name: scope, Scopes: []hub.Scope{hub.ScopePublish}, Namespaces: []string{scope}, Login: hub.Login{Factor: hub.PasskeyFactor, At: f.clock.now()}}
	v, err := f.Publish(f.t.Context(), actor, registry.Publish{Format: hub.FormatMCP, Manifest: remoteJSON(name, version), Stage: stage, Tag: "next"})
	must(f.t, err)

	return v, actor
}

func withPopularServers(t *testing.T) *fixture {
	t.Helper()
	f := newFixture(t)
	must(t, f.store.CreateAccount(t.Context(), &hub.Account{ID: "microsoft", Name: "microsoft", Role: hub.RoleUser}, hub.Event{}))
	must(t, f.ClaimNamespace(t.Context(), hub.System(""), "microsoft", "microsoft"))

	for name, installs := range map[string]int64{"@microsoft/playwright": 500, "io.github.acme/postgres": 100, "@quiet/calendar": 99} {
		v, _ := f.publishAsOwner(name, "1.0.0", false)
		must(t, f.store.AddInstalls(t.Context(), map[string]int64{v.ServerID: installs}))
	}

	f.clock.add(time.Hour)

	return f
}

func TestLookalikeNames(t *testing.T) {
	f := withPopularServers(t)

	for want, names := range map[hub.State][]string{
		hub.InReview: {"@rnicrosoft/anything", "@micro-soft/tools", "@micosoft/playwright", "@microsoftplay/wright", "io.github.microsoft/playwright",
			"@me/playwrigth", "@me/p0stgres", "@acme/postgres", "io.github.acrne/db"},
		hub.Published: {"@me/postgres", "@me/postgresql", "@me/postgres2", "@me/play-wright", "@me/playwright-tools", "@microsoft/playwrite", "@qulet/calendar", "@acne/notes"},
	} {
		for _, name := range names {
			if v, _ := f.publishAsOwner(name, "1.0.0", false); v.State != want {
				t.Errorf("%s is %s, want %s", name, v.State, want)
			}
		}
	}
}

// TestLookalikeNeedsAdmin: an owner cannot approve the name, an administrator's approval does not replace the owner's, and
// later versions do not wait.
func TestLookalikeNeedsAdmin(t *testing.T) {
	f := withPopularServers(t)
	boss := hub.Actor{AccountID: "boss", Name: "boss", Role: hub.RoleAdmin, Scopes: hub.Scopes, Login: hub.Login{At: f.clock.now()}}

	first, owner := f.publishAsOwner("@micosoft/playwright", "1.0.0", false)
	if _, err := f.Approve(t.Context(), owner, first.ID); hub.KindOf(err) != hub.Forbidden {
		t.Fatalf("the owner approves the name: %v", err)
	}

	staged, _ := f.publishAsOwner("@micosoft/playwright", "1.1.0", true)

	for _, step := range []struct {
		by   hub.Actor
		want hub.State
	}{{boss, hub.InReview}, {owner, hub.Published}} {
		if v, err := f.Approve(t.Context(), step.by, staged.ID); err != nil || v.State != step.want {
			t.Fatalf("after the approval by %s: %v, %v", step.by.Name, v, err)
		}
	}

	if v, err := f.Version(t.Context(), "@micosoft/playwright", "next"); err != nil || v.ID != staged.ID {
		t.Errorf("the tag of the approved version: %v, %v", v, err)
	}

	if v, _ := f.publishAsOwner("@micosoft/playwright", "1.2.0", false); v.State != hub.Published {
		t.Errorf("the next version is %s", v.State)
	}
}
