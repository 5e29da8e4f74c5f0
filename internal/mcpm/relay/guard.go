// Package relay puts the guard and the meters between a client and a server, with the rules that the user has set for it.
package relay

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/lib/pipe"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/guard"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/mcphub/mcphub/internal/mcpm/meter"
	"github.com/mcphub/mcphub/internal/mcpm/signin"
)

// Guards creates the guards of one command, which share their secrets.
type Guards struct {
	store.Machine
	Managed func() *managed.Manager
	SignIn  func(store.Project, core.Name) signin.Store
	Version string // Version is that of mcpm.
	Report  progress.Reporter
	Output  io.Writer // Output gets the lines of servers that are not messages.
	// ForCommand means that the client is a command of mcpm, which tells the user itself what the guard holds back.
	ForCommand bool
	// Hosted means that the user is a member of a hosted endpoint, whose owners decide about changes.
	Hosted bool

	vault   guard.Vault
	log     audit.Log
	findLog sync.Once
	tell    sync.Mutex
}

// Guard checks the messages of one server. It is nil if .mcpmrc disables it.
type Guard struct {
	Config guard.Config
	vault  *guard.Vault
	hides  bool // hides means that the server was given secrets, so its stderr must be masked.
	exit   string
	live   atomic.Pointer[guard.Guard]
}

// Ask implements [launcher.Client].
func (g *Guard) Ask(question string) launcher.Answer {
	if live := g.live.Load(); live != nil {
		return launcher.Answer(live.AskPermission(question))
	}

	return ""
}

// Refused implements [launcher.Client].
func (g *Guard) Refused(what, command string) {
	if live := g.live.Load(); live != nil {
		live.Refused(what, command)
	}
}

// Mention implements [launcher.Client].
func (g *Guard) Mention(subject, text string) {
	if live := g.live.Load(); live != nil {
		live.Mention(subject, text)
	}
}

// Ready implements [launcher.Client].
func (g *Guard) Ready() bool {
	live := g.live.Load()
	return live != nil && live.Ready()
}

// For creates the guard of a server that is about to start.
func (gs *Guards) For(in *launcher.Installed, l *launcher.Launched) (*Guard, error) {
	h, err := gs.Home()
	if err != nil {
		return nil, err
	}

	gs.vault.Add(in.Name.String(), l.Secrets) // Errors of the gateway are masked even without a guard.

	source := gs.RulesOf(h, in.Project, in.Name, in.Locked)

	rules, err := source.Current()
	if err != nil {
		return nil, err
	}

	if rules.Policy.Off {
		return nil, nil
	}

	gs.findLog.Do(func() { gs.log.Dir = audit.DirIn(h.Dir) })

	c := guard.Config{
		Server:     in.Name.String(),
		Policy:     rules.Policy,
		Only:       rules.Only,
		Reload:     source.Current,
		Vault:      &gs.vault,
		Log:        &gs.log,
		FindSecret: bundle.FindUsableSecret,
		Tell:       gs.warn,
		Print:      serverOutput{gs},
		Setup:      l.Setup,
		Announce:   !gs.ForCommand,
	}

	if in.Locked != nil {
		c.Version = in.Locked.Version
		c.Accept = source.acceptCommand()
		c.Locked = runsLockedCode(l.Spec, in.Locked)
		c.Pins = pins.Open(PinsDir(h.Dir), source.pinsKey(l.Key), declaredTools(in, l.Key, l.Spec))
	}

	g := &Guard{Config: c, vault: &gs.vault, hides: len(l.Secrets) > 0}
	in.Client = g

	return g, nil
}

// Protect keeps the secrets of a server that does not run out of the messages of the others.
func (gs *Guards) Protect(name core.Name, secrets map[string]string) {
	gs.vault.Add(name.String(), secrets)
}

// Confined connects the guard to the sandbox of its server. Both may be nil.
func (g *Guard) Confined(sv *launcher.Supervisor) {
	if g != nil && sv != nil {
		g.Config.Learn = "mcpm run " + g.Config.Server + " --learn"
		g.Config.Sandbox = supervisorAdapter{sv}
	}
}

// supervisorAdapter implements [guard.Sandbox].
type supervisorAdapter struct{ *launcher.Supervisor }

func (s supervisorAdapter) Lacks(f guard.Failure) guard.Need {
	return guard.Need(s.Supervisor.Lacks(launcher.Failure(f)))
}

func (s supervisorAdapter) Postponed() guard.Need { return guard.Need(s.Supervisor.Postponed()) }

func (s supervisorAdapter) Decide(permission, answer string) bool {
	return s.Supervisor.Decide(permission, launcher.Answer(answer))
}

