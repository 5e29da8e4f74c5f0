package hostconfig

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/store"
)

func TestCommandOutlastsUpgrades(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("creating links needs a privilege")
	}

	for _, c := range []struct{ exe, link, want string }{
		{"tools/mcpm", "", "tools/mcpm"},
		{"brew/Cellar/mcpm/1.0.0/bin/mcpm", "brew/bin/mcpm", "brew/bin/mcpm"},
		{"store/abc-mcpm-1.0.0/bin/mcpm", "path/mcpm", "path/mcpm"},
		{"opt/mcpm/v4/mcpm", "path/mcpm", "path/mcpm"},
		{"stow/mcpm/bin/mcpm", "path/mcpm", "path/mcpm"},
		{"opt/mcpm-312e06ac", "path/mcpm", "path/mcpm"},
		{"opt/blue/mcpm", "typed/mcpm", "typed/mcpm"},
		{"opt/mcpm/2/mcpm", "", "home/bin/mcpm"},
		{"scoop/apps/mcpm/1.0.0/mcpm", "scoop/apps/mcpm/current/mcpm", "scoop/apps/mcpm/current/mcpm"},
		{"mise/installs/mcpm/1.0.0/mcpm", "", "home/bin/mcpm"},
		{"nvm/versions/node/v20.1.0/lib/node_modules/mcpm/mcpm", "", "home/bin/mcpm"},
	} {
		dir := t.TempDir()
		p := Program{Exe: filepath.Join(dir, c.exe), Invoked: filepath.Join(dir, "typed", "mcpm"), Machine: store.Machine{
			Home:   func() (store.Home, error) { return store.Home{Dir: filepath.Join(dir, "home")}, nil },
			Getenv: func(string) string { return filepath.Join(dir, "path") },
		}}

		if err := store.WriteFile(p.Exe, []byte("program"), 0o755); err != nil {
			t.Fatal(err)
		}

		if c.link != "" {
			link := filepath.Join(dir, c.link)
			if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
				t.Fatal(err)
			}

			if err := os.Symlink(p.Exe, link); err != nil {
				t.Fatal(err)
			}
		}

		if err := p.Provide(); err != nil {
			t.Fatal(err)
		}

		if got := p.Command(); got != filepath.Join(dir, c.want) || !isFile(got) {
			t.Errorf("%s: got %s, want the file %s", c.exe, got, c.want)
		}
	}
}

func TestCommandKeepsAShim(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("shims are shell scripts")
	}

	dir := t.TempDir()
	shim := filepath.Join(dir, "path", "mcpm")
	p := Program{Exe: filepath.Join(dir, "opt", "blue", "mcpm"), Machine: store.Machine{
		UserHome: dir,
		Getenv:   func(string) string { return filepath.Dir(shim) },
	}}

	if err := store.WriteFile(p.Exe, []byte("program"), 0o755); err != nil {
		t.Fatal(err)
	}

	for script, want := range map[string]string{
		"#!/bin/sh\nexec " + p.Exe + ` "$@"`:                           shim,
		"#!/usr/bin/env bash\n" + `exec "$HOME/opt/blue/mcpm" "$@"`:    shim,
		"#!/bin/sh\n" + `exec "$(dirname "$0")/../opt/blue/mcpm" "$@"`: shim,
		"#!/bin/sh\nexec /opt/another/mcpm":                            p.Exe,
		"#!/usr/bin/env node\nrun('" + p.Exe + "')":                    p.Exe,
	} {
		if err := store.WriteFile(shim, []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}

		if got := p.Command(); got != want {
			t.Errorf("%q: got %s, want %s", script, got, want)
		}
	}
}
