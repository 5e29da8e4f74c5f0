package gateway

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

const (
	maxQueued = 1024        // maxQueued limits the messages that wait to be read by a server.
	startTime = time.Minute // startTime is the time for a server to start and answer.
	// callWait is how long a request waits for its server to start. It is under a minute, after which clients give up without
	// showing a reason.
	callWait        = 45 * time.Second
	listTime        = 30 * time.Second // listTime is the time for a server to list its capabilities.
	minRestartPause = time.Second      // minRestartPause is the time before a failed server starts again. It doubles with each failure.
	maxRestartPause = time.Minute

	retireTime = 10 * time.Minute // retireTime is how long a replaced server may work on its calls.
	// quietTime is how long a replaced server must be idle before it stops, so that a request already routed to it can arrive.
	quietTime = 100 * time.Millisecond
)

// backend is a server in one session.
type backend struct {
	member Member
	sess   *session

	starting  sync.Mutex // starting is held while the server starts or stops.
	skipProbe bool       // The server failed at server/discover. It is used while starting is held.

	greeted     chan struct{} // greeted is closed when the first start has succeeded or failed.
	markGreeted func()
	loadSecrets func() context.Context

	mu           sync.Mutex
	conn         *serverConn
	newest       *transport.Conn
	instructions []json.RawMessage // instructions is nil before the first start.
	rules        string
	missed       bool // The server did not answer in time.
	used         bool // The running server has got a request of the client.
	capabilities object
	lists        map[string][]json.RawMessage // lists is indexed by method.
	last         map[string][]json.RawMessage // last has the latest lists, even if they may have changed since.
	listings     map[string]*listing
	retries      int
	changes      int            // changes is the number of changes of its lists.
	watchers     map[string]int // watchers counts the subscriptions to each resource or task.
	busyUntil    time.Time      // busyUntil is when the tasks of the server expire.
	pageRead     bool           // The client has read the page of an app.
	failure      error
	retryAt      time.Time
	pause        time.Duration
}

func newBackend(s *session, m Member) *backend {
	b := &backend{member: m, sess: s, last: map[string][]json.RawMessage{}, watchers: map[string]int{}, greeted: make(chan struct{})}
	b.loadSecrets = sync.OnceValue(func() context.Context { return b.startLoadingSecrets(s.g.patience()) })
	b.markGreeted = sync.OnceFunc(func() { close(b.greeted) })

	if m.Rules != nil {
		b.rules = m.Rules()
	}

	return b
}

// connectFor returns a connection for a request of the client. The start continues if the request gives up.
func (b *backend) connectFor(ctx context.Context) (*serverConn, error) {
	b.mu.Lock()
	r := b.conn
	failure := b.failure
	b.mu.Unlock()

	if r != nil && !r.isClosed() {
		return r, nil
	}

	var err error

	done := make(chan struct{})

	go func() {
		r, err = b.connect(b.sess.ctx)

		close(done)
	}()

	limit := time.NewTimer(cmp.Or(b.sess.g.CallWait, callWait))
	defer limit.Stop()

	select {
	case <-done:
		return r, err
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-limit.C:
	}

	b.mu.Lock()
	newest := b.newest
	b.mu.Unlock()

	text := fmt.Sprintf("the server has not started after %s", cmp.Or(b.sess.g.CallWait, callWait))

	switch {
	case failure != nil:
		return nil, failure
	case newest == nil:
		return nil, errors.New(text)
	}

	return nil, newest.Explain(text)
}

// connect returns a connection to the server, and starts it if necessary. After a failure, it waits before it tries
// again.
func (b *backend) connect(ctx context.Context) (*serverConn, error) {
	b.starting.Lock()
	defer b.starting.Unlock()

	if err := b.sess.ctx.Err(); err != nil {
		return nil, err
	}

	b.mu.Lock()
	r := b.conn
	failure := b.failure
	wait := time.Until(b.retryAt)
	b.mu.Unlock()

	if r != nil && !r.isClosed() {
		return r, nil
	}

	if failure != nil && wait > 0 {
		return nil, failure
	}

	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()

	r, told, err := b.start(ctx)
	if errors.Is(err, errProbe) && ctx.Err() == nil {
		b.skipProbe = true
		r, told, err = b.start(ctx)
	}

	defer b.markGreeted()

	b.mu.Lock()
	defer b.mu.Unlock()

	if err != nil {
		err = b.withHint(err)
		known := b.failure != nil && b.failure.Error() == err.Error()

		b.conn = nil
		b.failure = err
		b.pause = min(max(2*b.pause, minRestartPause), maxRestartPause)
		b.retryAt = time.Now().Add(b.pause)

		if !known && b.sess.ctx.Err() == nil { // A start that fails because the client has left is not logged.
			b.sess.g.logf("%s: %v", b.member.Name, err)
		}

		return nil, err
	}

	b.conn = r
	b.capabilities = told.Capabilities
	b.failure = nil
	b.pause = 0
	b.instructions = instructionsOf(told.Instructions)
	b.used = false
	b.lists = nil

	shown := slices.Collect(maps.Keys(b.last))

	go func() {
		for _, method := range shown {
			b.retryList(listKinds[method])
		}
	}()

	return r, nil
}

