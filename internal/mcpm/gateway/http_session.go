package gateway

import (
	"sync"
	"time"
)

// httpSession is a session over HTTP.
type httpSession struct {
	id      string
	session *session

	mu        sync.Mutex
	streams   map[string]*stream // streams is indexed by request ID.
	stream    *stream
	listening bool
	used      time.Time
}

// write sends a message on the stream of its request, or else on that of the session.
func (c *httpSession) write(o outgoing) {
	c.mu.Lock()

	st := c.streams[string(o.related)]
	if st == nil && (o.last || len(o.line) == 0) {
		c.mu.Unlock()
		return // The request was canceled.
	}

	if st == nil {
		st = c.stream
	}
	c.mu.Unlock()
	st.put(o)
}

func (c *httpSession) removeStream(key string, st *stream) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.streams[key] == st {
		delete(c.streams, key)
	}

	c.used = time.Now()
}

func (c *httpSession) touch() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.used = time.Now()
}

func (c *httpSession) expired() bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	return !c.listening && len(c.streams) == 0 && time.Since(c.used) > sessionIdle
}

func (c *httpSession) close() { c.session.close() }

// stream is a queue of messages for one reader.
type stream struct {
	ready chan struct{} // ready has a value if there may be messages.

	mu      sync.Mutex
	waiting []outgoing
}

func newStream() *stream { return &stream{ready: make(chan struct{}, 1)} }

// put adds a message. If too many are waiting, it drops the oldest.
func (s *stream) put(o outgoing) {
	s.mu.Lock()

	s.waiting = append(s.waiting, o)
	if len(s.waiting) > maxWaiting {
		s.waiting = s.waiting[1:]
	}
	s.mu.Unlock()
	s.signal()
}

func (s *stream) signal() {
	select {
	case s.ready <- struct{}{}:
	default:
	}
}

func (s *stream) take() (outgoing, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if len(s.waiting) == 0 {
		return outgoing{}, false
	}

	o := s.waiting[0]

	s.waiting = s.waiting[1:]
	if len(s.waiting) > 0 {
		s.signal()
	}

	return o, true
}
