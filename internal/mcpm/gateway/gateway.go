package gateway

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/engine/transport"
)

// Member is a server that the gateway can start.
type Member struct {
	Name   string
	Prefix string // Prefix is the prefix of its tools and prompts, unique among the members. Lists omit it for a single member.
	Stamp  string // Stamp changes when the server has to be restarted.

	// Open starts or reaches the server, which ends with ctx.
	Open func(ctx context.Context) (*transport.Conn, error)

	// LoadSecrets tells the guard the secrets of the server, without starting it. It may be nil.
	LoadSecrets func()

	Memory Memory
	Rules  func() string // Rules returns a text that changes with what the guard lets pass. It may be nil.
}

// Gateway is an MCP server that consists of other servers. Its members may change while it runs.
type Gateway struct {
	Version  string
	Log      io.Writer     // Log gets one line for each message to the user. It may be nil.
	Idle     time.Duration // Idle is the time after which an unused server is stopped, or 0 for never.
	Patience time.Duration // Patience says how long a list waits for servers whose lists are not remembered. The default is 5 s.
	CallWait time.Duration // CallWait says how long a call waits for the start of its server; the default is 45 s.

	// Absences returns the servers that are left out, for the errors of their calls. It may be nil.
	Absences func() []Absence

	// Unreached gets each call of a tool that fails before it reaches a server. ctx is that of the session. It may be nil.
	Unreached func(ctx context.Context, tool string)

	// FinishCalls lets a removed member finish its calls. The caller must then end a recalled one itself.
	FinishCalls bool

	mu       sync.Mutex
	members  []Member
	sessions map[*session]bool
}

// SetMembers sets the servers, in order. In every session, it stops removed servers, replaces changed ones after their calls,
// and notifies clients that the lists changed.
func (g *Gateway) SetMembers(members []Member) {
	g.mu.Lock()
	g.members = members

	var sessions []*session
	for s := range g.sessions {
		sessions = append(sessions, s)
	}
	g.mu.Unlock()

	for _, s := range sessions {
		s.reload(members)
	}
}

// ApplyRules notifies the clients whose tools may have changed with the user's rules. This includes the tools of
// servers that do not run.
func (g *Gateway) ApplyRules() {
	g.mu.Lock()
	sessions := slices.Collect(maps.Keys(g.sessions))
	g.mu.Unlock()

	for _, s := range sessions {
		changed := false
		for _, b := range s.allBackends() {
			changed = b.applyRules() || changed
		}

		if changed {
			s.toolsChanged()
		}
	}
}

func (g *Gateway) patience() time.Duration { return cmp.Or(g.Patience, defaultPatience) }

// open starts a session with a client. write sends a message to the client and must not block.
func (g *Gateway) open(ctx context.Context, write func(outgoing)) *session {
	ctx, cancel := context.WithCancel(ctx)
	s := &session{
		g:              g,
		ctx:            ctx,
		cancel:         cancel,
		send:           write,
		starts:         make(chan struct{}, maxConcurrentStarts),
		batches:        map[string]*batch{},
		backends:       map[string]*backend{},
		clientRequests: map[string]*clientRequest{},
		serverRequests: map[string]*serverRequest{},
		names:          map[string]*directory{},
		links:          map[string]*backend{},
		watches:        map[string]func(){},
		listeners:      map[string]*listener{},
		suspended:      map[string]*exchange{},
	}
	g.mu.Lock()
	if g.sessions == nil {
		g.sessions = map[*session]bool{}
	}

	g.sessions[s] = true
	members := g.members
	g.mu.Unlock()
	s.reload(members)

	if g.Idle > 0 {
		go s.stopIdle(g.Idle)
	}

	return s
}

func (g *Gateway) forget(s *session) {
	g.mu.Lock()
	delete(g.sessions, s)
	g.mu.Unlock()
}

func (g *Gateway) logf(format string, args ...any) {
	if g.Log != nil {
		fmt.Fprintf(g.Log, "mcpm: "+format+"\n", args...)
	}
}
