package pypi

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// TestLockFitsEverywhere: for random indexes with conditions about systems and versions of Python, the lock made on Linux
// has a valid choice for every other interpreter that has one.
func TestLockFitsEverywhere(t *testing.T) {
	testenv.Slow(t, "compares thousands of cases")

	fits, left := 0, 0

	others, err := commonTargets()
	if err != nil {
		t.Fatal(err)
	}

	for seed := range uint64(60) {
		text := conditional(seed)
		w, _ := parseWorld(text)
		e, _ := serve(t, w)

		l, err := e.Resolve(t.Context(), Package{Name: "a"})
		if err != nil {
			continue
		}

		for _, other := range others {
			problem := invalid(t, w, here(t, l, other.python), other)
			if problem == "" {
				fits++
				continue
			}

			there := &Engine{Fetch: e.Fetch, Indexes: e.Indexes, Python: other.python}
			if _, err := there.Resolve(t.Context(), Package{Name: "a", Version: l.Version}); err != nil {
				left++
				continue
			}

			t.Errorf("seed %d, %s: %s\n%s\n%s", seed, other, problem, here(t, l, other.python), text)
		}
	}

	t.Logf("%d fit, %d have no solution", fits, left)

	if fits < 1000 {
		t.Error("too few solutions to prove anything")
	}
}

// invalid returns what is wrong with the packages for an interpreter, or "".
func invalid(t *testing.T, w world, packages string, on *target) string {
	t.Helper()

	chosen, needed := map[string]string{}, map[string]bool{"a": true}

	for one := range strings.SplitSeq(packages, ", ") {
		name, version, _ := strings.Cut(one, " ")
		if chosen[name] != "" {
			return "two versions of " + name
		}

		chosen[name] = version
	}

	for name, version := range chosen {
		o := w[name+" "+version]
		if !on.supports(o.python) {
			return name + " needs another Python"
		}

		if len(o.tags) > 0 && !strings.Contains(strings.Join(o.tags, " "), on.python.ABIs[0]) {
			return name + " has no wheel"
		}

		for _, need := range o.needs {
			r := requirement(t, need)
			if !r.Marker.True(on.python.Markers, "") {
				continue
			}

			needed[r.Name] = true

			if chosen[r.Name] == "" || !r.Range.Contains(version508(t, chosen[r.Name])) {
				return name + " needs " + need
			}
		}
	}

	if len(needed) != len(chosen) {
		return "packages that nothing needs"
	}

	return ""
}

// conditional returns an index whose dependencies have markers, and whose releases support some versions of Python.
func conditional(seed uint64) string {
	r := rand.New(rand.NewPCG(seed, 28))
	markers := []string{
		"", "", "; sys_platform=='win32'", "; sys_platform!='win32'", "; python_version<'3.12'",
		"; python_version>='3.13'", "; platform_machine=='arm64'", "; python_full_version<'3.12.4'",
	}

	var b strings.Builder

	for _, name := range strings.Split("abcdefg", "") {
		for v := 1; v <= 4; v++ {
			fmt.Fprintf(&b, "%s %d.0", name, v)

			switch r.IntN(6) {
			case 0:
				fmt.Fprintf(&b, " python>=3.%d", 9+r.IntN(5))
			case 1:
				fmt.Fprintf(&b, " python<3.%d", 12+r.IntN(4))
			case 2:
				for minor := firstMinor + r.IntN(3); minor <= lastMinor; minor++ {
					fmt.Fprintf(&b, " tag:cp3%d-none-any", minor)
				}
			}

			b.WriteString(" |")

			separator := " "

			for _, other := range strings.Split("bcdefg", "") {
				if other > name && r.IntN(5) < 2 {
					fmt.Fprintf(&b, "%s%s%s%d%s", separator, other, []string{">=", "<=", "!="}[r.IntN(3)], 1+r.IntN(3), markers[r.IntN(len(markers))])

					separator = " & "
				}
			}

			b.WriteString("\n")
		}
	}

	return b.String()
}
