package resolve_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// brute solves by the documentation of Solver, without optimization: it decides in the order of requirements, prefers
// the best version, and returns the first set in which everything fits.
type brute struct {
	shelf  *shelf
	locked map[core.Name]string
	lowest bool
	chosen map[core.Name]string
	queue  []core.Name
	wants  map[core.Name][]string
	steps  int
}

func (b *brute) candidates(name core.Name) []string {
	o := b.shelf.offers[name]
	tier := func(v resolve.Version) int {
		t := 0
		if core.Prerelease(v.Version) {
			t += 2
		}

		if v.State == core.Deprecated {
			t++
		}

		return t
	}

	var out []string

	vs := slices.Clone(o.Versions)
	slices.SortFunc(vs, func(x, y resolve.Version) int {
		if d := tier(x) - tier(y); d != 0 {
			return d
		}

		c := core.CompareVersions(x.Version, x.PublishedAt, y.Version, y.PublishedAt)
		if !b.lowest {
			c = -c
		}

		return c
	})

	for _, v := range vs {
		isLocked := b.locked[name] == v.Version
		if !(v.State.Resolvable() || (isLocked && v.State.Fetchable())) {
			continue
		}

		if isLocked && !b.lowest {
			out = append([]string{v.Version}, out...)
		} else if v.State.Resolvable() {
			out = append(out, v.Version)
		}
	}

	for _, v := range vs { // A locked yanked version comes last, unless it is preferred.
		if b.lowest && b.locked[name] == v.Version && v.State == core.Yanked {
			out = append(out, v.Version)
		}
	}

	return out
}

func (b *brute) fits(name core.Name, version string) bool {
	for _, w := range b.wants[name] {
		r, err := semver.ParseRange(w)
		if err != nil || !r.Fits(version, nil) {
			return false
		}
	}

	return true
}

func (b *brute) run(level int) bool {
	if level == len(b.queue) {
		return true
	}

	name := b.queue[level]
	for _, v := range b.candidates(name) {
		b.steps++

		if b.steps > 200_000 {
			return false
		}

		if !b.fits(name, v) {
			continue
		}

		b.chosen[name] = v
		deps := b.shelf.needs[string(name)+" "+v].Dependencies
		n, ok := len(b.queue), true

		for _, d := range slices.Sorted(maps.Keys(deps)) {
			dep := core.Name(d)

			b.wants[dep] = append(b.wants[dep], deps[d])
			if !slices.Contains(b.queue, dep) {
				b.queue = append(b.queue, dep)
			}

			if at := b.chosen[dep]; at != "" && !b.fits(dep, at) {
				ok = false
			}
		}

		if ok && b.run(level+1) {
			return true
		}

		b.queue = b.queue[:n]
		for d := range deps {
			b.wants[core.Name(d)] = b.wants[core.Name(d)][:len(b.wants[core.Name(d)])-1]
		}

		delete(b.chosen, name)
	}

	return false
}

// graph generates a small hub as text.
func graph(r *rand.Rand) string {
	n := 2 + r.IntN(6)
	versions := []string{"0.1.0", "0.2.0", "1.0.0", "1.1.0", "1.1.1", "1.2.0-beta.1", "2.0.0", "2.1.0", "3.0.0-rc.1"}
	ranges := []string{"*", "^1.0.0", "^2", "~1.1", ">=1.1 <2.1", "1.x || 2.x", "<2", "0.x", "^1.2.0-beta.1", "2.0.0", ">=2", "1.0.0 - 1.1"}

	var lines []string

	for p := range n {
		for _, v := range versions {
			if r.IntN(3) == 0 {
				continue
			}

			line := fmt.Sprintf("p/p%d %s", p, v)

			switch r.IntN(12) {
			case 0:
				line += " yanked"
			case 1:
				line += " deprecated"
			case 2:
				line += " quarantined"
			}

			var deps []string

			for d := range n {
				if (d != p && r.IntN(n) < 2) || r.IntN(40) == 0 {
					deps = append(deps, fmt.Sprintf("p/p%d %s", d, ranges[r.IntN(len(ranges))]))
				}
			}

			if len(deps) > 0 {
				line += " -> " + strings.Join(deps, ", ")
			}

			lines = append(lines, line)
		}

		lines = append(lines, fmt.Sprintf("p/p%d 9.9.9 yanked", p)) // Every server exists.
	}

	return strings.Join(lines, "\n")
}

