package gateway

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

const (
	maxConcurrentStarts = 8
	startSlot           = time.Second     // After startSlot, a server that is still starting lets the next one start.
	defaultPatience     = 5 * time.Second // Applications give up after 10 seconds or more.
	maxRetries          = 5
)

// listing is a list that is being requested from a server in the background.
type listing struct {
	begun time.Time
	done  chan struct{} // done is closed when items and err are set.
	items []json.RawMessage
	err   error

	// missed is set if the client was answered before the list was complete. instead holds the items that it got.
	missed  bool
	instead []json.RawMessage
}

// lists returns one list from each server. A server whose remembered list is current does not start. For a server that is not
// ready, it returns what is remembered, and the client is notified later if the real list differs. It waits a few seconds at most
// for servers whose list is unknown.
func (s *session) lists(ctx context.Context, k kind, all []*backend) [][]json.RawMessage {
	out := make([][]json.RawMessage, len(all))
	wait := make([]bool, len(all))
	pending := make([]*listing, len(all))

	for i, b := range all {
		if b.applyRules() && k.capability != "tools" {
			s.toolsChanged()
		}

		pending[i] = b.listFromMemory(k)
		if pending[i] == nil {
			out[i], wait[i] = b.fallbackList(k)
		}
	}

	for i, b := range all {
		if pending[i] == nil {
			pending[i] = b.requestList(k)
		}
	}

	for i, b := range all {
		if wait[i] {
			b.await(ctx, pending[i].done)
		}
	}

	for i, b := range all {
		out[i] = b.listNow(pending[i], out[i])
	}

	return out
}

// requestList requests a list from the server in the background, unless it is cached or already being requested.
func (b *backend) requestList(k kind) *listing {
	b.mu.Lock()
	defer b.mu.Unlock()

	if l := b.listings[k.method]; l != nil {
		return l
	}

	l := &listing{begun: time.Now(), done: make(chan struct{})}
	if items, ok := b.lists[k.method]; ok {
		l.items = items
		close(l.done)

		return l
	}

	if b.listings == nil {
		b.listings = map[string]*listing{}
	}

	b.listings[k.method] = l
	go b.completeList(k, l)

	return l
}

// listNow returns a list if it is complete, or else its stand-in.
func (b *backend) listNow(l *listing, standIn []json.RawMessage) []json.RawMessage {
	b.mu.Lock()
	defer b.mu.Unlock()

	select {
	case <-l.done:
		if l.err == nil {
			return l.items
		}
	default:
		l.missed = true
	}

	l.instead = standIn

	return standIn
}

// completeList gets a list and notifies the client if it was answered without it. If the server fails, it is tried again
// later, and the client is notified when that works.
func (b *backend) completeList(k kind, l *listing) {
	s := b.sess
	s.starts <- struct{}{}

	free := sync.OnceFunc(func() { <-s.starts })
	slot := time.AfterFunc(startSlot, free)

	items, err := b.list(s.ctx, k)

	slot.Stop()
	free()

	if err == nil {
		b.recordList(k, items) // Record the list before the client gets it, since the client may then end the gateway at once.
	}

	b.mu.Lock()
	l.items = items
	l.err = err

	delete(b.listings, k.method)
	close(l.done)

	changed := l.missed && !sameItems(items, l.instead)

	if err == nil {
		b.last[k.method] = items
		b.retries = 0
		b.missed = false
	}

	first := b.retries == 0
	retry := err != nil && b.retries < maxRetries
	pause := time.Until(b.retryAt)

	if retry {
		b.retries++
	}
	b.mu.Unlock()

	switch {
	case s.ctx.Err() != nil:
	case err == nil:
		if changed {
			s.listChanged(k)
		}

		if k.capability == "tools" {
			b.recordOtherLists()
		}
	default:
		if first {
			s.reportFailure(b, err)
		}

		if retry {
			time.AfterFunc(max(pause, minRestartPause), func() { b.retryList(k) })
		}
	}
}

// retryList gets a list after a failure or a restart, and notifies the client if it changed.
func (b *backend) retryList(k kind) {
	if b.sess.ctx.Err() != nil || !b.sess.has(b) {
		return
	}

	l := b.requestList(k)

	b.mu.Lock()
	defer b.mu.Unlock()

	select {
	case <-l.done:
	default:
		l.missed = true

		if l.instead == nil {
			l.instead = b.last[k.method]
		}
	}
}

func sameItems(a, b []json.RawMessage) bool {
	return slices.EqualFunc(a, b, func(x, y json.RawMessage) bool {
		return string(x) == string(y) || string(jsonrpc.Encode(x)) == string(jsonrpc.Encode(y)) // Remembered items are compact.
	})
}

// listChanged tells the client to request a list again.
func (s *session) listChanged(k kind) {
	s.notify(&jsonrpc.Message{Method: "notifications/" + k.capability + "/list_changed"}, nil)
}

// toolsChanged tells the client to request the tools again, if it has them.
func (s *session) toolsChanged() {
	s.mu.Lock()
	listed := s.names["tools/list"] != nil
	s.mu.Unlock()

	if listed {
		s.listChanged(listKinds["tools/list"])
	}
}

// reportFailure tells the client and the user that a server is left out.
func (s *session) reportFailure(b *backend, err error) {
	s.g.logf("%s is omitted: %v", b.member.Name, err)
	s.notify(&jsonrpc.Message{Method: "notifications/message", Params: jsonrpc.Encode(map[string]any{
		"level": "error", "logger": "mcpm", "data": b.member.Name + " is omitted: " + err.Error(),
	})}, nil)
}

// waitForList waits until the server has given a list, for a request that needs it.
func (b *backend) waitForList(ctx context.Context, k kind) {
	if b.listFromMemory(k) != nil {
		return
	}

	select {
	case <-b.requestList(k).done:
	case <-ctx.Done():
	}
}
