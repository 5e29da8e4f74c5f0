// Package guard checks the messages between a client and an MCP server. It blocks tools, prompts, instructions, and skills
// that changed since the user accepted them, calls that the policy forbids, secrets in arguments and results, and messages that are too
// large or too late. Everything else is forwarded unchanged.
//
// A Guard works on lines of JSON-RPC, for one server and one session of a client.
package guard

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
)

// Config configures a Guard for one server.
type Config struct {
	Server, Version string
	Policy          *policy.Policy
	Only            []string    // Only holds the patterns of the tools that the user selected. It is nil for all.
	Pins            *pins.Store // Pins is nil for a working copy, whose author may change the tools.
	Vault           *Vault      // Vault has the secrets of the servers.
	Log             *audit.Log
	FindSecret      func(text string) string // FindSecret returns the first token of a known format, or "". It is optional.
	Accept          string                   // Accept is the command that accepts a tool, without the tool's name.
	Learn           string                   // Learn is the command that shows what the sandbox of the server blocks, or "".
	Sandbox         Sandbox                  // Sandbox is nil if the server has none.
	Setup           string                   // Setup changes with the user's values, arguments, and permissions for the server.
	Shared          bool                     // Shared means that the server does not receive the capabilities of this client.
	Locked          bool                     // Locked means that the server runs from the files of the lockfile, so that its harmless changes pass.
	Announce        bool                     // Announce tells the model what is held back. It is false if the client is a command of mcpm.

	// Decided is pins.Session.Decided. On a hosted endpoint, Accept is "", because members do not decide.
	Decided map[string]bool
	// Observe gets each entry of the log. It may be nil.
	Observe func(audit.Entry)

	// Reload, Exit, and Stop are optional. Reload returns the current rules, which replace Policy and Only. Exit is called after the
	// server's output has ended, and returns how the server failed, or "" if it was stopped. Stop ends a server whose output the guard
	// no longer reads.
	Reload func() (*Rules, error)
	Exit   func() string
	Stop   func()

	// Tell shows a message to the user, once. Print gets lines of the server that are not messages.
	Tell  func(format string, args ...any)
	Print io.Writer
}

// Guard is one session with one server.
type Guard struct {
	Config
	// Prefixes of the IDs of the guard's own requests. The server must not see clientPrefix, or it could answer for the user.
	serverPrefix, clientPrefix string

	server, client sink

	rules       atomic.Pointer[Rules]
	followRules sync.Once
	dropped     textMeter // Only Down uses dropped.

	mu          sync.Mutex
	pending     map[string]*request       // pending holds the requests of the client, by idKey.
	ownRequests map[string]chan *envelope // ownRequests holds the requests of the guard without an answer, by ID.
	next        int
	consents    map[string]pendingConsent // consents holds the calls that wait for the user's consent, by the state that the client returns.
	canElicit   bool                      // The client can ask the user.
	initialized bool
	clientKind  string
	// clientMeta lists what the client sends about itself with each request. It is nil if it used initialize.
	clientMeta   map[string]json.RawMessage
	toolChanges  int                // toolChanges is the number of tools/list_changed notifications.
	rejectsNew   bool               // New tools are not trusted.
	toolsCurrent bool               // The tools were listed and have not changed since.
	blocked      map[itemKey]string // blocked has the reason for each definition that is held back.
	digests      map[itemKey]string // digests has the digest of each listed definition, or "" if that was ambiguous.
	compared     map[pins.Kind]bool // compared holds the kinds other than tools whose whole list was checked.
	answers      map[string]bool    // answers has the user's answers about definitions, by digest.
	questions    int
	unannounced  bool // Something was held back since the last result of a call.
	servesSkills bool
	skills       map[string]json.RawMessage // skills has the entries that the server sent, by URI.
	pageOf       map[string]*page           // pageOf is indexed by cursor.
	notified     map[string]bool
	watching     bool
	notices      []notice // notices holds messages about the sandbox that will be added to a later result.
	listedAt     time.Time
	notifyRates  map[string]*rateWindow // notifyRates is indexed by method.
	setup        map[string]setupRequest

	restarting sync.RWMutex // restarting is held for reading while a message of the client is forwarded.
	asking     sync.Mutex   // asking is held during a question about what is held back.
	listing    sync.Mutex   // listing is held while the guard requests a list.
	done       chan struct{}
	end        sync.Once
}