// TestAgainstBruteForce: on small graphs, the solver gives the same result as trying everything, with all preferences,
// or both find none, and its advice works. The result is always the same.
func TestAgainstBruteForce(t *testing.T) {
	testenv.Slow(t, "compares thousands of cases")

	const rounds = 1500

	solved, refused := 0, 0

	for seed := range rounds {
		r := rand.New(rand.NewPCG(uint64(seed), 7))
		text := graph(r)
		stock := newShelf(t, text)
		b := &brute{shelf: stock, locked: map[core.Name]string{}, lowest: seed%3 == 2, chosen: map[core.Name]string{}, wants: map[core.Name][]string{}}

		var roots []resolve.Root

		for p := range 1 + r.IntN(2) {
			root := resolve.Root{Name: core.Name(fmt.Sprintf("p/p%d", p)), Range: []string{"*", "^1", "^2.0.0", ">=1"}[r.IntN(4)], From: "your project"}
			roots = append(roots, root)
			b.wants[root.Name] = []string{root.Range}
		}

		if seed%3 == 1 {
			for name, o := range stock.offers {
				if r.IntN(2) == 0 {
					b.locked[name] = o.Versions[r.IntN(len(o.Versions))].Version
				}
			}
		}

		for _, kept := range []bool{true, false} { // Locked roots are decided first.
			for _, root := range roots {
				v := b.locked[root.Name]
				if is := v != "" && b.fits(root.Name, v) && slices.Contains(b.candidates(root.Name), v); is == kept {
					b.queue = append(b.queue, root.Name)
				}
			}
		}

		solver := resolve.Solver{Provider: stock}
		if b.lowest {
			solver.Prefer = resolve.PreferLowest
		}

		got, err := solver.Resolve(t.Context(), roots, b.locked)

		again, err2 := solver.Resolve(t.Context(), roots, b.locked)
		if fmt.Sprint(got, detail(err)) != fmt.Sprint(again, detail(err2)) {
			t.Fatalf("seed %d: two answers:\n%v %v\n%v %v", seed, got, detail(err), again, detail(err2))
		}

		want := b.run(0)
		if b.steps > 200_000 {
			continue
		}

		if want != (err == nil) || (err != nil && core.KindOf(err) != core.Conflict) {
			t.Fatalf("seed %d: solver says %v, trying everything says %v\n%s", seed, detail(err), b.chosen, text)
		}

		if err != nil {
			refused++

			checkAdvice(t, seed, solver, roots, b.locked, err.(*core.Error))

			continue
		}

		solved++

		have := map[core.Name]string{}
		for _, c := range got {
			have[c.Name] = c.Version
		}

		if !maps.Equal(have, b.chosen) {
			t.Fatalf("seed %d: %v, trying everything gives %v\n%s", seed, have, b.chosen, text)
		}
	}

	if solved < rounds/10 || refused < rounds/10 {
		t.Errorf("%d solved and %d refused say little", solved, refused)
	}
}

// checkAdvice runs all "mcpm install" commands in a hint.
func checkAdvice(t *testing.T, seed int, s resolve.Solver, roots []resolve.Root, locked map[core.Name]string, e *core.Error) {
	t.Helper()

	if len(e.Issues) == 0 || e.Hint == "" {
		t.Fatalf("seed %d: %s with %d sentences and the hint %q", seed, e, len(e.Issues), e.Hint)
	}

	for line := range strings.SplitSeq(e.Hint, "\n") {
		_, args, ok := strings.Cut(line, "mcpm install ")
		if !ok {
			continue
		}

		next, lock := slices.Clone(roots), maps.Clone(locked)

		for arg := range strings.FieldsSeq(args) {
			if arg == "-D" {
				continue
			}

			name, rng, _ := strings.Cut(strings.TrimPrefix(arg, "@"), "@")

			i := slices.IndexFunc(next, func(r resolve.Root) bool { return string(r.Name) == name })
			if i < 0 {
				t.Fatalf("seed %d: %q speaks of something else", seed, line)
			}

			next[i].Range, next[i].From = rng, ""
			delete(lock, next[i].Name)
		}

		if _, err := s.Resolve(t.Context(), next, lock); err != nil {
			t.Fatalf("seed %d: %q does not help: %s", seed, line, detail(err))
		}
	}
}

// detail returns the complete text of an error.
func detail(err error) string {
	e, ok := err.(*core.Error)
	if !ok {
		return fmt.Sprint(err)
	}

	lines := []string{"error: " + e.Message}
	for _, i := range e.Issues {
		lines = append(lines, "  "+i.Message)
	}

	return strings.Join(append(lines, "hint: "+strings.ReplaceAll(e.Hint, "\n", "\n      ")), "\n")
}
