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

	"github.com/mcphub/mcphub/internal/cli/app"
	"github.com/mcphub/mcphub/internal/cli/authcmd"
	"github.com/mcphub/mcphub/internal/cli/guardcmd"
	"github.com/mcphub/mcphub/internal/cli/serverref"
	"github.com/mcphub/mcphub/internal/gateway"
	"github.com/mcphub/mcphub/internal/gateway/aggregate"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/launcher"
	"github.com/mcphub/mcphub/internal/report"
)

// members are the current servers of a project.
type members struct {
	o       *gatewayOptions
	home    install.Home
	project install.Project
	only    []hub.Name // nil for all
	now     []aggregate.Member
	seen    string // state of the files when they were read

	ctx    context.Context // of the gateway
	shared map[hub.Name]bool
	once   map[string]*aggregate.Shared // by name and stamp

	guards    *guardcmd.Guards
	launching sync.Mutex // settings and keychains are used by one server at a time
}

func newMembers(ctx context.Context, o *gatewayOptions) (*members, error) {
	h, err := o.Store()
	if err != nil {
		return nil, err
	}

	m := &members{o: o, ctx: ctx, home: h, project: h.Global(), guards: guardcmd.New(o.App), once: map[string]*aggregate.Shared{}}
	if !o.global {
		m.project = install.FindProject(o.Dir)
	}

	refs, err := serverref.AllInstalled(o.App, o.args, o.global)
	if err != nil {
		return nil, err
	}

	for _, r := range refs {
		if r.Given {
			return nil, app.Usage("gateway uses the locked version; omit the version of %s", r.Name)
		}

		if _, err := app.Startable(ctx, o.App, r.Name, o.global); err != nil {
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

	if len(m.now) == 0 {
		scope := ""
		if o.global {
			scope = " -g"
		}

		return nil, hub.Errorf(hub.NotFound, "no servers are installed").WithHint("mcpm install%s NAME", scope)
	}

	return m, nil
}

// sharedNames returns the servers that --shared names, or nil for all.
func (m *members) sharedNames() (map[hub.Name]bool, error) {
	out := map[hub.Name]bool{}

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

// linked is the stamp of a working copy.
const linked = "linked"

// read returns the servers of mcp.json, sorted by name.
func (m *members) read() ([]aggregate.Member, error) {
	names := m.only
	if names == nil {
		asked, _, err := install.ReadManifest(m.project)
		if err != nil || asked == nil {
			return nil, err
		}

		specs, err := hub.ParseSpecs(asked.DevDependencies, asked.Dependencies)
		if err != nil {
			return nil, err
		}

		for n := range specs {
			names = append(names, n)
		}

		slices.SortFunc(names, app.CompareNames)
	}

	lock, err := install.ReadLock(m.project)
	if err != nil {
		return nil, err
	}

	texts := make([]string, len(names))
	for i, n := range names {
		texts[i] = n.String()
	}

	prefixes := aggregate.Prefixes(texts)
	if len(m.only) == 1 { // no other server can replace it
		prefixes = nil
	}

	var out []aggregate.Member

	for i, n := range names {
		stamp := linked

		if e := lock.Servers[n]; e != nil {
			text, _ := json.Marshal(e) // it was read from JSON
			stamp = string(text)
		}

		one := aggregate.Member{Name: texts[i], Prefix: prefixes[texts[i]], Stamp: stamp, Open: m.opener(n, stamp)}
		if stamp != linked {
			kept := listsOf(m.home, m.project, texts[i], stamp)
			one.Record, one.Recall = kept.record, kept.recall
		}

		out = append(out, one)
	}

	return out, nil
}

// opener returns the function that connects a client session to a server, either its own process or the shared one.
func (m *members) opener(name hub.Name, stamp string) func(context.Context) (*gateway.Conn, error) {
	if m.shared != nil && !m.shared[name] {
		return func(ctx context.Context) (*gateway.Conn, error) { return m.open(ctx, name) }
	}

	key := name.String() + " " + stamp

	one := m.once[key]
	if one == nil {
		one = &aggregate.Shared{Version: app.Version, Open: func() (*gateway.Conn, error) { return m.bare(m.ctx, name) }}
		m.once[key] = one
	}

	return func(ctx context.Context) (*gateway.Conn, error) {
		_, _, g, err := m.launch(ctx, name) // each client has its own guard
		if err != nil {
			return nil, err
		}

		c, err := one.Join(ctx)
		if err == nil && g != nil {
			g.Conn(ctx, c)
		}

		return c, err
	}
}

// bare connects to a server that clients share, without a guard.
func (m *members) bare(ctx context.Context, name hub.Name) (*gateway.Conn, error) {
	in, s, g, err := m.launch(ctx, name)
	if err != nil {
		return nil, err
	}

	c, err := gateway.Open(ctx, s, g.Log(m.log(name)), "mcpm/"+app.Version, authcmd.Client(m.o.App, in.Project, in.Name, s))

	return c, in.StartError(s, err)
}

func (m *members) log(name hub.Name) io.Writer {
	return &gateway.Lines{Prefix: name.String() + ": ", To: cleaned{m.o.IO.Err}}
}

// open starts a local server or connects to a remote one.
func (m *members) open(ctx context.Context, name hub.Name) (*gateway.Conn, error) {
	in, s, g, err := m.launch(ctx, name)
	if err != nil {
		return nil, err
	}

	c, err := gateway.Open(ctx, s, g.Log(m.log(name)), "mcpm/"+app.Version, authcmd.Client(m.o.App, in.Project, in.Name, s))
	if err == nil && g != nil {
		g.Conn(ctx, c)
	}

	return c, in.StartError(s, err)
}

// launch prepares the start of a server and its guard, which is nil if it is disabled.
func (m *members) launch(ctx context.Context, name hub.Name) (*launcher.Installed, *gateway.Server, *guardcmd.Guard, error) {
	m.launching.Lock()
	defer m.launching.Unlock()

	in, err := app.Startable(m.ctx, m.o.App, name, m.o.global)
	if err != nil {
		return nil, nil, nil, err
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

	g, err := m.guards.For(in, l.Key, l.Spec, l.Secrets)
	g.Confined(m.o.Launcher().Supervise(in, l))

	return in, l.Server, g, err
}

// followEvery is the interval at which the files are checked.
const followEvery = 2 * time.Second

// follow reloads the gateway when mcp.json or the lockfile changes, until ctx ends. It reports unreadable files once,
// and keeps the previous servers.
func (m *members) follow(ctx context.Context, g *aggregate.Gateway) {
	tick := time.NewTicker(followEvery)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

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

// files returns the size and time of the files.
func (m *members) files() string {
	text := ""

	for _, path := range []string{m.project.Manifest(), m.project.Lock()} {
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
	_, err := io.WriteString(c.to, report.Clean(string(p[:len(p)-1]))+"\n")
	return len(p), err
}
