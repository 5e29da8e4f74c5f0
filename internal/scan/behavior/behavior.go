// Package behavior starts a server in the sandbox among decoy secrets, calls its tools, and compares what it tries to
// reach with what it declares. The server has no network and sees no real file of the user, whatever it declares.
package behavior

import (
	"context"
	"errors"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/gateway"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/launcher"
	"github.com/mcphub/mcphub/internal/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/manifest"
	"github.com/mcphub/mcphub/internal/packages"
	"github.com/mcphub/mcphub/internal/report"
	"github.com/mcphub/mcphub/internal/sandbox"
	"github.com/mcphub/mcphub/internal/scan"
	"github.com/mcphub/mcphub/internal/scan/prepare"
	"github.com/mcphub/mcphub/internal/values"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const (
	maxEntries = 4 // of a manifest that are started
	maxStarts  = 4 // of an entry that crashes
	runTime    = 90 * time.Second
)

// Check returns the check for a prepared server. It adds what the server lists to the target, so it comes before the check
// of texts.
func Check(p *prepare.Preparer, s *prepare.Subject) scan.Check {
	return scan.Check{Name: "behavior", Group: scan.Behavior, Run: func(ctx context.Context, t *scan.Target) (all []scan.Finding, err error) {
		keys, err := entries(t)
		if err != nil {
			return nil, err
		}

		for _, key := range keys {
			found, failure := observe(ctx, p, s, t, key)
			if all = append(all, found...); failure != nil {
				err, t.Unlisted = failure, failure.Error()
			}
		}

		return all, err
	}}
}

// entries returns the ways to start a server that can be observed.
func entries(t *scan.Target) (keys []string, err error) {
	err = scan.NothingToCheck("it runs on another machine")

	for _, key := range slices.Sorted(maps.Keys(t.Manifest.Servers)) {
		spec := t.Manifest.Servers[key]
		if spec.Command == "" && spec.Package == nil {
			continue
		}

		if _, image, _ := packages.ImageIn(t.Manifest, spec); image {
			err = scan.Skip("what a container does cannot be observed")
		} else if spec.URL != "" || spec.Package != nil && spec.Package.Transport.URL != "" {
			err = scan.Skip("only servers that use stdio are started")
		} else {
			keys = append(keys, key)
		}
	}

	switch {
	case len(t.Manifest.Servers) == 0:
		return nil, scan.Skip("it has no command that starts it")
	case len(keys) == 0:
		return nil, err
	case len(keys) > maxEntries:
		return nil, scan.Skip("it has %d ways to start; the limit is %d", len(keys), maxEntries)
	case runtime.GOOS != "linux":
		return nil, scan.Skip("servers can only be observed on Linux")
	}

	return keys, t.NeedFiles(scan.Bundle, scan.NPM, scan.PyPI, scan.MCPB)
}

// observe runs one entry until all its tools were called.
func observe(ctx context.Context, p *prepare.Preparer, s *prepare.Subject, t *scan.Target, key string) ([]scan.Finding, error) {
	dir, err := os.MkdirTemp(p.Temp, "decoys-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	w, err := newWorld(dir)
	if err != nil {
		return nil, err
	}

	o := &observation{world: w, target: t, declared: prepare.Only(t.Manifest, key)}

	server, err := o.launch(ctx, p.Packages, s)
	if err != nil {
		return nil, scan.Skip("it could not be started: %v", err)
	}

	run, cancel := context.WithTimeout(ctx, runTime)
	defer cancel()

	for start := 0; start < maxStarts && !o.finished && err == nil; start++ {
		_, err = gateway.Explore(run, server, nil, "mcpm", p.Version, func(session *mcp.ClientSession, r *gateway.Report) { o.exercise(run, session, r) })
	}

	switch found := o.findings(); {
	case errors.Is(err, sandbox.ErrUnsupported):
		return found, scan.Skip("this machine has no sandbox; mcpm doctor shows why")
	case err != nil && o.first == nil: // what it tried until then still counts
		return found, scan.Skip("it did not start without real settings and a network")
	case !o.finished:
		return found, scan.Skip("it answered only %d of %d calls", o.next, len(o.calls))
	default:
		return found, nil
	}
}

// launch returns the server in its sandbox, which reports to o.
func (o *observation) launch(ctx context.Context, pm *packages.Manager, s *prepare.Subject) (*gateway.Server, error) {
	m, err := pm.Ready(o.declared, s.Locked)
	if err != nil {
		return nil, err
	}

	o.declared = m

	confined := *m
	confined.Permissions = &manifest.Permissions{
		Filesystem: []manifest.PathPermission{{Path: "${workspace}", Access: "write"}}, Subprocess: o.permissions().Subprocess,
	}

	machine, path := pm.Machine, pm.Getenv("PATH")
	machine.UserHome, machine.Dir = o.home, o.workspace
	machine.Environ = func() []string { return []string{"PATH=" + path, "LANG=C.UTF-8"} }
	machine.Getenv = func(name string) string {
		return map[string]string{"PATH": path, "USER": "dev", "TMPDIR": "/tmp"}[name]
	}

	ln := &launcher.Launcher{Machine: machine, OS: runtime.GOOS, Packages: pm, Values: &values.Store{Machine: machine, Report: report.Silent}, Report: report.Silent}
	project := install.Project{Dir: o.workspace}
	options := launcher.Options{Bundle: s.Bundle, Packed: s.Locked, Confined: true, Fleeting: true, Values: map[string]string{}}

	_, inputs, err := ln.Inputs(project, &confined, "")
	if err != nil {
		return nil, err
	}

	for _, in := range inputs {
		delete(o.env, in.Name) // the server is meant to get it

		if in.Required && in.Default == "" {
			options.Values[in.Name], options.InArgs = o.setting(in), append(options.InArgs, in.Name)
		}
	}

	l, err := ln.Launch(ctx, project, o.target.Name, &confined, options)
	if err != nil {
		return nil, err
	}

	if l.Server == nil || l.Server.Sandbox == nil || l.Server.Sandbox.Container != nil || l.Server.Remote() {
		return nil, errors.New("it needs values, a container, or a port")
	}

	sandboxpolicy.SetPath(l.Server, path) // so that programs are found, and their start is seen
	o.attach(l.Server)

	return l.Server, nil
}

// attach shows the decoys to a server, and records what it tries.
func (o *observation) attach(s *gateway.Server) {
	p := o.permissions()
	for _, name := range slices.Concat(p.Environment, p.Secrets) {
		delete(o.env, name)
	}

	for _, name := range slices.Sorted(maps.Keys(o.env)) {
		if !slices.ContainsFunc(s.Env, func(kv string) bool { return strings.HasPrefix(kv, name+"=") }) {
			s.Env = append(s.Env, name+"="+o.env[name])
		}
	}

	spec := s.Sandbox
	spec.Hidden = slices.DeleteFunc(spec.Hidden, func(path string) bool { return within(path, o.home) })

	for _, path := range o.paths() {
		spec.Mounts = append(spec.Mounts, sandbox.Mount{Path: path})
	}

	o.own, o.program = slices.Concat(s.Reads, s.Writes), s.Command
	spec.Learn, spec.Denied = &sandbox.Learn{Quiet: o.own, Saw: o.saw, Passed: func(string, string) {}}, o.denied
}

func (o *observation) permissions() manifest.Permissions {
	if o.declared.Permissions == nil {
		return manifest.Permissions{}
	}

	return *o.declared.Permissions
}
