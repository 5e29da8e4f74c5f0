package gateway

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// outgoing is a message for the client.
type outgoing struct {
	line    []byte
	related json.RawMessage // related is the ID of the client's request that it belongs to, or nil.
	last    bool            // last marks the response to that request.
	code    int             // code is that of the error in a response, or 0.
}

// session is one client with its own servers.
type session struct {
	g      *Gateway
	ctx    context.Context
	cancel context.CancelFunc
	send   func(outgoing)
	starts chan struct{} // starts has a value for each server that is starting.

	stateless     atomic.Bool
	acknowledging sync.RWMutex // acknowledging is held while a subscription begins.

	mu             sync.Mutex
	initParams     json.RawMessage // initParams has the params of the client's initialize.
	greeting       json.RawMessage // greeting is the ID of its initialize, until that is answered.
	held           []outgoing      // held holds the messages that wait for that answer.
	version        string
	level          json.RawMessage // level has the params of the client's logging/setLevel.
	order          []*backend
	backends       map[string]*backend       // backends is indexed by member name.
	clientRequests map[string]*clientRequest // clientRequests is indexed by request ID.
	batches        map[string]*batch         // batches is indexed by the IDs of their unanswered requests.
	writing        int                       // writing counts responses that are being written.
	serverRequests map[string]*serverRequest // serverRequests is indexed by the ID that the client gets.
	next           int
	names          map[string]*directory // names is indexed by the method of a list.
	links          map[string]*backend   // links has the URIs to which results have linked.
	watches        map[string]func()     // watches ends the subscriptions of resources/subscribe, by URI.
	listeners      map[string]*listener  // listeners is indexed by request ID.
	suspended      map[string]*exchange  // suspended is indexed by the state that the client repeats.
}

func (s *session) logLevel() json.RawMessage {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.level
}

// eachRunning calls fn for every running server.
func (s *session) eachRunning(fn func(*backend, *serverConn)) {
	for _, b := range s.allBackends() {
		b.mu.Lock()
		r := b.conn
		b.mu.Unlock()

		if r != nil && !r.isClosed() {
			fn(b, r)
		}
	}
}

func (s *session) allBackends() []*backend {
	s.mu.Lock()
	defer s.mu.Unlock()

	return slices.Clone(s.order)
}

// reload replaces new and changed members, and stops removed ones.
func (s *session) reload(members []Member) {
	var gone []*backend

	changed := false

	s.mu.Lock()
	was := s.backends

	s.backends = make(map[string]*backend, len(members))
	s.order = nil
	for _, m := range members {
		b := was[m.Name]
		if b == nil || b.member.Stamp != m.Stamp || b.member.Prefix != m.Prefix {
			b = newBackend(s, m)
			changed = true
		} else {
			delete(was, m.Name)
		}

		s.backends[m.Name] = b
		s.order = append(s.order, b)
	}

	for _, b := range was {
		gone = append(gone, b)
		changed = true
	}

	begun := s.initParams != nil
	s.mu.Unlock()

	for _, b := range gone {
		if s.g.FinishCalls || slices.ContainsFunc(members, func(m Member) bool { return m.Name == b.member.Name }) {
			go b.retire()
		} else {
			go b.stop() // A removed server stops at once, since it may have been recalled.
		}
	}

	if changed && begun {
		for _, kind := range []string{"tools", "prompts", "resources"} {
			s.listChanged(listKinds[kind+"/list"])
		}
	}
}

// stopIdle stops unused servers. Their lists stay cached.
func (s *session) stopIdle(after time.Duration) {
	tick := time.NewTicker(max(after/4, time.Millisecond))
	defer tick.Stop()

	for {
		select {
		case <-s.ctx.Done():
			return
		case <-tick.C:
		}

		s.eachRunning(func(b *backend, r *serverConn) {
			b.mu.Lock()
			needed := len(b.watchers) > 0 || time.Now().Before(b.busyUntil)
			b.mu.Unlock()

			if !needed && r.idle(after) {
				b.stop()
			}
		})
	}
}

// close ends the session and its servers, including those that are starting.
func (s *session) close() {
	s.g.forget(s)
	s.cancel()

	var wg sync.WaitGroup
	for _, b := range s.allBackends() {
		wg.Go(b.stop)
	}

	wg.Wait()
}
