package npm

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

// overridden is a registry in which a and b both need c, which needs d.
const overridden = `
	a@1.0.0 c@^1
	b@1.0.0 c@^1 e@^1
	c@1.0.0 d@^1
	c@2.0.0 d@^2
	d@1.0.0
	d@1.5.0
	d@2.0.0
	d@3.0.0
	e@1.0.0
	e@2.0.0
	p@1.0.0 peer:e@^1
	fork@1.0.0`

var overrideCases = []struct{ name, needs, overrides, want string }{
	{"none", "a@1", `{}`, "a@1.0.0, c@1.0.0, d@1.5.0"},
	{"everywhere", "a@1", `{"d": "3.0.0"}`, "a@1.0.0, c@1.0.0, d@3.0.0"},
	{"with other dependencies", "a@1", `{"c": "^2"}`, "a@1.0.0, c@2.0.0, d@2.0.0"},
	{"any version changes nothing", "a@1", `{"d": "*"}`, "a@1.0.0, c@1.0.0, d@1.5.0"},
	{"another package", "a@1", `{"d": "npm:fork@1"}`, "a@1.0.0, c@1.0.0, d@1.0.0"},
	{"a range that overlaps", "a@1", `{"d@<1.2": "3.0.0"}`, "a@1.0.0, c@1.0.0, d@3.0.0"},
	{"a range that does not", "a@1", `{"d@2": "3.0.0"}`, "a@1.0.0, c@1.0.0, d@1.5.0"},
	{"the first that fits", "a@1", `{"d@2": "3.0.0", "d@1": "1.0.0", "d": "2.0.0"}`, "a@1.0.0, c@1.0.0, d@1.0.0"},
	{"as the project", "a@1 d@2", `{"d": "$d"}`, "a@1.0.0, c@1.0.0, d@2.0.0"},
	{"below a package", "a@1 d@1", `{"a": {"d": "3.0.0"}}`, "a@1.0.0, c/d@3.0.0, c@1.0.0, d@1.5.0"},
	{"not below another", "b@1", `{"a": {"d": "3.0.0"}}`, "b@1.0.0, c@1.0.0, d@1.5.0, e@1.0.0"},
	{"itself and below", "a@1", `{"c": {".": "2.0.0", "d": "1.0.0"}}`, "a@1.0.0, c@2.0.0, d@1.0.0"},
	{"inner before outer", "a@1", `{"d": "2.0.0", "c": {"d": "3.0.0"}}`, "a@1.0.0, c@1.0.0, d@3.0.0"},
	{"outer ones stay", "b@1", `{"d": "2.0.0", "b": {"e": "2.0.0"}}`, "b@1.0.0, c@1.0.0, d@2.0.0, e@2.0.0"},
	{"a shared package", "a@1 b@1", `{"b": {"d": "3.0.0"}}`, "a@1.0.0, b@1.0.0, c@1.0.0, d@3.0.0, e@1.0.0"},
	{"side by side", "a@1 b@1", `{"a": {"d": "2.0.0"}, "b": {"d": "3.0.0"}}`, "a@1.0.0, b/c@1.0.0, b/d@3.0.0, b@1.0.0, c@1.0.0, d@2.0.0, e@1.0.0"},
	{"a peer", "e@2 p@1", `{"p": {"e": "$e"}}`, "e@2.0.0, p@1.0.0"},
}

// withOverrides returns the packages of a project with dependencies such as "a@1 b@2".
func withOverrides(t *testing.T, registry shelf, needs, overrides string) (map[string]json.RawMessage, error) {
	t.Helper()

	own := &Manifest{}

	for word := range strings.FieldsSeq(needs) {
		name, rng := split(word)
		own.Dependencies = append(own.Dependencies, dependency{name, rng})
	}

	rules, err := parseOverrides([]byte(overrides), own.Dependencies.strings(nil))
	if err != nil {
		return nil, err
	}

	root, err := buildTree(t.Context(), registry, "the project", own, rules)
	if err != nil {
		return nil, err
	}

	return lock(root)
}

// TestOverrides: the trees are those of npm 11, except that it drops one of two rules side by side.
func TestOverrides(t *testing.T) {
	for _, c := range overrideCases {
		packages, err := withOverrides(t, newShelf(t, overridden), c.needs, c.overrides)
		if got := tree(t, packages); err != nil || got != c.want {
			t.Errorf("%s: got %s, %v, want %s", c.name, got, err, c.want)
		}
	}
}

func TestRefusedOverrides(t *testing.T) {
	for overrides, want := range map[string]string{
		`["d"]`:            "must be an object",
		`{"d": 1}`:         `"d" must be a range`,
		`{"d": {".": {}}}`: `"." must be a range`,
		`{"../d": "1"}`:    `"../d" is not a package`,
		`{"d": "$x"}`:      `"$x" refers to no dependency`,
		`{` + strings.Repeat(`"d": "1", `, maxRules) + `"d": "1"}`:                             "limits",
		strings.Repeat(`{"d": `, maxRuleDepth+1) + `"1"` + strings.Repeat("}", maxRuleDepth+1): "limits",
	} {
		_, err := withOverrides(t, newShelf(t, overridden), "a@1", overrides)
		if core.KindOf(err) != core.Invalid || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.40s: got %v, want %q", overrides, err, want)
		}
	}
}

// FuzzOverrides: choosing ends, also if packages need each other.
func FuzzOverrides(f *testing.F) {
	for _, c := range overrideCases {
		f.Add(c.overrides)
	}

	f.Fuzz(func(t *testing.T, overrides string) {
		packages, err := withOverrides(t, newShelf(t, overridden+"\nd@3.1.0 a@1 b@1"), "a@1 b@1 e@1 p@1", overrides)
		if core.KindOf(err) == core.TooLarge || (err == nil && len(packages) < 4) {
			t.Errorf("%d packages, %v", len(packages), err)
		}
	})
}
