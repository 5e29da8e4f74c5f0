// Command nightly scans a sample of the starter catalog as a hub does, each server with an empty store, and estimates how long
// a night's scans of a large catalog take. It also prints the severe findings. It needs bench/mirror; see bench/README.md.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/engine/scan/prepare"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

const catalogSize = 27_000

func main() {
	sandbox.Init()

	n := flag.Int("sample", 10, "number of servers; 0 for all")
	only := flag.String("checks", "", "checks to run, separated by commas (default all)")
	database := flag.String("advisories", "", "path of an advisory database")

	flag.Parse()

	o := checks.Options{Database: *database}
	if *only != "" {
		o.Only = strings.Split(*only, ",")
	}

	if err := run(*n, o); err != nil {
		fmt.Fprintln(os.Stderr, "nightly:", err)
		os.Exit(1)
	}
}

// sample returns servers that consist of one npm or PyPI package, always the same. Their repositories are left out, so that only
// the mirror is asked.
func sample(n int) (all []*manifest.Manifest, err error) {
	entries, err := catalogs.Starter()
	if err != nil {
		return nil, err
	}

	for _, e := range entries {
		m, _, err := manifest.Parse(e.Version.Manifest)
		if err != nil {
			return nil, err
		}

		for _, key := range slices.Sorted(maps.Keys(m.Servers)) {
			if one := prepare.Only(m, key); len(prepare.Named(one)) == 1 {
				one.Repository, all = nil, append(all, one)
				break
			}
		}
	}

	rand.New(rand.NewPCG(1, 1)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })

	return all[:min(len(all), cmp.Or(n, len(all)))], nil
}

func run(n int, o checks.Options) error {
	servers, err := sample(n)
	if err != nil {
		return err
	}

	var (
		sum   time.Duration
		times = map[string][]time.Duration{}
	)

	fmt.Println("| server | packages | seconds | not completed | high or critical |\n|---|---|---|---|---|")

	for _, m := range servers {
		began := time.Now()

		r, err := scanOne(m, o)
		if err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}

		took, kind := time.Since(began), prepare.Named(m)[0].Ecosystem
		sum, times[kind] = sum+took, append(times[kind], took)

		fmt.Printf("| %s | %d | %.1f | %s | %s |\n", m.Name, len(r.Packages), took.Seconds(), gaps(r), severe(r))
	}

	for _, kind := range slices.Sorted(maps.Keys(times)) {
		all := slices.Sorted(slices.Values(times[kind]))
		fmt.Printf("\n%s: median %.1f s, longest %.1f s, of %d servers", kind, all[len(all)/2].Seconds(), all[len(all)-1].Seconds(), len(all))
	}

	hours := sum.Hours() / float64(len(servers)) * catalogSize
	fmt.Printf("\n%d such servers take %.0f hours on one machine like this, or 8 hours on %.0f.\n", catalogSize, hours, math.Ceil(hours/8))

	return nil
}

func scanOne(m *manifest.Manifest, o checks.Options) (*findings.Report, error) {
	dir, err := os.MkdirTemp("", "nightly-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	return checks.Job{Manifest: m.Canonical(), Dir: dir, Options: o}.Run(context.Background(), "bench")
}

func gaps(r *findings.Report) string {
	var all []string

	for _, result := range r.Results {
		if result.Status == findings.NotRun || result.Status == findings.Failed {
			all = append(all, fmt.Sprintf("%s (%.50s)", result.Check, result.Reason))
		}
	}

	return strings.Join(all, ", ")
}

func severe(r *findings.Report) string {
	var all []string

	for _, f := range r.Findings() {
		if f.Severity.Rank() >= core.High.Rank() {
			all = append(all, f.Rule+" at "+f.Where())
		}
	}

	return strings.Join(all, "; ")
}
