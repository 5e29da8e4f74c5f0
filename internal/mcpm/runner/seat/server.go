package seat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/relay"
	"github.com/mcphub/mcphub/internal/mcpm/roster"
)

// server is a locked server with one setup of the member. A change of either makes a new one.
type server struct {
	hosted.Server

	seat   *Seat
	locked *store.Locked
	setup  hosted.Setup
	grants []string
	page   string

	// checkHost fails for a host that the member's values may not name.
	checkHost func(address string) error

	ctx context.Context // Its process and its connections end with ctx.
	end context.CancelFunc

	rules  *relay.Rules
	member gateway.Member
	memory *roster.Memory
	shared *gateway.Shared

	latest      atomic.Pointer[started]
	wantsSignIn atomic.Bool
	reported    sync.Map // reported has the digests of the held definitions that the hub knows.

	borrowing sync.Mutex
	token     hosted.Token
}

// started is a server that is ready to start for a session.
type started struct {
	in       *launcher.Installed
	launched *launcher.Launched
	guard    *relay.Guard
}

// stampedRules makes a change of the setup restart a server, as a change of managed values does.
type stampedRules struct {
	*relay.Rules
	stamp string
}

func (r stampedRules) Managed() (string, error) {
	setup, refusal := r.Rules.Managed()
	return setup + r.stamp, refusal
}

func (s *Seat) newServer(described hosted.Server, locked *store.Locked, plan *hosted.Plan) *server {
	sv := &server{
		Server:    described,
		seat:      s,
		locked:    locked,
		setup:     plan.Setups[described.Name],
		grants:    plan.Revision.Project.Permissions[described.Name.String()],
		page:      plan.Page,
		checkHost: func(address string) error { return hosted.CheckHost(plan.Hosts, address) },
		rules:     s.guards.RulesOf(s.Dir.state(), s.Dir.Project(), described.Name, locked),
	}
	stamp := digest.SHA256(core.JSON([]any{described, sv.setup, sv.grants, plan.Hosts, plan.Page, plan.Secret}))

	sv.shared = &gateway.Shared{Version: s.Version, Open: sv.startProcess}
	sv.member, sv.memory = s.roster.MemberFor(sv.Name, locked, stampedRules{sv.rules, stamp})
	sv.member.Open = sv.open
	sv.member.LoadSecrets = sync.OnceFunc(func() { s.guards.Protect(sv.Name, sv.secrets()) })

	return sv
}

func (sv *server) secrets() map[string]string {
	secrets := map[string]string{}

	for _, in := range sv.Inputs {
		if value := sv.setup.Values[in.Name]; in.Secret && value != "" {
			secrets[in.Name] = value
		}
	}

	return secrets
}

// refusal returns why the server may not run, or nil.
func (sv *server) refusal(plan *hosted.Plan) error {
	if reason := plan.Setups[sv.Name].Refusal; reason != "" {
		return errors.New(reason)
	}

	if _, err := sv.clear(); err != nil {
		return fmt.Errorf("%s is refused: %v", sv.Name, err) // The hint is for a terminal.
	}

	if _, err := sv.rules.Managed(); err != nil {
		return errors.New(err.Error())
	}

	return nil
}

func (sv *server) clear() (launcher.Cleared, error) {
	return launcher.Clear(sv.seat.Launcher.Recalls, &launcher.Installed{Name: sv.Name, Project: sv.seat.Dir.Project(), Locked: sv.locked})
}

// open connects a session to the server. Each session has its own guard, and all share the process of a local server.
func (sv *server) open(ctx context.Context) (*transport.Conn, error) {
	in, err := sv.install(sv.ctx)
	if err != nil {
		return nil, err
	}

	l, err := sv.launch(ctx, in)
	if err != nil {
		return nil, err
	}

	g, err := sv.seat.guards.For(in, l)
	if err != nil {
		return nil, err
	}

	g.Config.Decided = sv.setup.Decided
	g.Config.Log = nil
	g.Config.Observe = func(e audit.Entry) { sv.observe(ctx, in, e) }

	remote := l.Server.Command == ""
	sv.memory.Started(roster.Start{Entry: l.Key, Remote: remote})
	sv.latest.Store(&started{in: in, launched: l, guard: g})

	var conn *transport.Conn
	if remote {
		conn, err = sv.seat.guards.OpenWith(sv.ctx, sv.remoteClient(l.Server), in, l.Server, g, io.Discard)
	} else {
		g.Shared()
		conn, err = sv.shared.Join(ctx)
	}

	if err != nil {
		return nil, err
	}

	g.Conn(ctx, conn)

	return conn, nil
}

func (sv *server) startProcess() (*transport.Conn, error) {
	st := sv.latest.Load()
	st.launched.Server.Sandbox.Denied = func(d egress.Denial) {
		to := progress.Clean(net.JoinHostPort(d.Host, d.Port))
		sv.latest.Load().guard.Mention(to, "The sandbox blocked a connection to "+to+". Only an owner of this endpoint can allow it.")
	}

	return sv.seat.guards.OpenWith(sv.ctx, nil, st.in, st.launched.Server, st.guard, io.Discard)
}
