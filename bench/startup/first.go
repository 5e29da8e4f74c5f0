package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/mirror"
	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// firstStarts measures how long a user with empty caches waits for a PyPI package without a catalog. uvx runs until the
// server has listed its tools. mcpm install starts the server in the sandbox to describe it, and an application then waits for
// mcpm run, so the first answer takes both.
func (p *place) firstStarts(ctx context.Context, registry mirror.Options, names, other string, rounds int) error {
	c, stop, err := p.withMirror(ctx, registry)
	if err != nil {
		return err
	}
	defer stop()

	programs := []string{"uvx", filepath.Join(p.dir, "mcpm")}
	if other != "" {
		programs = append(programs, other)
	}

	fmt.Printf("\n## With empty caches, median of %d\n\n", rounds)
	fmt.Print("| package | program | first answer | to uvx | of it, installation | next start |\n|---|---|---|---|---|---|\n")

	for name := range strings.SplitSeq(names, ",") {
		if err := c.mirror.Fill(model.RegistryTypePyPI, name, ""); err != nil {
			return err
		}

		first := map[string][]usage{}
		installs := map[string][]usage{}
		next := map[string][]usage{}

		for round := -1; round < rounds; round++ { // The first round fills the mirror.
			for i := range programs {
				program := programs[(i+round+1)%len(programs)]

				install, cold, again, err := c.firstStart(ctx, program, name)
				if err != nil {
					return fmt.Errorf("%s with %s: %w", name, program, err)
				}

				if round >= 0 {
					first[program] = append(first[program], cold)
					installs[program] = append(installs[program], install)
					next[program] = append(next[program], again)
				}
			}
		}

		wall := func(u usage) time.Duration { return u.wall }

		for i, program := range programs {
			own := first[program]
			uvx := first["uvx"]
			fmt.Printf("| %s | %s | %.2f s | %.2f | %.2f s | %.2f s |\n", name, []string{"uvx", "mcpm", other}[i],
				median(own, wall).Seconds(), median(own, wall).Seconds()/median(uvx, wall).Seconds(),
				median(installs[program], wall).Seconds(), median(next[program], wall).Seconds())
		}
	}

	return nil
}

// firstStart returns the usage of the installation, that until the first answer with empty caches, and that of the next start.
func (c *comparison) firstStart(ctx context.Context, program, name string) (installed, first, next usage, err error) {
	dir, err := os.MkdirTemp(c.dir, "first-*")
	if err != nil {
		return installed, first, next, err
	}
	defer os.RemoveAll(dir)

	if err := os.Mkdir(filepath.Join(dir, "project"), 0o755); err != nil {
		return installed, first, next, err
	}

	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(ctx, program, args...)

		cmd.Dir = filepath.Join(dir, "project")
		cmd.Env = append(c.environ(filepath.Join(dir, "home")), "MCPM_SANDBOX=")

		return cmd
	}

	if program == "uvx" {
		first, err = listTools(ctx, command(name))
		next, again := listTools(ctx, command(name))

		return installed, first, next, cmp.Or(err, again)
	}

	install := command("install", "--yes", "--no-hosts", "--direct", "pypi:"+name)
	begun := time.Now()
	if out, err := install.CombinedOutput(); err != nil {
		return installed, first, next, fmt.Errorf("%w: %s", err, out)
	}

	installed = usage{wall: time.Since(begun)}

	first, err = listTools(ctx, command("run", core.Nickname("pypi:"+name)))
	if err != nil {
		return installed, first, next, err
	}

	first.wall += installed.wall
	next, err = listTools(ctx, command("run", core.Nickname("pypi:"+name)))

	return installed, first, next, err
}

// listTools returns the time until a server has listed its tools.
func listTools(ctx context.Context, cmd *exec.Cmd) (usage, error) {
	begun := time.Now()

	s, err := mcp.NewClient(&mcp.Implementation{Name: "startup", Version: "1"}, nil).Connect(ctx, &mcp.CommandTransport{Command: cmd}, nil)
	if err != nil {
		return usage{}, err
	}

	_, err = s.ListTools(ctx, nil)
	u := usage{wall: time.Since(begun)}

	_ = s.Close()

	return u, err
}