func (gs *Guards) warn(format string, args ...any) {
	gs.tell.Lock()
	defer gs.tell.Unlock()

	gs.Report.Warnf(format, args...)
}

// serverOutput shows the output of a server with control characters escaped.
type serverOutput struct{ *Guards }

// Write implements [io.Writer]; p is one line.
func (p serverOutput) Write(line []byte) (int, error) {

	p.tell.Lock()
	defer p.tell.Unlock()

	_, err := io.WriteString(p.Output, progress.Clean(string(line[:len(line)-1]))+"\n")

	return len(line), err
}

// Conn puts the guard in front of a connected server. It ends with the server or with ctx.
func (g *Guard) Conn(ctx context.Context, c *transport.Conn) {
	config := g.Config
	config.Exit = c.Exit

	live := guard.New(config)
	g.live.Store(live)

	c.OwnRequests = live.OwnRequests()
	c.AfterStop(live.Close) // The log is complete before mcpm exits.
	c.In, c.Out = live.Wrap(ctx, c.In, c.Out)
}

// Shared tells the guard that clients share the server, so the server does not learn their capabilities.
func (g *Guard) Shared() { g.Config.Shared = true }

// Exited tells the guard the exit code of a server that was started with Files. g may be nil.
func (g *Guard) Exited(code int) {
	if g != nil {
		g.exit = fmt.Sprintf("it ended with exit code %d", code)
	}
}

// Log returns a writer for the server's log output, which removes secrets.
func (g *Guard) Log(w io.Writer) io.Writer {
	if g == nil {
		return w
	}

	return g.vault.Stderr(g.Config.Server, w)
}

// drainTime says how long the last output of a server may take after it exits.
const drainTime = 2 * time.Second

// Files inserts the guard between mcpm's standard streams and the server, and returns the streams for the server. stop must end
// the server. finish forwards the remaining output after the server has exited. measured observes the server's side, and may be
// nil.
func (g *Guard) Files(files [3]*os.File, measured *meter.Session, stop func()) (server [3]*os.File, finish func(), err error) {
	pipes, err := pipe.NewStdio()
	if err != nil {
		return server, nil, core.Errorf(core.Unavailable, "%v", err)
	}

	config := g.Config
	config.Stop = stop
	config.Exit = func() string { return g.exit }

	stands := guard.New(config)
	g.live.Store(stands)

	server = [3]*os.File{pipes.Theirs[0], pipes.Theirs[1], files[2]}

	var passed sync.WaitGroup

	go func() {
		requests := measured.Requests(pipes.In)
		_ = stands.Up(files[0], requests) // If the server stops reading, its end is noticed elsewhere.
		_ = requests.Close()
	}()

	passed.Go(func() {
		_ = stands.Down(measured.Responses(pipes.Out), files[1])
		_ = pipes.Out.Close() // A server that continues without a client fails at its next write.
	})

	if g.hides {
		server[2] = pipes.Theirs[2]
		masked := g.vault.Stderr(g.Config.Server, files[2])

		passed.Go(func() {
			_, _ = io.Copy(masked, pipes.Err)
			_ = masked.Close()
		})
	}

	return server, func() {
		pipes.CloseTheirs()

		done := make(chan struct{})

		go func() { passed.Wait(); close(done) }()

		select {
		case <-done:
		case <-time.After(drainTime): // Another process still holds the other end open.
		}

		stands.ServerEnded()
		measured.Close()

		_ = pipes.In.Close()
		_ = pipes.Err.Close()
	}, nil
}

// Open starts a local server or connects to a remote one, and writes its log to log. The guard is not in front of it yet.
func (gs *Guards) Open(ctx context.Context, in *launcher.Installed, s *transport.Server, g *Guard, log io.Writer) (*transport.Conn, error) {
	return gs.OpenWith(ctx, gs.SignIn(in.Project, in.Name).Client(s), in, s, g, log)
}

// OpenWith is Open with the client for a remote server.
func (gs *Guards) OpenWith(ctx context.Context, client *http.Client, in *launcher.Installed, s *transport.Server, g *Guard, log io.Writer) (*transport.Conn, error) {
	s.Name = in.Name.String()
	lines := &transport.Lines{Prefix: s.Name + ": ", To: escapingWriter{log}}

	c, err := transport.Open(ctx, s, g.Log(lines), "mcpm/"+gs.Version, client)
	if err != nil {
		return nil, in.StartError(s, err)
	}

	c.Mask = func(text string) string { return gs.vault.Mask(s.Name, text) }

	return c, nil
}

// escapingWriter escapes control characters in the output of servers.
type escapingWriter struct{ to io.Writer }

func (c escapingWriter) Write(p []byte) (int, error) {
	_, err := io.WriteString(c.to, progress.Clean(string(p[:len(p)-1]))+"\n")
	return len(p), err
}
