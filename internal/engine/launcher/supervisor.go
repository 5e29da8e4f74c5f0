package launcher

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// Supervisor gives a running server the permissions that the user adds. Hosts and ports apply at once. For files and
// programs, it starts the server again in a new sandbox. It is safe for concurrent use.
type Supervisor struct {
	ln       *Launcher
	in       *Installed
	cleared  Cleared
	options  Options
	replacer *transport.Replacer
	secrets  map[string]string

	asking sync.Mutex // asking allows only one question about a host at a time.

	mu      sync.Mutex
	server  *transport.Server
	setup   string
	applied []string        // applied holds the grants of its sandbox.
	decided map[string]bool // decided holds the answers until the server ends, by permission.
	lacking map[string]bool // lacking holds the permissions without which calls failed, and that need a new sandbox.
	host    string          // host is the last permission for a host about which the user could not be asked.
	hostAt  time.Time
	index   egress.Denial // index is the last connection to a package index that was refused without a question.
	indexAt time.Time

	ports     map[string]portUse // ports holds the ports of localhost that the server has connected to.
	postponed []Need

	pages     map[string]string // pages holds the addresses that wait for a permission to be opened in the browser.
	pageTimes []time.Time
}

// Need is a permission that a running server lacks.
type Need struct {
	Permission string
	Question   string // Question is "" if the user must not be asked.
	Refusal    string // Refusal is what the sandbox did.
	Command    string // Command is the command that grants the permission.
}

// Supervise reports what a server in a sandbox is refused, and asks in.Client for permission. It must be called before
// the server starts. It returns nil for a server without a sandbox.
func (ln *Launcher) Supervise(in *Installed, l *Launched) *Supervisor {
	s := l.Server
	if s.Sandbox == nil || (s.Sandbox.Container != nil && s.Sandbox.Container.Open) {
		return nil
	}

	sv := &Supervisor{
		ln:      ln,
		in:      in,
		cleared: l.cleared,
		options: l.options,
		server:  s,
		setup:   l.Setup,
		applied: l.options.Grants,
		decided: map[string]bool{},
		lacking: map[string]bool{},
		ports:   map[string]portUse{},
		pages:   map[string]string{},
		secrets: l.Secrets,
	}
	stored := sv.stored()
	sv.options.Grants = slices.DeleteFunc(slices.Clone(sv.applied), func(g string) bool { return slices.Contains(stored, g) })

	if in.Client != nil && !s.Remote() {
		sv.replacer = &transport.Replacer{}
		s.Replacer = sv.replacer
	}

	ln.checkArguments(in, s)
	ln.checkConnections(in, s)
	sv.watch(s)

	return sv
}

func (sv *Supervisor) watch(s *transport.Server) {
	s.Sandbox.Permits = sv.permits
	s.Sandbox.Listening = sv.listening
	s.Sandbox.Unpublished = sv.unpublished
	s.Sandbox.Denied = sv.ln.deniedReporter(sv.in)
	s.Sandbox.Closed = sv.ln.inaccessibleReporter(sv.in)
	s.Sandbox.Lost = sv.ln.savedFilesReporter(sv.in, s.Sandbox.Keep)
	s.Sandbox.Opens = sv.opens
	sv.in.watchOutages(s)

	if err := sv.ln.provideOpener(s); err != nil {
		sv.ln.Report.Warnf("%s cannot open pages in the browser: %v", sv.in.Name, err)
	}
}

// stored returns what the user has allowed with mcpm allow, or nothing if that cannot be read.
func (sv *Supervisor) stored() []string {
	h, err := sv.ln.Home()
	if err != nil {
		return nil
	}

	kept, err := grants.Of(h, sv.in.Project, sv.in.Name, sv.in.Identity())
	if err != nil {
		return nil
	}

	return slices.DeleteFunc(kept.Allow, func(g string) bool { return sv.ln.AdmitPermission(sv.in, g) != nil })
}

// grants returns all that the user allows now. The caller holds sv.mu.
func (sv *Supervisor) grants() []string {
	all := slices.Concat(sv.options.Grants, sv.stored())

	for permission, allowed := range sv.decided {
		if allowed {
			all = append(all, permission)
		}
	}

	slices.Sort(all)

	return slices.Compact(all)
}

// Outdated reports whether the user has allowed something after a refusal, which only applies after Restart.
func (sv *Supervisor) Outdated() bool {
	sv.mu.Lock()
	defer sv.mu.Unlock()

	return len(sv.lacking) > 0 && sv.replacer.Running() && slices.ContainsFunc(sv.grants(), func(g string) bool {
		return (sv.lacking[g] || !AppliesAtOnce(g)) && !slices.Contains(sv.applied, g)
	})
}

// AppliesAtOnce reports whether a running server gets a new permission without a restart.
func AppliesAtOnce(permission string) bool {
	kind, _, _ := strings.Cut(permission, "=")

	return kind == "net" || kind == "listen" || kind == "browser"
}

// Restart replaces the process of the server by one with the current permissions.
func (sv *Supervisor) Restart(ctx context.Context) error {
	o := sv.options

	sv.mu.Lock()
	o.Grants = sv.grants()
	sv.applied = o.Grants // Record the grants before the launch, so that a failed restart is not retried on every call.
	sv.mu.Unlock()

	l, err := sv.ln.Launch(ctx, sv.cleared, o)
	if err != nil {
		return sv.in.Wrap(err)
	}

	if len(l.Missing) > 0 {
		return sv.in.Needs(l.Missing, l.Spec)
	}

	sv.watch(l.Server)

	sv.mu.Lock()
	sv.server = l.Server
	sv.setup = l.Setup
	sv.mu.Unlock()

	return sv.replacer.Replace(l.Server)
}

// allowCommand returns the command that gives a server a permission.
func (in *Installed) allowCommand(permission string) string {
	return "mcpm allow" + in.Project.Flag() + " " + in.Name.String() + " " + shell.Quote(permission)
}

// Setup returns [Launched.Setup] of the current process.
func (sv *Supervisor) Setup() string {
	sv.mu.Lock()
	defer sv.mu.Unlock()

	return sv.setup
}
