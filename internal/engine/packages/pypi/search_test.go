package pypi

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages/pypi/wheel"
	"github.com/mcphub/mcphub/internal/format/pep508"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// TestSearchLikeBruteForce: for random indexes, a solution is found if and only if one exists, and it is valid.
func TestSearchLikeBruteForce(t *testing.T) {
	testenv.Slow(t, "compares thousands of cases")

	solved := 0

	for seed := range uint64(500) {
		text := random(1000+seed, []string{""})
		w, _ := parseWorld(text)
		e, _ := serve(t, w)

		l, err := e.Resolve(t.Context(), Package{Name: "a", With: []string{"b"}})
		if want := exists(t, w, map[string]string{"a": "", "b": ""}, nil); want != (err == nil) {
			t.Fatalf("seed %d: a solution exists: %t, but the search says %v\n%s", seed, want, err, text)
		}

		if err != nil {
			continue
		}

		solved++

		chosen := map[string]string{}

		for one := range strings.SplitSeq(here(t, l, linux()), ", ") {
			name, version, _ := strings.Cut(one, " ")
			chosen[name] = version
		}

		needed := map[string]bool{"a": true, "b": true}

		for name, version := range chosen {
			for _, need := range w[name+" "+version].needs {
				r := requirement(t, need)
				needed[r.Name] = true

				if chosen[r.Name] == "" || !r.Range.Contains(version508(t, chosen[r.Name])) {
					t.Errorf("seed %d: %s %s needs %s: %v", seed, name, version, need, chosen)
				}
			}
		}

		if len(needed) != len(chosen) {
			t.Errorf("seed %d: chose %v, but needs %v", seed, chosen, slices.Sorted(maps.Keys(needed)))
		}
	}

	t.Logf("%d of 500 have a solution", solved)
}

func requirement(t *testing.T, text string) pep508.Requirement {
	t.Helper()

	r, err := pep508.ParseRequirement(text)
	if err != nil {
		t.Fatal(err)
	}

	return r
}

func version508(t *testing.T, text string) pep508.Version {
	t.Helper()

	v, err := pep508.ParseVersion(text)
	if err != nil {
		t.Fatal(err)
	}

	return v
}

// exists tries all combinations. open has the projects that still need a release, with "" as their value.
func exists(t *testing.T, w world, chosen map[string]string, ranges []pep508.Requirement) bool {
	t.Helper()

	next := ""

	for _, name := range slices.Sorted(maps.Keys(chosen)) {
		if chosen[name] == "" {
			next = name
			break
		}
	}

	if next == "" {
		return true
	}

	for key, o := range w {
		name, version, _ := strings.Cut(key, " ")
		if name != next {
			continue
		}

		all := slices.Clone(ranges)
		then := maps.Clone(chosen)
		then[name] = version

		for _, need := range o.needs {
			r := requirement(t, need)
			all = append(all, r)

			if _, known := then[r.Name]; !known {
				then[r.Name] = ""
			}
		}

		fits := !slices.ContainsFunc(all, func(r pep508.Requirement) bool {
			return then[r.Name] != "" && !r.Range.Contains(version508(t, then[r.Name]))
		})
		if fits && exists(t, w, then, all) {
			return true
		}
	}

	return false
}

// TestMarkers: for random solutions, the markers of a project's releases are true exactly where each is needed.
func TestMarkers(t *testing.T) {
	testenv.Slow(t, "compares thousands of cases")

	releases := []*release{{}, {}, {}}

	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 1))
		g := &grid{}
		patches := []int{anyPatch, 3, 2}[:1+r.IntN(3)]

		for minor := firstMinor; minor <= lastMinor; minor++ {
			usual := r.IntN(4)

			for _, patch := range patches {
				for _, system := range wheel.Systems {
					if r.IntN(6) == 0 {
						continue
					}

					x, err := newTarget(wheel.CPython(system, minor, patch))
					if err != nil {
						t.Fatal(err)
					}

					choice := usual
					if r.IntN(5) == 0 {
						choice = r.IntN(4)
					}

					found := map[string]pick{}
					if choice < len(releases) {
						found["a"] = pick{release: releases[choice]}
					}

					g.add(x, found)
				}
			}
		}

		for i, one := range releases {
			text := g.marker("a", one)
			used := slices.ContainsFunc(g.cells, func(c cell) bool { return c.found["a"].release == one })

			if text == "" && !used {
				continue // Lock does not ask for its marker.
			}

			var m *pep508.Marker

			if text != "" {
				var err error
				if m, err = pep508.ParseMarker(text); err != nil {
					t.Fatal(err)
				}
			}

			for _, c := range g.cells {
				if got := m.True(c.python, ""); got != (c.found["a"].release == one) {
					t.Fatalf("seed %d: release %d is needed for %v 3.%d.%d: %t, but its marker is %s", seed, i, c.system, c.minor, c.patch, !got, text)
				}
			}
		}
	}
}

// TestLock: the usual reasons for markers have short ones, and all files have their hashes.
func TestLock(t *testing.T) {
	w, _ := parseWorld(`
		a 1.0 | w; sys_platform == 'win32' & old; python_version < '3.11' & patch; python_full_version < "3.11.3" & n & cpu; platform_machine == 'arm64' & pre; sys_platform == 'win32'
		w 1.0
		old 1.0
		patch 1.0
		cpu 1.0
		n 1.0 python>=3.8
		n 2.0 python>=3.11
		n 3.0 python>=3.12
		pre 1.0 python<3.14
		pre 2.0rc1`)
	e, _ := serve(t, w)

	l, err := e.Resolve(t.Context(), Package{Name: "a"})
	if err != nil {
		t.Fatal(says(err))
	}

	got := map[string]string{}

	for key, raw := range l.Packages {
		text := string(raw)
		got[key] = text[strings.Index(text, "]")+1:]

		if !strings.HasPrefix(text, `{"hashes":["sha256:`) {
			t.Errorf("%s: %s", key, text)
		}
	}

	want := map[string]string{
		"a":     `,"version":"1.0"}`,
		"w":     `,"marker":"sys_platform == 'win32'","version":"1.0"}`,
		"old":   `,"marker":"python_full_version < '3.11'","version":"1.0"}`,
		"patch": `,"marker":"python_full_version < '3.11.3'","version":"1.0"}`,
		"cpu":   `,"marker":"sys_platform == 'darwin' and platform_machine == 'arm64'","version":"1.0"}`,
		"pre":   `,"marker":"python_full_version < '3.14' and sys_platform == 'win32'","version":"1.0"}`,
		"n":     `,"marker":"python_full_version < '3.11'","version":"1.0"}`,
		"n 2.0": `,"marker":"python_full_version >= '3.11'","version":"2.0"}`,
	}

	want["pre 2.0rc1"] = `,"marker":"python_full_version >= '3.14' and sys_platform == 'win32'","version":"2.0rc1"}`
	if !maps.Equal(got, want) {
		t.Errorf("locked %v\nwant   %v", got, want)
	}

	if l.Version != "1.0" {
		t.Errorf("version %s", l.Version)
	}
}
