// Command trees compares the dependency trees that mcpm chooses with those of npm and uv, for the packages of the starter
// catalog or those named. All ask the same registry:
//
//	go run ./bench/mirror &
//	go run ./bench/trees [npm:NAME@VERSION] [pypi:NAME@VERSION]
package main

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/modelcontextprotocol/registry/pkg/model"
	"golang.org/x/sync/errgroup"
)

// comparison is the result for one package.
type comparison struct {
	packages  int
	different []string
	reason    string // reason explains all differences, or is empty.
}

// sum counts the comparisons of one registry.
type sum struct{ trees, equal, explained, failed, packages, different int }

func main() {
	sandbox.Init() // Source distributions are built in a sandbox.

	mirror := flag.String("mirror", "http://127.0.0.1:18200", "`URL` of bench/mirror")
	python := flag.String("python", "python3", "`program` for which PyPI packages are chosen")
	files := flag.Bool("files", false, "also install PyPI packages, and compare their files")

	flag.Parse()

	err := run(flag.Args(), map[string]func(name, version string) (comparison, error){
		model.RegistryTypeNPM:  npmRegistry(*mirror + "/npm/").compare,
		model.RegistryTypePyPI: index{url: *mirror + "/simple", python: *python, files: *files}.compare,
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, "trees:", err)
		os.Exit(1)
	}
}

func run(names []string, compare map[string]func(name, version string) (comparison, error)) (err error) {
	if len(names) == 0 {
		if names, err = starter(); err != nil {
			return err
		}
	}

	var (
		mu   sync.Mutex
		all  errgroup.Group
		sums = map[string]*sum{model.RegistryTypeNPM: {}, model.RegistryTypePyPI: {}}
	)

	all.SetLimit(3) // A new mirror mostly waits for downloads.

	for _, text := range names {
		kind, name, version := split(text)
		if compare[kind] == nil {
			return fmt.Errorf("%q is not of the form npm:NAME or pypi:NAME", text)
		}

		all.Go(func() error {
			c, err := compare[kind](name, version)

			mu.Lock()
			defer mu.Unlock()

			sums[kind].add(text, c, err)

			return nil
		})
	}

	err = all.Wait()

	fmt.Print("\n| registry | trees | equal | explained | not compared | packages | equal |\n|---|---|---|---|---|---|---|\n")

	for _, kind := range slices.Sorted(maps.Keys(sums)) {
		s := sums[kind]
		fmt.Printf("| %s | %d | %d | %d | %d | %d | %d |\n", kind, s.trees, s.equal, s.explained, s.failed, s.packages, s.packages-s.different)
	}

	return err
}

// add prints a comparison and counts it.
func (s *sum) add(name string, c comparison, err error) {
	s.trees++

	if err != nil {
		s.failed++

		fmt.Printf("%-60s %s\n", name, explain(err))

		return
	}

	s.packages += c.packages
	s.different += len(c.different)

	fmt.Printf("%-60s %d packages, %d different\n", name, c.packages, len(c.different))

	for _, line := range c.different {
		fmt.Println("   ", line)
	}

	switch {
	case len(c.different) == 0:
		s.equal++
	case c.reason != "":
		s.explained++

		fmt.Println("   ", c.reason)
	}
}

// explain returns an error with its issues.
func explain(err error) string {
	text := err.Error()

	var e *core.Error
	if errors.As(err, &e) {
		for _, issue := range e.Issues {
			text += "\n    " + issue.Message
		}
	}

	return text
}

// starter returns the npm and PyPI packages of the starter catalog: TYPE:NAME@VERSION.
func starter() ([]string, error) {
	packages, err := catalogs.StarterPackages()

	var out []string

	for _, p := range packages {
		if p.RegistryType == model.RegistryTypeNPM || p.RegistryType == model.RegistryTypePyPI {
			out = append(out, p.RegistryType+":"+p.Identifier+"@"+p.Version)
		}
	}

	return out, err
}

func split(text string) (kind, name, version string) {
	kind, name, _ = strings.Cut(text, ":")
	if i := strings.LastIndexByte(name, '@'); i > 0 {
		return kind, name[:i], name[i+1:]
	}

	return kind, name, ""
}

// compareMaps compares what mcpm and another tool have, sorted by name.
func compareMaps[T comparable](ours, theirs map[string]T, tool string) comparison {
	both := maps.Clone(ours)
	maps.Copy(both, theirs)

	c := comparison{packages: len(both)}

	for _, key := range slices.Sorted(maps.Keys(both)) {
		a, inOurs := ours[key]
		b, inTheirs := theirs[key]

		switch {
		case !inTheirs:
			c.different = append(c.different, fmt.Sprintf("%s: only mcpm has it, %v", key, a))
		case !inOurs:
			c.different = append(c.different, fmt.Sprintf("%s: only %s has it, %v", key, tool, b))
		case a != b:
			c.different = append(c.different, fmt.Sprintf("%s: mcpm %v, %s %v", key, a, tool, b))
		}
	}

	return c
}
