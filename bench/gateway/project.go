package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/bench/launch"
)

const (
	addr          = "127.0.0.1:18191"
	scope         = "io.github.modelcontextprotocol/"
	everything    = scope + "server-everything"
	faultVariable = "BENCH_FAULT" // faultVariable makes this program a faulty server.
)

var (
	working = []string{
		everything, scope + "server-time", scope + "server-memory", scope + "server-filesystem", scope + "server-sequential-thinking",
		scope + "server-fetch", scope + "server-git", "com.microsoft/playwright-mcp", "io.github.upstash/context7", "io.github.nickclyde/duckduckgo-mcp-server",
	}
	faults = []string{"hangs", "crashes"}
)

// project is a directory with the twelve servers, the home of mcpm, and the data of a hub.
type project struct {
	dir, mcpm, mcphub string
	other, token      string
}

func (p *project) path(elem ...string) string {
	return filepath.Join(append([]string{p.dir}, elem...)...)
}

func (p *project) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = p.path("project")
	cmd.Env = append(os.Environ(), "MCPM_HOME="+p.path("home"), "MCPM_REGISTRY=http://"+addr, "MCPM_TOKEN="+p.token)

	return cmd
}

// output runs a program and returns its stdout.
func (p *project) output(ctx context.Context, stdin, program string, args ...string) (string, error) {
	var said strings.Builder

	cmd := p.command(ctx, program, args...)
	cmd.Stdin = strings.NewReader(stdin)
	cmd.Stderr = &said

	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %v: %w: %s", filepath.Base(program), args, err, said.String())
	}

	return strings.TrimSpace(string(out)), nil
}

// prepare installs the servers, unless an earlier run did, and removes what the gateway and the guard remember.
func (p *project) prepare(ctx context.Context) (err error) {
	for _, path := range []*string{&p.dir, &p.mcpm, &p.mcphub, &p.other} {
		if *path == "" {
			continue
		}

		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
	}

	if _, err := os.Stat(p.path("project", "mcpm-lock.json")); err != nil {
		if err := p.install(ctx); err != nil {
			return err
		}
	}

	return errors.Join(os.RemoveAll(p.path("home", "cache", "lists")), os.RemoveAll(p.path("home", "guard")))
}

func (p *project) install(ctx context.Context) error {
	if err := os.MkdirAll(p.path("project"), 0o755); err != nil {
		return err
	}

	data, err := os.MkdirTemp(p.dir, "hub-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(data)

	words := launch.Hub(p.mcphub, addr, data, "--offline")

	hub, err := launch.Start(ctx, p.command(ctx, words[0], words[1:]...), launch.Lists(addr, working...))
	if err != nil {
		return fmt.Errorf("%w; run make build first", err)
	}
	defer hub.Stop()

	if _, err := p.output(ctx, "correct horse battery\n", p.mcphub, "admin", "user", "add", "bench", "--email", "bench@example.com", "--data", data); err != nil {
		return err
	}

	if p.token, err = p.output(ctx, "", p.mcphub, "admin", "key", "bench", "--scope", "publish", "--data", data); err != nil {
		return err
	}

	names := slices.Clone(working)

	for _, fault := range faults {
		if err := p.publish(ctx, fault); err != nil {
			return err
		}

		names = append(names, "@bench/"+fault)
	}

	if _, err := p.output(ctx, "", "git", "init", "--quiet"); err != nil { // server-git needs a repository.
		return err
	}

	_, err = p.output(ctx, "", cmp.Or(p.other, p.mcpm), append([]string{"install", "--yes", "--no-hosts", "--no-start"}, names...)...)

	return err
}

// publish publishes this program as a server with a fault.
func (p *project) publish(ctx context.Context, fault string) error {
	self, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		return err
	}

	manifest := fmt.Sprintf(`{"name": "@bench/%s", "version": "1.0.0", "description": "A server that %[1]s when it starts.", "license": "MIT",
		"servers": {"default": {"transport": "stdio", "command": "bin/server", "env": {%q: %[1]q}}}}`, fault, faultVariable)

	err = errors.Join(
		os.MkdirAll(p.path(fault, "bin"), 0o755),
		os.WriteFile(p.path(fault, "bin", "server"), self, 0o755),
		os.WriteFile(p.path(fault, "mcp.json"), []byte(manifest), 0o644),
	)
	if err != nil {
		return err
	}

	_, err = p.output(ctx, "", p.mcpm, "publish", "-C", p.path(fault), "--no-test")

	return err
}
