// Command compare compares the releases that mcpm chooses for PyPI packages with those of uv, and the installed files with
// those that mcpm left when it still used uv. Both use the same index:
//
//	go run ./bench/mirror &
//	go run ./internal/packages/pypi/compare -index http://127.0.0.1:18200/simple mcp-server-time@2026.10.19
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/install/contentstore"
	"github.com/mcphub/mcphub/internal/packages/fetch"
	"github.com/mcphub/mcphub/internal/packages/pypi"
	"github.com/mcphub/mcphub/internal/packages/pypi/pep508"
	"github.com/mcphub/mcphub/internal/packages/pypi/wheel"
)

func main() {
	index := flag.String("index", os.Getenv("UV_DEFAULT_INDEX"), "`URL` of a package index, such as that of bench/mirror")
	python := flag.String("python", "python3", "`program` for which packages are chosen")
	files := flag.Bool("files", true, "also install the packages, and compare their files")

	flag.Parse()

	if *index == "" || flag.NArg() == 0 {
		fmt.Fprintln(os.Stderr, "usage: compare -index URL NAME[@VERSION] ...")
		os.Exit(2)
	}

	same := 0

	for _, name := range flag.Args() {
		equal, err := compare(*index, *python, name, *files)
		if err != nil {
			fmt.Printf("%s: %v\n", name, explain(err))
		}

		if equal {
			same++
		}
	}

	fmt.Printf("%d of %d are the same\n", same, flag.NArg())
}

// explain returns an error with its issues.
func explain(err error) string {
	text := err.Error()

	var e *hub.Error
	if errors.As(err, &e) {
		for _, issue := range e.Issues {
			text += "\n    " + issue.Message
		}
	}

	return text
}

// chosen is a release with its digests.
type chosen struct {
	version string
	hashes  []string
}

func (c chosen) String() string { return fmt.Sprintf("%s with %d files", c.version, len(c.hashes)) }

func compare(index, program, name string, files bool) (bool, error) {
	out, err := exec.Command(program, "-I", "-S", "-c", wheel.Script).Output()
	if err != nil {
		return false, err
	}

	python, err := wheel.ParsePython(out)
	if err != nil {
		return false, err
	}

	dir, err := os.MkdirTemp("", "compare-*")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(dir)

	transport, err := fetch.NewTransport(fetch.Options{UserAgent: "mcpm-compare"})
	if err != nil {
		return false, err
	}

	id, version, _ := strings.Cut(name, "@")
	begun := time.Now()

	e := &pypi.Engine{
		Fetch: &fetch.Client{HTTP: &http.Client{Transport: transport}}, Indexes: []pypi.Index{{URL: index}}, Python: python,
		Store: contentstore.Store{Dir: dir + "/store"},
	}
	defer e.Close()

	lock, err := e.Resolve(context.Background(), pypi.Package{Name: id, Version: version})
	if err != nil {
		return false, err
	}

	resolved := time.Since(begun)

	ours, err := here(lock, python)
	if err != nil {
		return false, err
	}

	begun = time.Now()

	theirs, err := byUV(index, program, id, version)
	if err != nil {
		return false, err
	}

	different := differences(ours, theirs, func(a, b chosen) bool { return a.version == b.version && slices.Equal(a.hashes, b.hashes) })
	fmt.Printf("%s: %d packages in %.1f s (uv %.1f s), %d different\n", name, len(theirs), resolved.Seconds(), time.Since(begun).Seconds(), len(different))
	show(different)

	if !files {
		return len(different) == 0, nil
	}

	changed, err := compareFiles(e, id, lock, theirs, index, program, dir)

	return len(different)+changed == 0, err
}

// here returns the packages of a lock that an interpreter needs.
func here(lock *pypi.Lock, python wheel.Python) (map[string]chosen, error) {
	out := map[string]chosen{}

	for key, raw := range lock.Packages {
		var p struct {
			Version, Marker string
			Hashes          []string
		}
		if err := json.Unmarshal(raw, &p); err != nil {
			return nil, err
		}

		if p.Marker != "" {
			m, err := pep508.ParseMarker(p.Marker)
			if err != nil {
				return nil, err
			}

			if !m.True(python.Markers, "") {
				continue
			}
		}

		name, _, _ := strings.Cut(key, " ")
		out[name] = chosen{p.Version, p.Hashes}
	}

	return out, nil
}

// differences returns what differs, sorted by name.
func differences[T any](ours, theirs map[string]T, equal func(a, b T) bool) []string {
	var out []string

	for _, key := range slices.Sorted(maps.Keys(ours)) {
		if other, ok := theirs[key]; !ok {
			out = append(out, fmt.Sprintf("%s: only mcpm has it, %v", key, ours[key]))
		} else if !equal(ours[key], other) {
			out = append(out, fmt.Sprintf("%s: mcpm %v, uv %v", key, ours[key], other))
		}
	}

	for _, key := range slices.Sorted(maps.Keys(theirs)) {
		if _, ok := ours[key]; !ok {
			out = append(out, fmt.Sprintf("%s: only uv has it, %v", key, theirs[key]))
		}
	}

	return out
}

func show(lines []string) {
	for _, line := range lines[:min(len(lines), 10)] {
		fmt.Println("   ", line)
	}
}