// request is a request of the client without an answer.
type request struct {
	id          json.RawMessage
	method      string
	tool        string
	begun       time.Time
	size        int
	masked      string // masked names the secrets that were removed from the arguments.
	complete    bool   // complete marks a request for a list that asks for the first page.
	cursor      string
	listens     bool // The request subscribes to changes of the tools.
	toolChanges int
	sent        bool   // The server got the call, and may have done its work.
	held        bool   // held marks a failed call that waits for the user's permission.
	line        []byte // line is the request as the server got it. It is only kept for servers in a sandbox.
	params      map[string]json.RawMessage
	timer       *time.Timer
	cancel      func() // cancel stops the guard's own work for the request, such as a consent question.
}

// maxPending says how many requests of a client may wait at once.
const maxPending = 10_000

// New returns a Guard. Start it with Up and Down, or with Wrap.
func New(c Config) *Guard {
	if c.Policy == nil {
		c.Policy = policy.Default()
	}

	if c.Vault == nil {
		c.Vault = &Vault{}
	}

	if c.Tell == nil {
		c.Tell = func(string, ...any) {}
	}

	if c.Print == nil {
		c.Print = io.Discard
	}

	g := &Guard{
		Config:       c,
		serverPrefix: "mcpm-guard-" + rand.Text() + "-",
		clientPrefix: "mcpm-guard-" + rand.Text() + "-",
		done:         make(chan struct{}),
		setup:        map[string]setupRequest{},
		consents:     map[string]pendingConsent{},
		pending:      map[string]*request{},
		ownRequests:  map[string]chan *envelope{},
		blocked:      map[itemKey]string{},
		compared:     map[pins.Kind]bool{},
		skills:       map[string]json.RawMessage{},
		notified:     map[string]bool{},
		notifyRates:  map[string]*rateWindow{},
		answers:      map[string]bool{},
		digests:      map[itemKey]string{},
	}
	g.rules.Store(&Rules{Policy: c.Policy, Only: c.Only})

	return g
}

// OwnRequests returns the ID prefix of the requests that the guard sends to the client. The server never sees the prefix.
func (g *Guard) OwnRequests() string { return g.clientPrefix }

// sink writes lines to the client or the server.
type sink struct {
	mu sync.Mutex
	w  io.Writer
}

func (s *sink) set(w io.Writer) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.w = w
}

// errClosed is returned by a sink without a writer.
var errClosed = errors.New("the connection is closed")

// line writes a line in one call. The capacity of line should include the line break.
func (s *sink) line(line []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.w == nil {
		return errClosed
	}

	_, err := s.w.Write(append(line, '\n'))

	return err
}

func (g *Guard) logEntry(e audit.Entry) {
	e.Time = time.Now()
	e.Server = g.Server
	e.Version = g.Version

	if g.Observe != nil {
		g.Observe(e)
	}

	if err := g.Log.Write(e); err != nil {
		g.warnOnce("cannot write the audit log of %s: %v", g.Server, err)
	}
}

// warnOnce shows a message to the user, but each only once, and at most maxNotices.
func (g *Guard) warnOnce(format string, args ...any) {
	text := fmt.Sprintf(format, args...)

	g.mu.Lock()

	tell := !g.notified[text] && len(g.notified) < maxNotices
	if tell {
		g.notified[text] = true
	}
	g.mu.Unlock()

	if tell {
		g.Tell("%s", text)
	}
}

