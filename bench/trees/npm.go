package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

// npmRegistry is the URL of an npm registry.
type npmRegistry string

func (r npmRegistry) compare(name, version string) (comparison, error) {
	version = cmp.Or(version, "latest")

	theirs, err := byNPM(string(r), name, version)
	if err != nil {
		return comparison{}, fmt.Errorf("npm: %w", err)
	}

	ours, err := byMCPM(string(r), name, version)
	if err != nil {
		return comparison{}, fmt.Errorf("mcpm: %w", err)
	}

	return compareMaps(ours, theirs, "npm"), nil
}

// described returns the version of each package by path, with its digest and whether it is optional or a peer.
func described(packages map[string]json.RawMessage) map[string]string {
	out := map[string]string{}

	for at, raw := range packages {
		var p struct {
			Version, Integrity string
			Optional, Peer     bool
			HasInstallScript   bool
			Extraneous         bool // Extraneous marks a package that is listed, but not installed.
		}

		if json.Unmarshal(raw, &p) != nil || at == "" || p.Extraneous {
			continue
		}

		out[at] = fmt.Sprintf("%s %.20s optional=%t peer=%t script=%t", p.Version, p.Integrity, p.Optional, p.Peer, p.HasInstallScript)
	}

	return out
}

func byNPM(registry, id, version string) (map[string]string, error) {
	dir, err := os.MkdirTemp("", "trees-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	raw, err := json.Marshal(map[string]any{"name": "mcpm", "version": "0.0.0", "private": true, "dependencies": map[string]string{id: version}})
	if err != nil {
		return nil, err
	}

	if err := os.WriteFile(filepath.Join(dir, "package.json"), raw, 0o600); err != nil {
		return nil, err
	}

	cmd := exec.Command("npm", "install", "--package-lock-only", "--ignore-scripts",
		"--omit=dev", "--no-audit", "--no-fund", "--loglevel=error", "--registry="+registry)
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

func byMCPM(registry, id, version string) (map[string]string, error) {
	dir, err := os.MkdirTemp("", "trees-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	node, err := exec.Command("node", "--version").Output()
	if err != nil {
		return nil, err
	}

	cpu := map[string]string{"amd64": "x64"}[runtime.GOARCH]

	e := &npm.Engine{
		Fetch: &fetch.Client{HTTP: http.DefaultClient}, Config: npm.ReadConfig([]string{"npm_config_registry=" + registry}, "", ""),
		Store: contentstore.Store{Dir: dir},
		Host:  npm.Host{OS: runtime.GOOS, CPU: cpu, Libc: "glibc", Node: func() string { return strings.TrimSpace(strings.TrimPrefix(string(node), "v")) }},
	}

	packages, err := e.Resolve(context.Background(), id, version)

	return described(packages), err
}
