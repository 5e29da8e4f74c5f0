// Command trees compares the dependency trees that mcpm chooses with those of npm, for the packages of the starter
// catalog or those named. Both ask the same registry.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/catalogs"
	"github.com/mcphub/mcphub/internal/install/contentstore"
	"github.com/mcphub/mcphub/internal/manifest"
	"github.com/mcphub/mcphub/internal/packages/fetch"
	"github.com/mcphub/mcphub/internal/packages/npm"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

func main() {
	registry := flag.String("npm", os.Getenv("npm_config_registry"), "`URL` of an npm registry, such as that of bench/mirror")
	verbose := flag.Bool("v", false, "print all differences")

	flag.Parse()

	if err := run(*registry, *verbose, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "trees:", err)
		os.Exit(1)
	}
}

func run(registry string, verbose bool, names []string) error {
	if registry == "" {
		return errors.New("start a registry with go run ./bench/mirror, and name it with -npm")
	}

	if len(names) == 0 {
		var err error
		if names, err = starter(); err != nil {
			return err
		}
	}

	equal, total, same := 0, 0, 0

	for _, name := range names {
		theirs, err := byNPM(registry, name)
		if err != nil {
			fmt.Printf("%-60s npm: %v\n", name, err)
			continue
		}

		ours, err := byMCPM(registry, name)
		if err != nil {
			fmt.Printf("%-60s mcpm: %v\n", name, err)
			continue
		}

		var lines []string

		for _, at := range union(ours, theirs) {
			total++

			if ours[at] == theirs[at] {
				same++
				continue
			}

			lines = append(lines, fmt.Sprintf("    %s: npm %q, mcpm %q", at, theirs[at], ours[at]))
		}

		fmt.Printf("%-60s %d packages, %d different\n", name, len(theirs), len(lines))

		if !verbose {
			lines = lines[:min(len(lines), 5)]
		}

		for _, line := range lines {
			fmt.Println(line)
		}

		if len(lines) == 0 {
			equal++
		}
	}

	fmt.Printf("%d of %d trees and %d of %d packages are equal\n", equal, len(names), same, total)

	return nil
}

// starter returns the npm packages of the starter catalog: NAME@VERSION.
func starter() ([]string, error) {
	entries, err := catalogs.Starter()
	if err != nil {
		return nil, err
	}

	var out []string

	for _, e := range entries {
		m, _, err := manifest.Parse(e.Version.Manifest)
		if err != nil {
			return nil, err
		}

		for _, spec := range m.Servers {
			if p := spec.Package; p != nil && p.RegistryType == model.RegistryTypeNPM {
				out = append(out, p.Identifier+"@"+p.Version)
			}
		}
	}

	slices.Sort(out)

	return slices.Compact(out), nil
}

func split(name string) (string, string) {
	if i := strings.LastIndexByte(name, '@'); i > 0 {
		return name[:i], name[i+1:]
	}

	return name, "latest"
}

// described returns the version of each package by path, with its digest and whether it is optional or a peer.
func described(packages map[string]json.RawMessage) map[string]string {
	out := map[string]string{}

	for at, raw := range packages {
		var p struct {
			Version, Integrity string
			Optional, Peer     bool
			HasInstallScript   bool
			Extraneous         bool // listed, but not installed
		}

		if json.Unmarshal(raw, &p) != nil || at == "" || p.Extraneous {
			continue
		}

		out[at] = fmt.Sprintf("%s %.20s optional=%t peer=%t script=%t", p.Version, p.Integrity, p.Optional, p.Peer, p.HasInstallScript)
	}

	return out
}

func byNPM(registry, name string) (map[string]string, error) {
	dir, err := os.MkdirTemp("", "trees-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	id, version := split(name)

	raw, err := json.Marshal(map[string]any{"name": "mcpm", "version": "0.0.0", "private": true, "dependencies": map[string]string{id: version}})
	if err != nil {
		return nil, err
	}

	if err := os.WriteFile(filepath.Join(dir, "package.json"), raw, 0o600); err != nil {
		return nil, err
	}

	cmd := exec.Command("npm", "install", "--package-lock-only", "--ignore-scripts", "--omit=dev", "--no-audit", "--no-fund", "--loglevel=error", "--registry="+registry)
	cmd.Dir = dir

	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%w: %.300s", err, out)
	}

	if raw, err = os.ReadFile(filepath.Join(dir, "package-lock.json")); err != nil {
		return nil, err
	}

	var lock struct {
		Packages map[string]json.RawMessage `json:"packages"`
	}
	if err := json.Unmarshal(raw, &lock); err != nil {
		return nil, err
	}

	return described(lock.Packages), nil
}

func byMCPM(registry, name string) (map[string]string, error) {
	dir, err := os.MkdirTemp("", "trees-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	node, err := exec.Command("node", "--version").Output()
	if err != nil {
		return nil, err
	}

	id, version := split(name)
	cpu := map[string]string{"amd64": "x64"}[runtime.GOARCH]

	e := &npm.Engine{
		Fetch: &fetch.Client{HTTP: http.DefaultClient}, Config: npm.ReadConfig([]string{"npm_config_registry=" + registry}, "", ""),
		Store: contentstore.Store{Dir: dir}, Host: npm.Host{OS: runtime.GOOS, CPU: cpu, Libc: "glibc", Node: func() string { return strings.TrimSpace(strings.TrimPrefix(string(node), "v")) }},
	}

	packages, err := e.Resolve(context.Background(), id, version)

	return described(packages), err
}

func union(a, b map[string]string) []string {
	var out []string
	for at := range a {
		out = append(out, at)
	}

	for at := range b {
		if _, ok := a[at]; !ok {
			out = append(out, at)
		}
	}

	slices.Sort(out)

	return out
}