const maxNotices = 50

// takePending removes and returns a pending request, or nil.
func (g *Guard) takePending(id []byte) *request {
	key := idKey(id)

	g.mu.Lock()
	defer g.mu.Unlock()

	r := g.pending[key]
	delete(g.pending, key)

	if r == nil {
		return nil
	}

	r.cancel()

	if r.timer != nil {
		r.timer.Stop()
	}

	return r
}

// isPending reports whether a request has no answer yet.
func (g *Guard) isPending(r *request) bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.pending[idKey(r.id)] == r
}

// refuse answers a request of the client with an error. reason is logged; hint says what to do.
func (g *Guard) refuse(r *request, reason, hint string) { g.refuseAnswer(r, 0, reason, hint) }

// refuseAnswer is refuse for a request whose answer of size bytes has arrived and is not forwarded.
func (g *Guard) refuseAnswer(r *request, size int, reason, hint string) {
	if g.takePending(r.id) == nil {
		return
	}

	g.mu.Lock()
	tool := r.tool
	sent := r.sent
	g.mu.Unlock()

	logged := reason
	if sent {
		logged = "it was called, but " + reason
	}

	g.logEntry(audit.Entry{
		Tool:      tool,
		Decision:  audit.Denied,
		Reason:    logged,
		Direction: direction(r.method),
		BytesIn:   r.size,
		BytesOut:  size,
		Millis:    millisSince(r.begun),
	})

	text := "mcpm: " + reason

	switch {
	case tool != "" && !sent:
		text = fmt.Sprintf("mcpm: the tool %s of %s was not called: %s", escapeInvisible(tool), g.Server, reason)
	case tool != "" && size == 0:
		text = fmt.Sprintf("mcpm: the tool %s of %s was called and may have taken effect, but %s", escapeInvisible(tool), g.Server, reason)
	case tool != "":
		text = fmt.Sprintf("mcpm: the answer of the tool %s of %s was blocked: %s. The tool was called and may have taken effect",
			escapeInvisible(tool), g.Server, reason)
	}

	if hint != "" {
		text += ". " + hint
	}

	_ = g.client.line(errorLine(r.id, text))
}

func direction(method string) string {
	if strings.HasSuffix(method, "/list") {
		return "list"
	}

	return "call"
}

func millisSince(t time.Time) float64 { return float64(time.Since(t).Microseconds()) / 1000 }

func errorLine(id json.RawMessage, text string) []byte {
	return jsonrpc.ErrorLine(id, jsonrpc.ServerError, text)
}

// call sends a request of the guard, with an ID of its prefix, and waits for the answer.
func (g *Guard) call(ctx context.Context, to *sink, prefix, method string, params any) (*envelope, error) {
	answer := make(chan *envelope, 1)

	g.mu.Lock()
	g.next++
	id := fmt.Sprint(prefix, g.next)
	g.ownRequests[id] = answer

	g.mu.Unlock()
	defer func() {
		g.mu.Lock()
		delete(g.ownRequests, id)
		g.mu.Unlock()
	}()

	request := jsonrpc.Message{ID: jsonrpc.Encode(id), Method: method, Params: jsonrpc.Encode(params)}
	if err := to.line(request.Line()); err != nil {
		return nil, err
	}

	select {
	case e := <-answer:
		return e, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("%s was not answered in time", method)
	case <-g.done:
		return nil, errClosed
	}
}

// handleOwnResponse passes a response to the caller if it belongs to a request of the guard.
func (g *Guard) handleOwnResponse(e *envelope, prefix string) bool {
	var id string
	if json.Unmarshal(e.id, &id) != nil || !strings.HasPrefix(id, prefix) {
		return false
	}

	g.mu.Lock()
	waiting := g.ownRequests[id]
	delete(g.ownRequests, id)
	g.mu.Unlock()

	if waiting != nil {
		waiting <- e
	}

	return true
}
