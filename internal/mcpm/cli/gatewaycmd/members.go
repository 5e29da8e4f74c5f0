package gatewaycmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/authcmd"
	"github.com/mcphub/mcphub/internal/mcpm/cli/guardcmd"
	"github.com/mcphub/mcphub/internal/mcpm/cli/recall"
	"github.com/mcphub/mcphub/internal/mcpm/cli/serverref"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
)

// members are the current servers of a project.
type members struct {
	o       *gatewayOptions
	home    store.Home
	project store.Project
	only    []core.Name // nil for all
	now     []gateway.Member
	seen    string // state of the files when they were read

	ctx    context.Context // of the gateway
	shared map[core.Name]bool
	once   map[string]*gateway.Shared // by name and stamp

	gate      *recall.Gate
	recalled  map[core.Name]bool // those that were reported
	guards    *guardcmd.Guards
	launching sync.Mutex // settings and keychains are used by one server at a time
}

func newMembers(ctx context.Context, o *gatewayOptions, gate *recall.Gate) (*members, error) {
	h, err := o.Store()
	if err != nil {
		return nil, err
	}

	m := &members{o: o, ctx: ctx, home: h, project: h.Global(), gate: gate, recalled: map[core.Name]bool{}, guards: guardcmd.New(o.App), once: map[string]*gateway.Shared{}}
	if !o.global {
		m.project = store.FindProject(o.Dir)
	}

	refs, err := serverref.AllInstalled(o.App, o.args, o.global)
	if err != nil {
		return nil, err
	}

	for _, r := range refs {
		if r.Given {
			return nil, app.Usage("gateway uses the locked version; omit the version of %s", r.Name)
		}

		in, err := app.Startable(ctx, o.App, r.Name, o.global)
		if err == nil && len(refs) == 1 { // one of several is only left out
			err = gate.Admit(in)
		}

		if err != nil {
			return nil, err
		}

		m.only = append(m.only, r.Name)
	}

	if m.shared, err = m.sharedNames(); err != nil {
		return nil, err
	}

	m.seen = m.files()
	if m.now, err = m.read(); err != nil {
		return nil, err
	}

	if len(m.now) == 0 && len(m.recalled) > 0 {
		return nil, core.Errorf(app.RecalledKind, "all servers of this gateway were recalled")
	}

	if len(m.now) == 0 {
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

		refs, err := serverref.AllInstalled(m.o.App, []string{text}, m.o.global)
		if err != nil {
			return nil, err
		}

		for _, r := range refs {
			if m.only != nil && !slices.Contains(m.only, r.Name) {
				return nil, app.Usage("--shared: %s is not part of this gateway", r.Name)
			}

			if _, err := app.Startable(m.ctx, m.o.App, r.Name, m.o.global); err != nil {
				return nil, err
			}

			out[r.Name] = true
		}
	}

	return out, nil
}

// read returns the servers of mcp.json, sorted by name.
func (m *members) read() ([]gateway.Member, error) {
	names := m.only
	if names == nil {
		asked, _, err := store.ReadManifest(m.project)
		if err != nil || asked == nil {
			return nil, err
		}

		specs, err := core.ParseSpecs(asked.DevDependencies, asked.Dependencies)
		if err != nil {
			return nil, err
		}

		for n := range specs {
			names = append(names, n)
		}

		slices.SortFunc(names, app.CompareNames)
	}

	texts := make([]string, len(names))
	for i, n := range names {
		texts[i] = n.String()
	}

	prefixes := gateway.Prefixes(texts)
	if len(m.only) == 1 { // no other server can replace it
		prefixes = nil
	}

	memories, err := m.memories(names)
	if err != nil {
		return nil, err
	}

	var out []gateway.Member

	for i, n := range names {
		kept := memories[n]
		if !m.admits(kept) {
			continue
		}

		out = append(out, gateway.Member{Name: texts[i], Prefix: prefixes[texts[i]], Stamp: kept.stamp, Open: m.opener(kept), Memory: kept, Rules: kept.revision})
	}

	return out, nil
}

// admits reports whether a server may be a member. A recalled one is left out, so that not even its remembered tools reach
// a model.
func (m *members) admits(kept *memory) bool {
	in := &launcher.Installed{Name: kept.name, Project: kept.project, Locked: kept.locked}
	if in.Locked == nil {
		return true
	}

	m.launching.Lock()
	defer m.launching.Unlock()

	err := m.gate.Admit(in)
	if core.KindOf(err) != app.RecalledKind {
		delete(m.recalled, kept.name)
		return true
	}

	if !m.recalled[kept.name] {
		app.Report(m.o.IO, err, false)
	}

	m.recalled[kept.name] = true

	return false
}

// memories returns the memory of each server. Like mcpm run, it looks among the global servers if the project lacks one.
func (m *members) memories(names []core.Name) (map[core.Name]*memory, error) {
	out := map[core.Name]*memory{}

	for _, p := range []store.Project{m.project, m.home.Global()} {
		if len(out) == len(names) {
			break
		}

		lock, err := store.ReadLock(p)
		if err != nil {
			return nil, err
		}

		links, err := m.home.Links(p)
		if err != nil {
			return nil, err
		}

		for _, n := range names {
			if out[n] == nil && (p.Global || lock.Servers[n] != nil || links[n] != "") {
				out[n] = m.memoryOf(p, n, lock.Servers[n], links[n])
			}
		}
	}

	return out, nil
}

