package gateway

import (
	"context"
	"encoding/json"
	"time"
)

// Memory keeps the lists of a server between sessions, so that the server need not start for them. client has the
// capabilities of the client, and method is that of the request for the list.
type Memory interface {
	// Recall returns the items that may be shown now, or nil if the list is unknown.
	Recall(client json.RawMessage, method string) List
	Record(client json.RawMessage, lists map[string]List)
	// Missed records that the server did not answer in time. Until it lists its tools, its unknown lists count as empty.
	Missed()
	// KnownTools returns the names of all tools that the guard has seen, including those that it holds back.
	KnownTools() []string
}

// List is a list in a Memory.
type List struct {
	Items []json.RawMessage
	// Current means that a new start is expected to give the same items. Otherwise, they only stand in until the server answers.
	Current bool
}

func (b *backend) recall(method string) List {
	if b.member.Memory == nil {
		return List{}
	}

	return b.member.Memory.Recall(b.sess.clientCapabilities(), method)
}

func (b *backend) record(lists map[string]List) {
	if b.member.Memory != nil {
		b.member.Memory.Record(b.sess.clientCapabilities(), lists)
	}
}

// recordGreeting records what a server says at its start, including which lists it does not have.
func (b *backend) recordGreeting(told *greeting) {
	lists := map[string]List{
		instructionsKey: {Items: instructionsOf(told.Instructions), Current: true},
		extensionsKey:   {Items: extensionsOf(told.Capabilities), Current: true},
	}

	for method, k := range listKinds {
		if !k.isDeclaredIn(told.Capabilities) {
			lists[method] = List{Items: []json.RawMessage{}, Current: true}
		}
	}

	b.record(lists)
}

// recordList records a list of the running server. A list that differs after a call may be the effect of that call, such as
// more tools after a sign-in, and the next process may not have it.
func (b *backend) recordList(k kind, items []json.RawMessage) {
	b.mu.Lock()
	used := b.used
	_, settled := b.lists[k.method] // A list is not cached if the server announced a change while it was requested.
	b.mu.Unlock()

	if used {
		before := b.recall(k.method)
		settled = settled && (before.Items == nil || (before.Current && sameItems(items, before.Items)))
	}

	b.record(map[string]List{k.method: {Items: items, Current: settled}})
}

// recordOtherLists asks a running server for the lists that are still unknown, so that it need not start again for them.
func (b *backend) recordOtherLists() {
	for _, k := range listKinds {
		unknown := b.member.Memory != nil && b.recall(k.method).Items == nil

		b.mu.Lock()
		r := b.conn
		requested := b.listings[k.method] != nil || b.last[k.method] != nil
		b.mu.Unlock()

		if !unknown || requested || r == nil {
			continue
		}

		items, err := b.listFrom(b.sess.ctx, r, k)
		if err == nil { // A client that needs the list gets the error.
			b.recordList(k, items)
		}
	}
}

// listFromMemory returns a finished listing if the server does not run and need not start for a list, or else nil.
func (b *backend) listFromMemory(k kind) *listing {
	b.mu.Lock()
	active := b.isRunning() || b.listings[k.method] != nil
	b.mu.Unlock()

	if active {
		return nil
	}

	known := b.recall(k.method)
	if !known.Current {
		return nil
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	if b.isRunning() { // It has just started, and only checks the lists that were shown before.
		return nil
	}

	b.last[k.method] = known.Items

	l := &listing{done: make(chan struct{}), items: known.Items}
	close(l.done)

	return l
}

// fallbackList returns what a client gets if the server does not give a list in time, and whether to wait for it. A known
// list is returned immediately, unless the running server has just changed it.
func (b *backend) fallbackList(k kind) (items []json.RawMessage, wait bool) {
	b.mu.Lock()
	current, cached := b.lists[k.method]
	last := b.last[k.method]
	missed := b.missed
	changed := last != nil && b.isRunning()
	b.mu.Unlock()

	if cached {
		return current, true
	}

	items = b.recall(k.method).Items
	if items == nil {
		items = last
	}

	// MCP cannot announce changed skills, and a client refuses files that do not match outdated digests.
	uncertain := items == nil || (k.method == skillsList && len(items) > 0)

	return items, changed || (uncertain && !missed)
}

// deadline returns when clients stop waiting for the server. It is counted from the oldest list in progress, so waits do not add
// up.
func (b *backend) deadline() time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()

	begun := time.Now()

	for _, l := range b.listings {
		if l.begun.Before(begun) {
			begun = l.begun
		}
	}

	return begun.Add(b.sess.g.patience())
}

// await waits for an event of the server, until its deadline. A server that is late or fails is not waited for again.
func (b *backend) await(ctx context.Context, event <-chan struct{}) {
	late := !b.waitUntilDeadline(ctx, event)

	b.mu.Lock()
	missed := ctx.Err() == nil && !b.missed && (late || b.failure != nil)
	b.missed = b.missed || missed
	b.mu.Unlock()

	if missed && b.member.Memory != nil {
		b.member.Memory.Missed()
	}
}

// waitUntilDeadline reports whether an event happens before the deadline of the server.
func (b *backend) waitUntilDeadline(ctx context.Context, event <-chan struct{}) bool {
	select {
	case <-event:
		return true
	default:
	}

	limit := time.NewTimer(time.Until(b.deadline()))
	defer limit.Stop()

	select {
	case <-event:
		return true
	case <-ctx.Done():
	case <-limit.C:
	}

	return false
}

// applyRules drops the cached lists if the guard would now let other items pass, and reports whether it did.
func (b *backend) applyRules() bool {
	if b.member.Rules == nil {
		return false
	}

	now := b.member.Rules()

	b.mu.Lock()
	defer b.mu.Unlock()

	if now == b.rules {
		return false
	}

	b.rules = now
	b.changes++
	b.lists = nil

	for method := range b.last {
		b.last[method] = []json.RawMessage{}
	}

	if b.conn == nil {
		clear(b.last)
	}

	return true
}
