package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/modelcontextprotocol/registry/pkg/model"
)

// tool is a package manager.
type tool struct {
	name    string
	kind    string // kind is the type of package that the tool installs, or "" for all.
	program string
	args    []string
}

func (t tool) installs(kind string) bool { return t.kind == "" || t.kind == kind }

// findTools returns the package managers of this machine, and installs pnpm and bun in dir. The benchmark leaves out
// missing ones and says so.
func findTools(ctx context.Context, p *place, dir string) []tool {
	bin := filepath.Join(dir, "node_modules", ".bin")

	// pnpm 11 needs Node.js 22.
	for name, version := range map[string]string{"pnpm": "10", "bun": "1"} {
		if _, err := os.Stat(filepath.Join(bin, name)); err == nil {
			continue
		}

		install := exec.CommandContext(ctx, "npm", "install", "--prefix", dir, "--no-audit", "--no-fund", "--loglevel=error", name+"@"+version)
		if out, err := install.CombinedOutput(); err != nil {
			fmt.Printf("cannot install %s: %v: %s\n", name, err, out)
		}
	}

	var found []tool

	for _, t := range []tool{
		// The others start nothing either.
		{name: "mcpm", program: filepath.Join(p.dir, "mcpm"), args: []string{"install", "--yes", "--no-hosts", "--no-start"}},
		{name: "npm", kind: model.RegistryTypeNPM, program: "npm", args: []string{"install", "--ignore-scripts", "--no-audit", "--no-fund", "--no-progress"}},
		{name: "pnpm", kind: model.RegistryTypeNPM, program: filepath.Join(bin, "pnpm"), args: []string{"add", "--ignore-scripts"}},
		{name: "bun", kind: model.RegistryTypeNPM, program: filepath.Join(bin, "bun"), args: []string{"add", "--ignore-scripts"}},
		{name: "uv", kind: model.RegistryTypePyPI, program: "uv", args: []string{"pip", "install", "--python", "python3", "--target", "site"}},
	} {
		out, err := exec.CommandContext(ctx, t.program, "--version").Output()
		if err != nil {
			fmt.Printf("%s is left out: %v\n", t.name, err)
			continue
		}

		fmt.Printf("%s: %s", t.name, out)

		found = append(found, t)
	}

	return found
}

// command returns the command that installs a case. Registries are options where possible, because they have priority
// over all files and variables.
func (t tool) command(mirror string, x installCase) []string {
	command := append([]string{t.program}, t.args...)

	if t.kind == "" {
		return append(command, x.servers...)
	}

	if t.kind == model.RegistryTypeNPM {
		command = append(command, "--registry="+mirror+"/npm/")
	}

	for _, p := range x.packages {
		if t.kind == model.RegistryTypeNPM {
			command = append(command, p.Identifier+"@"+p.Version)
		} else {
			command = append(command, p.Identifier+"=="+p.Version)
		}
	}

	return command
}
