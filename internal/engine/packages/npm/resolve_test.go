package npm

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// shelf is a registry. Each line is a version: "a@1.0.0 b@^1 ?c@2 peer:d@1 peer?:e@1", where ? marks optional ones.
type shelf map[string]*packument

func newShelf(t *testing.T, lines string) shelf {
	t.Helper()

	s := shelf{}

	for line := range strings.Lines(lines) {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}

		m := map[string]any{}
		put := func(group, name string, value any) {
			if m[group] == nil {
				m[group] = map[string]any{}
			}

			m[group].(map[string]any)[name] = value
		}

		name, version := split(words[0])
		m["name"], m["version"] = name, version
		m["dist"] = map[string]string{"integrity": "sha512-" + name + version}

		for _, w := range words[1:] {
			switch group, rest, _ := strings.Cut(w, ":"); {
			case group == "peer" || group == "peer?":
				n, v := split(rest)
				put("peerDependencies", n, v)

				if group == "peer?" {
					put("peerDependenciesMeta", n, map[string]bool{"optional": true})
				}
			case w == "deprecated":
				m["deprecated"] = "use another one"
			case strings.HasPrefix(w, "node"):
				m["engines"] = map[string]string{"node": w[len("node"):]}
			case w[0] == '?':
				n, v := split(w[1:])
				put("optionalDependencies", n, v)
			default:
				n, v := split(w)
				put("dependencies", n, v)
			}
		}

		if s[name] == nil {
			s[name] = &packument{Name: name, Tags: map[string]string{}, Versions: map[string]json.RawMessage{}, parsed: map[string]*Manifest{}}
		}

		s[name].Versions[version], _ = json.Marshal(m)
		s[name].Tags["latest"] = version
	}

	return s
}

func split(s string) (name, version string) {
	i := strings.LastIndexByte(s, '@')
	if j := strings.Index(s, "@npm:"); j > 0 {
		i = j
	}

	return s[:i], s[i+1:]
}

func (s shelf) pick(_ context.Context, x spec) (*Manifest, error) {
	p := s[x.name]
	if p == nil {
		return nil, core.Errorf(core.NotFound, "no package %s", x.name)
	}

	return p.pick(x, preferences{node: func() string { return "20.0.0" }})
}

func (s shelf) bundled(context.Context, *Manifest) (map[string]*Manifest, error) { return nil, nil }

func (s shelf) pinned(context.Context, *Manifest) (map[string]*Manifest, error) { return nil, nil }

// tree returns the packages of a tree: "a@1.0.0, a/b@2.0.0".
func tree(t *testing.T, packages map[string]json.RawMessage) string {
	t.Helper()

	var out []string

	for at, raw := range packages {
		var e entry
		if err := json.Unmarshal(raw, &e); err != nil {
			t.Fatal(err)
		}

		text := strings.ReplaceAll(strings.TrimPrefix(at, "node_modules/"), "/node_modules/", "/") + "@" + e.Version
		if e.Optional {
			text += "?"
		}

		out = append(out, text)
	}

	slices.Sort(out)

	return strings.Join(out, ", ")
}

func TestBuild(t *testing.T) {
	for name, c := range map[string]struct{ shelf, want string }{
		"shared": {`a@1.0.0 b@^1 c@^1
			b@1.0.0 c@^1
			c@1.2.0`, "a@1.0.0, b@1.0.0, c@1.2.0"},
		"two versions": {`a@1.0.0 b@^1 c@^2
			b@1.0.0 c@^1
			c@1.2.0
			c@2.0.0`, "a@1.0.0, b/c@1.2.0, b@1.0.0, c@2.0.0"},
		"the tag latest counts": {`a@1.0.0 b@^1
			b@1.5.0
			b@1.4.0`, "a@1.0.0, b@1.4.0"},
		"not deprecated": {`a@1.0.0 b@^1
			b@1.4.0
			b@1.5.0 deprecated
			b@2.0.0`, "a@1.0.0, b@1.4.0"},
		"for this Node.js": {`a@1.0.0 b@^1
			b@1.4.0 node>=18
			b@1.5.0 node>=24
			b@2.0.0`, "a@1.0.0, b@1.4.0"},
		"optional and missing": {`a@1.0.0 ?x@1 ?b@1
			b@1.0.0 c@1
			c@1.0.0`, "a@1.0.0, b@1.0.0?, c@1.0.0?"},
		"peers": {`a@1.0.0 b@1 react@17
			b@1.0.0 peer:react@>=16
			react@17.0.0
			react@18.0.0`, "a@1.0.0, b@1.0.0, react@17.0.0"},
		"a peer that nothing else needs": {`a@1.0.0 b@1
			b@1.0.0 peer:c@1 peer?:d@1
			c@1.0.0
			d@1.0.0`, "a@1.0.0, b@1.0.0, c@1.0.0"},
		"another name": {`a@1.0.0 old@npm:b@1 b@2
			b@1.0.0
			b@2.0.0`, "a@1.0.0, b@2.0.0, old@1.0.0"},
		"a circle": {`a@1.0.0 b@1
			b@1.0.0 a@1`, "a@1.0.0, b@1.0.0"},
	} {
		root, err := buildTree(t.Context(), newShelf(t, c.shelf), "a", &Manifest{Dependencies: dependencies{{"a", "1.0.0"}}}, nil)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}

		packages, err := lock(root)
		if err != nil {
			t.Fatal(err)
		}

		if got := tree(t, packages); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestBuildFails(t *testing.T) {
	for name, c := range map[string]struct {
		shelf string
		kind  core.Kind
		want  string
	}{
		"no such package": {`b@1.0.0`, core.NotFound, "no package a"},
		"a circle that never ends": {`a@1.0.0 b@1
			b@1.0.0 a@2
			a@2.0.0 b@2
			b@2.0.0 a@1`, core.Invalid, "versions that exclude each other"},
		"no such version": {"a@1.0.0 b@^3\nb@1.0.0", core.NotFound, `no version of b that fits "^3" (needed by a 1.0.0)`},
	} {
		root, err := buildTree(t.Context(), newShelf(t, c.shelf), "a", &Manifest{Dependencies: dependencies{{"a", "1.0.0"}}}, nil)
		if err == nil {
			_, err = lock(root)
		}

		if core.KindOf(err) != c.kind || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestReleaseAge: versions that are too new are not chosen, and not installed from a lockfile.
func TestReleaseAge(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2026, 1, n, 0, 0, 0, 0, time.UTC) }

	p := newShelf(t, "a@1.0.0\na@1.1.0\na@1.2.0")["a"]
	p.Time = map[string]time.Time{"1.0.0": day(1), "1.1.0": day(2), "1.2.0": day(3)}

	for text, want := range map[string]string{"^1": "1.1.0", "latest": "1.1.0", "*": "1.1.0", "1.0.0": "1.0.0", "1.2.0": ""} {
		m, err := p.pick(parseSpec("a", text), preferences{before: func(string) time.Time { return day(3) }})

		got := ""
		if err == nil {
			got = m.Version
		}

		if got != want {
			t.Errorf("%s: got %q (%v), want %q", text, got, err, want)
		}
	}
}