// memoryOf returns the memory of a server that is locked, or linked to a directory. Its stamp changes when the server
// has to be restarted.
func (m *members) memoryOf(p store.Project, name core.Name, locked *store.Locked, link string) *memory {
	text, _ := json.Marshal(locked) // it was read from JSON
	if link != "" {
		locked, text = nil, []byte("linked to "+link)
	}

	rules := m.guards.RulesOf(m.home, p, name, locked)
	if rules.Off() {
		text = append(text, " without a guard"...)
	}

	return &memory{home: m.home, project: p, name: name, stamp: string(text), rules: rules, locked: locked}
}

// opener returns the function that connects a client session to a server, either its own process or the shared one.
func (m *members) opener(kept *memory) func(context.Context) (*transport.Conn, error) {
	if m.shared != nil && !m.shared[kept.name] {
		return func(ctx context.Context) (*transport.Conn, error) {
			c, g, err := m.open(ctx, kept)
			if err == nil && g != nil {
				g.Conn(ctx, c)
			}

			return c, err
		}
	}

	key := kept.name.String() + " " + kept.stamp

	one := m.once[key]
	if one == nil {
		one = &gateway.Shared{Version: app.Version, Open: func() (*transport.Conn, error) {
			c, _, err := m.open(m.ctx, kept)
			return c, err
		}}
		m.once[key] = one
	}

	return func(ctx context.Context) (*transport.Conn, error) {
		_, _, g, err := m.launch(ctx, kept) // each client has its own guard
		if err != nil {
			return nil, err
		}

		c, err := one.Join(ctx)
		if err == nil && g != nil {
			g.Shared()
			g.Conn(ctx, c)
		}

		return c, err
	}
}

// open starts a local server or connects to a remote one. The guard is not in front of it yet.
func (m *members) open(ctx context.Context, kept *memory) (*transport.Conn, *guardcmd.Guard, error) {
	in, s, g, err := m.launch(ctx, kept)
	if err != nil {
		return nil, nil, err
	}

	s.Name = kept.name.String()
	log := &transport.Lines{Prefix: kept.name.String() + ": ", To: cleaned{m.o.IO.Err}}

	c, err := transport.Open(ctx, s, g.Log(log), "mcpm/"+app.Version, authcmd.Client(m.o.App, in.Project, in.Name, s))
	if err != nil {
		return nil, nil, in.StartError(s, err)
	}

	c.Mask = m.guards.Mask(kept.name)

	return c, g, nil
}

// launch prepares the start of a server and its guard, which is nil if it is disabled.
func (m *members) launch(ctx context.Context, kept *memory) (*launcher.Installed, *transport.Server, *guardcmd.Guard, error) {
	m.launching.Lock()
	defer m.launching.Unlock()

	in, err := app.Startable(m.ctx, m.o.App, kept.name, m.o.global)
	if err != nil {
		return nil, nil, nil, err
	}

	if recalls := m.o.Recalls().Of(in.Name, in.Locked); len(recalls) > 0 { // since the members were read
		return nil, nil, nil, recall.Explain(m.o.App, in, recalls)
	}

	confined, err := m.o.confined.For(m.o.App, in)
	if err != nil {
		return nil, nil, nil, err
	}

	l, err := m.o.Launcher().Launch(ctx, in.Project, in.Name, in.Manifest, launcher.Options{
		Bundle: in.Bundle, Locked: in.Locked, AllowHTTP: m.o.allowHTTP, Confined: confined.On, Contained: confined.Container, Grants: confined.Grants,
	})
	if err != nil {
		return nil, nil, nil, in.Wrap(err)
	}

	if len(l.Missing) > 0 {
		return nil, nil, nil, in.Needs(l.Missing, l.Spec)
	}

	kept.started(l.Key)

	g, err := m.guards.For(in, l.Key, l.Spec, l.Secrets)
	g.Confined(m.o.Launcher().Supervise(in, l))

	return in, l.Server, g, err
}

// followEvery is the interval at which the files are checked.
const followEvery = 2 * time.Second

// follow reloads the gateway when mcp.json, the lockfile, or the rules change, until ctx ends. It reports unreadable files once,
// and keeps the previous servers.
func (m *members) follow(ctx context.Context, g *gateway.Gateway) {
	tick := time.NewTicker(followEvery)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		g.ApplyRules()

		files := m.files()
		if files == m.seen {
			continue
		}

		m.seen = files

		now, err := m.read()
		if err != nil {
			m.o.IO.Warnf("could not reload the servers: %v", err)
			continue
		}

		g.SetMembers(now)
	}
}

// files returns the size and time of the files, including those with recalls.
func (m *members) files() string {
	text := m.gate.Stamp()

	for _, path := range append(policy.Files(m.o.Env.UserHome, m.project), m.project.Manifest(), m.project.Lock()) {
		if st, err := os.Stat(path); err == nil {
			text += fmt.Sprint(st.ModTime().UnixNano(), " ", st.Size(), "\n")
		} else {
			text += "none\n"
		}
	}

	return text
}

// cleaned escapes control characters in the output of servers.
type cleaned struct{ to io.Writer }

func (c cleaned) Write(p []byte) (int, error) {
	_, err := io.WriteString(c.to, progress.Clean(string(p[:len(p)-1]))+"\n")
	return len(p), err
}
