package runcmd

import (
	"context"
	"slices"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/relay"
	"github.com/mcphub/mcphub/internal/mcpm/roster"
)

// members starts the servers of a gateway as the flags say. It implements roster.Servers.
type members struct {
	o      *gatewayOptions
	roster *roster.Roster
	now    []gateway.Member

	ctx    context.Context
	shared map[core.Name]bool
	once   map[string]*gateway.Shared // once is indexed by name and stamp.

	gate      *admission.Gate
	recalled  map[core.Name]bool
	guards    *relay.Guards
	launching sync.Mutex // launching lets only one server at a time use the settings and the keychain.
}

func newMembers(ctx context.Context, o *gatewayOptions, gate *admission.Gate) (*members, error) {
	h, err := o.Store()
	if err != nil {
		return nil, err
	}

	scopes, err := o.Machine().Scopes(o.global || o.AtHome())
	if err != nil {
		return nil, err
	}

	m := &members{
		o:        o,
		ctx:      ctx,
		gate:     gate,
		recalled: map[core.Name]bool{},
		guards:   o.Guards(),
		once:     map[string]*gateway.Shared{},
	}
	m.roster = &roster.Roster{Home: h, UserHome: o.Env.UserHome, Dir: o.Dir, Getenv: o.Getenv, Project: scopes[0], Servers: m, Report: o.IO}

	refs, err := o.Finder().AllInstalled(o.args, o.global)
	if err != nil {
		return nil, err
	}

	for _, r := range refs {
		if r.Given {
			return nil, app.Usage("gateway uses the locked version; omit the version of %s", r.Name)
		}

		in, err := app.FindInstalled(ctx, o.App, r.Name, o.global)
		if err == nil && len(refs) == 1 { // A recalled server is an error only if it is the only one named. Otherwise, it is left out.
			err = gate.Admit(in)
		}

		if err != nil {
			return nil, err
		}

		m.roster.Only = append(m.roster.Only, r.Name)
	}

	if m.shared, err = m.sharedNames(); err != nil {
		return nil, err
	}

	if m.now, err = m.roster.Members(); err != nil {
		return nil, err
	}

	if len(m.now) == 0 && len(m.recalled) > 0 {
		return nil, core.Errorf(admission.RecalledKind, "all servers of this gateway were recalled")
	}

	if len(m.now) == 0 && m.roster.Disabled == 0 {
		scope := ""
		if o.global {
			scope = " -g"
		}

		return nil, core.Errorf(core.NotFound, "no servers are installed").WithHint("mcpm install%s NAME", scope)
	}

	return m, nil
}

// sharedNames returns the servers that --shared names, or nil for all.
func (m *members) sharedNames() (map[core.Name]bool, error) {
	out := map[core.Name]bool{}

	for _, text := range m.o.shared {
		if text == "all" {
			return nil, nil
		}

		refs, err := m.o.Finder().AllInstalled([]string{text}, m.o.global)
		if err != nil {
			return nil, err
		}

		for _, r := range refs {
			if m.roster.Only != nil && !slices.Contains(m.roster.Only, r.Name) {
				return nil, app.Usage("--shared: %s is not part of this gateway", r.Name)
			}

			if _, err := app.FindInstalled(m.ctx, m.o.App, r.Name, m.o.global); err != nil {
				return nil, err
			}

			out[r.Name] = true
		}
	}

	return out, nil
}

// Recalled implements roster.Servers. A recalled server is left out, so that not even its remembered tools reach a model.
func (m *members) Recalled(in *launcher.Installed) error {
	m.launching.Lock()
	defer m.launching.Unlock()

	err := m.gate.Admit(in)
	if core.KindOf(err) != admission.RecalledKind {
		delete(m.recalled, in.Name)
		return nil
	}

	if !m.recalled[in.Name] {
		app.Report(m.o.IO, err, false)
	}

	m.recalled[in.Name] = true

	return err
}

// LoadSecrets implements roster.Servers. It leaves errors to the start of the server.
func (m *members) LoadSecrets(name core.Name) {
	m.launching.Lock()
	defer m.launching.Unlock()

	in, err := m.o.Launcher().Find(name, m.o.global)
	if err != nil {
		return
	}

	secrets, err := m.o.Launcher().SecretsOf(m.ctx, in)
	if err != nil {
		return
	}

	m.guards.Protect(name, secrets)
}

// RecallStamp implements roster.Servers.
func (m *members) RecallStamp() string { return m.gate.Stamp() }

// Rules implements roster.Servers.
func (m *members) Rules(p store.Project, name core.Name, locked *store.Locked) roster.Rules {
	return m.guards.RulesOf(m.roster.Home, p, name, locked)
}

// Opener returns the function that connects a client session to a server, either its own process or the shared one.
func (m *members) Opener(memory *roster.Memory) func(context.Context) (*transport.Conn, error) {
	if m.shared != nil && !m.shared[memory.Name] {
		return func(ctx context.Context) (*transport.Conn, error) {
			in, s, g, err := m.launch(ctx, memory)
			if err != nil {
				return nil, err
			}

			c, err := m.guards.Open(ctx, in, s, g, m.o.IO.Err)
			if err == nil {
				m.o.meters.Conn(ctx, in, s, g, c)
			}

			return c, err
		}
	}

	key := memory.Name.String() + " " + memory.Stamp

	one := m.once[key]
	if one == nil {
		one = &gateway.Shared{Version: app.Version, Open: func() (*transport.Conn, error) { return m.open(m.ctx, memory) }}
		m.once[key] = one
	}

	return func(ctx context.Context) (*transport.Conn, error) {
		in, s, g, err := m.launch(ctx, memory) // Each client has its own guard.
		if err != nil {
			return nil, err
		}

		c, err := one.Join(ctx)
		if err != nil {
			return nil, err
		}

		if g != nil {
			g.Shared()
		}

		m.o.meters.Conn(ctx, in, s, g, c)

		return c, nil
	}
}

// open starts a local server or connects to a remote one. The guard is not in front of it yet.
func (m *members) open(ctx context.Context, memory *roster.Memory) (*transport.Conn, error) {
	in, s, g, err := m.launch(ctx, memory)
	if err != nil {
		return nil, err
	}

	return m.guards.Open(ctx, in, s, g, m.o.IO.Err)
}

// launch prepares the start of a server and its guard, which is nil if it is disabled.
func (m *members) launch(ctx context.Context, memory *roster.Memory) (*launcher.Installed, *transport.Server, *relay.Guard, error) {
	m.launching.Lock()
	defer m.launching.Unlock()

	in, err := app.FindInstalled(m.ctx, m.o.App, memory.Name, m.o.global)
	if err != nil {
		return nil, nil, nil, err
	}

	cleared, err := launcher.Clear(m.gate.Downloaded(), in)
	if err != nil {
		return nil, nil, nil, err
	}

	l, err := m.o.confined.Launch(ctx, m.o.App, cleared, launcher.Options{AllowHTTP: m.o.allowHTTP})
	if err != nil {
		return nil, nil, nil, err
	}

	memory.Started(roster.Start{Entry: l.Key, Remote: l.Server.Command == "", Variables: launcher.Variables(in.Manifest, l.Spec)})

	g, err := m.guards.For(in, l)
	if err != nil {
		return nil, nil, nil, err
	}

	g.Confined(m.o.Launcher().Supervise(in, l))

	return in, l.Server, g, nil
}
