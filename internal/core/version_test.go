package core_test

import (
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

func TestParseVersion(t *testing.T) {
	for _, good := range []string{"1.0.0", "0.0.1-alpha.1", "2.0.0-rc.1+build.5", "2026.8.31"} {
		if v, err := core.ParseVersion(good); err != nil || !strings.HasSuffix(strings.TrimSuffix(good, "+build.5"), v.Pre) {
			t.Errorf("%s: %v %v", good, v, err)
		}
	}

	for _, bad := range []string{"", "1", "1.0", "v1.0.0", "01.0.0", "1.0.0-", "1.0.0-01", "latest", "^1.0.0", "1.0.0 ", "1.0.0\n"} {
		if _, err := core.ParseVersion(bad); core.KindOf(err) != core.Invalid {
			t.Errorf("%q was accepted", bad)
		}
	}

	if _, err := core.ParseVersion("1.0.0-" + strings.Repeat("a", 300)); err == nil || !strings.Contains(err.Error(), "306 characters; the maximum is 255") {
		t.Errorf("a long one: %v", err)
	}
}

// TestCompareVersions has the rules of the official registry: SemVer versions by precedence, ignoring build metadata,
// above all others; two others by time.
func TestCompareVersions(t *testing.T) {
	early, late := time.Unix(1, 0), time.Unix(2, 0)
	for _, c := range []struct {
		a, b string
		want int
	}{
		{"1.10.0", "1.9.0", 1}, {"1.0.0-beta", "1.0.0", -1}, {"1.0.0+2", "1.0.0+1", 0}, {"v1.2.0", "1.2.0", 0},
		{"1.0.0", "2025.06.18", 1}, {"2025.06.18", "1.0.0", -1}, {"snapshot", "nightly", -1}, {"2025.06.18", "2025.05.01", -1},
	} {
		if got := core.CompareVersions(c.a, early, c.b, late); got != c.want {
			t.Errorf("%s and %s: %d, want %d", c.a, c.b, got, c.want)
		}
	}
}

func TestLatest(t *testing.T) {
	at := func(n int64) time.Time { return time.Unix(n, 0) }
	for _, c := range []struct {
		rule string
		keys []core.VersionKey
		want string
	}{
		{"none", nil, ""},
		{
			"highest stable", []core.VersionKey{
				{"a", "1.0.0", core.Published, at(1), false}, {"b", "2.0.0-beta", core.Published, at(2), false}, {"c", "1.1.0", core.Published, at(1), false},
			}, "c",
		},
		{"only prereleases", []core.VersionKey{{"a", "1.0.0-alpha", core.Published, at(2), false}, {"b", "1.0.0-beta", core.Published, at(1), false}}, "b"},
		{"deprecated counts, yanked does not", []core.VersionKey{{"a", "1.0.0", core.Deprecated, at(1), false}, {"b", "2.0.0", core.Yanked, at(2), false}}, "a"},
		{
			"all withdrawn: the highest keeps the mark",
			[]core.VersionKey{{"a", "1.0.0", core.Unpublished, at(1), false}, {"b", "2.0.0", core.Yanked, at(2), false}}, "b",
		},
		{
			"ours with equal precedence: the first stays",
			[]core.VersionKey{{"a", "1.0.0", core.Published, at(1), false}, {"b", "1.0.0+2", core.Published, at(2), false}}, "a",
		},
		{
			"mirrored with equal precedence: the later wins",
			[]core.VersionKey{{"a", "0.0.0+x", core.Published, at(1), true}, {"b", "0.0.0+y", core.Published, at(2), true}}, "b",
		},
		{
			"mirrored that is not SemVer: the later wins",
			[]core.VersionKey{{"a", "2025.06.18", core.Published, at(2), true}, {"b", "2025.07.01x", core.Published, at(1), true}}, "a",
		},
	} {
		if got := core.Latest(c.keys); got != c.want {
			t.Errorf("%s: %q, want %q", c.rule, got, c.want)
		}
		// The order of the input must not matter.
		for i, j := 0, len(c.keys)-1; i < j; i, j = i+1, j-1 {
			c.keys[i], c.keys[j] = c.keys[j], c.keys[i]
		}

		if got := core.Latest(c.keys); got != c.want {
			t.Errorf("%s, reversed: %q, want %q", c.rule, got, c.want)
		}
	}
}

// TestStates: a published version stays visible, and withdrawn versions are marked as deleted in /v0.1.
func TestStates(t *testing.T) {
	all := []core.State{
		core.Submitted, core.Validating, core.Scanning, core.InReview, core.Published,
		core.Rejected, core.Deprecated, core.Yanked, core.Quarantined, core.Unpublished,
	}
	for _, from := range all {
		for _, to := range all {
			if from.CanBecome(to) && from.Visible() && !to.Visible() {
				t.Errorf("%s -> %s hides what was published", from, to)
			}
		}

		if (from.Resolvable() && !from.Fetchable()) || (from.Pending() && from.Visible()) {
			t.Errorf("%s contradicts itself", from)
		}
	}

	for status, state := range map[core.Status]core.State{
		core.StatusActive: core.Published, core.StatusDeprecated: core.Deprecated, core.StatusDeleted: core.Yanked,
	} {
		if got, ok := status.StateOf(); !ok || got != state || state.Status() != status {
			t.Errorf("%s <-> %s", status, state)
		}
	}

	if core.Unpublished.CanBecome(core.Published) || core.Rejected.CanBecome(core.Published) {
		t.Error("a number came back")
	}
}

func TestActorScopes(t *testing.T) {
	for _, c := range []struct {
		have []core.Scope
		want core.Scope
		ok   bool
	}{
		{[]core.Scope{core.ScopePublish}, core.ScopeRead, true}, {[]core.Scope{core.ScopePublish}, core.ScopePublish, true},
		{[]core.Scope{core.ScopePublish}, core.ScopeAdmin, false}, {[]core.Scope{core.ScopeAdmin}, core.ScopePublish, true},
		{nil, core.ScopeRead, false}, {[]core.Scope{"everything"}, core.ScopeRead, false}, {[]core.Scope{core.ScopeAdmin}, "everything", false},
	} {
		if got := (core.Actor{Scopes: c.have}).Can(c.want); got != c.ok {
			t.Errorf("%v can %s: %v", c.have, c.want, got)
		}
	}

	if (core.Actor{Role: core.RoleUser, Scopes: core.Scopes}).Admin() || (core.Actor{Role: core.RoleAdmin, Scopes: []core.Scope{core.ScopePublish}}).Admin() {
		t.Error("an administrator needs both the role and the scope")
	}
}