// withHint returns an error that includes its hint, which clients would not see otherwise, and without the name of the
// server, which callers add.
func (b *backend) withHint(err error) error {
	text := err.Error()
	if rest, ok := strings.CutPrefix(text, b.member.Name+": "); ok {
		text = rest
	} else if rest, ok := strings.CutPrefix(text, b.member.Name+" "); ok {
		text = "it " + rest
	}

	return &rewordedError{text + hintOf(err), err}
}

// hintOf returns the hint of an error as the rest of its line, or "".
func hintOf(err error) string {
	e, ok := errors.AsType[*core.Error](err)
	if !ok || e.Hint == "" {
		return ""
	}

	return "; " + strings.Join(strings.Fields(strings.ReplaceAll(e.Hint, "\n", "; ")), " ")
}

// rewordedError is an error with another text.
type rewordedError struct {
	text string
	error
}

func (r *rewordedError) Error() string { return r.text }
func (r *rewordedError) Unwrap() error { return r.error }

func (b *backend) start(ctx context.Context) (*serverConn, *greeting, error) {
	conn, err := b.member.Open(withClient(b.sess.ctx, b.sess.clientCapabilities()))
	if err != nil {
		return nil, nil, err
	}

	b.mu.Lock()
	b.newest = conn
	b.mu.Unlock()

	r := newServerConn(conn)
	go r.write()
	go b.read(r)

	told, err := b.greet(ctx, r)
	if err != nil {
		r.stop()
		return nil, nil, err
	}

	if level := b.sess.logLevel(); level != nil && r.meta == nil && told.Capabilities["logging"] != nil {
		_, _ = r.sendRequest("logging/setLevel", level, &pendingCall{answer: func(*jsonrpc.Message) {}})
	}

	b.recordGreeting(told)

	return r, told, nil
}

// read handles the messages of the server until it ends.
func (b *backend) read(r *serverConn) {
	err := b.readAll(r)

	if !r.isClosed() {
		r.end(causeOf(r.conn, err))
	}

	r.stop()
	b.sess.cancelServerRequests(func(_ string, q *serverRequest) bool { return q.run == r }, b.member.Name+" ended")
}

func (b *backend) readAll(r *serverConn) error {
	br := bufio.NewReaderSize(r.conn.Out, 64<<10)
	for {
		line, err := readLine(br)
		if err != nil {
			return err
		}

		for _, m := range serverMessages(line) {
			r.touch()

			if m.IsResponse() {
				r.handleResponse(m)
			} else if err := b.sess.handleServer(b, r, m); err != nil {
				return err
			}
		}
	}
}

// supports reports whether the server declared a capability when it last started.
func (b *backend) supports(capability string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	return b.capabilities[capability] != nil
}

// isRunning must be called with mu held.
func (b *backend) isRunning() bool { return b.conn != nil && !b.conn.isClosed() }

// markUsed notes that the server gets a request, which may change its lists.
func (b *backend) markUsed() {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.used = true
}

// retire stops a server that was replaced, once it has answered its calls.
func (b *backend) retire() {
	defer b.stop()

	ctx, cancel := context.WithTimeout(b.sess.ctx, retireTime)
	defer cancel()

	for core.Sleep(ctx, quietTime) == nil {
		b.starting.Lock() // A call may be waiting for the start.
		b.mu.Lock()
		r := b.conn
		b.mu.Unlock()
		b.starting.Unlock()

		if r == nil || r.isClosed() || r.idle(quietTime) {
			return
		}
	}
}

// stop stops the server if it runs.
func (b *backend) stop() {
	b.starting.Lock()
	defer b.starting.Unlock()

	b.mu.Lock()
	r := b.conn
	b.conn = nil
	b.mu.Unlock()

	if r != nil {
		r.stop()
	}
}
