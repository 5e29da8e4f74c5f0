package gateway

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// maxWatched limits the resources and tasks in one subscription, and the resources of a session.
const maxWatched = 1000

// subscriptionFilter selects the notifications of subscriptions/listen.
type subscriptionFilter struct {
	Tools     bool     `json:"toolsListChanged,omitempty"`
	Prompts   bool     `json:"promptsListChanged,omitempty"`
	Resources bool     `json:"resourcesListChanged,omitempty"`
	URIs      []string `json:"resourceSubscriptions,omitempty"`
	Tasks     []string `json:"taskIds,omitempty"`
}

// wants reports whether the filter selects a notification, and whether it is one that only subscribers get.
func (f subscriptionFilter) wants(m *jsonrpc.Message) (wanted, subscribed bool) {
	switch m.Method {
	case "notifications/tools/list_changed":
		return f.Tools, true
	case "notifications/prompts/list_changed":
		return f.Prompts, true
	case "notifications/resources/list_changed":
		return f.Resources, true
	case "notifications/resources/updated":
		uri := objectOf(m.Params).text("uri")
		return slices.ContainsFunc(f.URIs, func(watched string) bool { return strings.HasPrefix(uri, watched) }), true
	case "notifications/tasks", "notifications/tasks/status":
		return slices.Contains(f.Tasks, objectOf(m.Params).text("taskId")), true
	}

	return false, false
}

// listener is a subscriptions/listen request of the client.
type listener struct {
	id, shownID json.RawMessage
	filter      subscriptionFilter
}

func (l *listener) message(method string, params json.RawMessage) outgoing {
	params = withMeta(params, func(meta object) { meta[jsonrpc.MetaSubscription] = l.shownID })
	return outgoing{line: (&jsonrpc.Message{Method: method, Params: params}).Line(), related: l.id}
}

// notify sends a notification. A stateless client only gets what it has asked for.
func (s *session) notify(m *jsonrpc.Message, related json.RawMessage) {
	_, subscribed := subscriptionFilter{}.wants(m)
	if subscribed && s.isStateless() {
		s.acknowledging.RLock()
		defer s.acknowledging.RUnlock()

		s.mu.Lock()
		listeners := slices.Collect(maps.Values(s.listeners))
		s.mu.Unlock()

		for _, l := range listeners {
			if wanted, _ := l.filter.wants(m); wanted {
				s.write(l.message(m.Method, m.Params))
			}
		}

		return
	}

	if s.isStateless() && (related == nil || (m.Method == "notifications/message" && !s.wantsLog(related, objectOf(m.Params).text("level")))) {
		return
	}

	if subscribed {
		related = nil
	}

	s.write(outgoing{line: m.Line(), related: related})
}

// listen serves subscriptions/listen until the client cancels it.
func (s *session) listen(ctx context.Context, m *jsonrpc.Message, shownID json.RawMessage) error {
	var asked subscriptionFilter
	if err := json.Unmarshal(objectOf(m.Params)["notifications"], &asked); err != nil || len(asked.URIs)+len(asked.Tasks) > maxWatched {
		return rpcErrorf(jsonrpc.InvalidParams, "subscriptions/listen needs notifications, with at most %d resources and tasks", maxWatched)
	}

	l := &listener{
		id:      m.ID,
		shownID: shownID,
		filter:  subscriptionFilter{Tools: asked.Tools, Prompts: asked.Prompts, Resources: asked.Resources},
	}

	// Resources and tasks that cannot be watched are left out of the acknowledgment.
	for _, uri := range asked.URIs {
		if stop, err := s.watchResource(ctx, uri); err == nil {
			defer stop()

			l.filter.URIs = append(l.filter.URIs, uri)
		}
	}

	for _, id := range asked.Tasks {
		if stop, err := s.watchTask(ctx, id); err == nil {
			defer stop()

			l.filter.Tasks = append(l.filter.Tasks, id)
		}
	}

	// No notification may come before the acknowledgment, and none may be lost after it.
	s.acknowledging.Lock()
	s.mu.Lock()
	s.listeners[string(m.ID)] = l
	s.mu.Unlock()
	s.write(l.message("notifications/subscriptions/acknowledged", jsonrpc.Encode(map[string]any{"notifications": l.filter})))
	s.acknowledging.Unlock()

	<-ctx.Done()

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.listeners[string(m.ID)] == l {
		delete(s.listeners, string(m.ID))
	}

	return ctx.Err()
}

// subscribe serves resources/subscribe and resources/unsubscribe.
func (s *session) subscribe(ctx context.Context, m *jsonrpc.Message) (err error) {
	uri := objectOf(m.Params).text("uri")

	var stop func()
	if m.Method == "resources/subscribe" {
		if stop, err = s.watchResource(ctx, uri); err != nil {
			return err
		}
	}

	s.mu.Lock()
	obsolete := s.watches[uri]
	delete(s.watches, uri)

	switch {
	case stop == nil:
	case len(s.watches) >= maxWatched:
		obsolete = stop
		err = rpcErrorf(jsonrpc.InvalidParams, "a client can subscribe to at most %d resources", maxWatched)
	default:
		s.watches[uri] = stop
	}
	s.mu.Unlock()

	if obsolete != nil {
		obsolete()
	}

	return err
}

// isWatched reports whether the client has subscribed to exactly this URI.
func (s *session) isWatched(uri string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, l := range s.listeners {
		if slices.Contains(l.filter.URIs, uri) {
			return true
		}
	}

	return s.watches[uri] != nil
}

func (s *session) watchResource(ctx context.Context, uri string) (stop func(), err error) {
	t, err := s.resolveResource(ctx, uri)
	if err != nil {
		return nil, err
	}

	return t.backend.watch(ctx, t.name, subscriptionFilter{URIs: []string{t.name}})
}

func (s *session) watchTask(ctx context.Context, id string) (stop func(), err error) {
	t, err := s.resolveTask(id)
	if err != nil {
		return nil, err
	}

	return t.backend.watch(ctx, t.name, subscriptionFilter{Tasks: []string{t.name}})
}

// watch subscribes to one resource or task of the server, in the way that the server knows.
func (b *backend) watch(ctx context.Context, name string, filter subscriptionFilter) (stop func(), err error) {
	r, err := b.connectFor(ctx)
	if err != nil {
		return nil, rpcErrorf(jsonrpc.InternalError, "%s: %v", b.member.Name, err)
	}

	answers := make(chan *jsonrpc.Message, 2) // An acknowledgment can be followed by a response.
	answer := func(m *jsonrpc.Message) { answers <- m }
	params := jsonrpc.Encode(map[string]string{"uri": name})

	var id int64
	if r.meta != nil {
		id, err = r.listen(filter, answer)
	} else {
		id, err = r.sendRequest("resources/subscribe", params, &pendingCall{answer: answer})
	}

	if err != nil {
		return nil, rpcErrorf(jsonrpc.InternalError, "%s: %v", b.member.Name, err)
	}

	select {
	case m := <-answers:
		if m == nil {
			return nil, rpcErrorf(jsonrpc.InternalError, "%s: %v", b.member.Name, r.cause)
		}

		if e := errorOf(m); e != nil {
			return nil, e
		}
	case <-ctx.Done():
		r.cancelCall(id, "")
		return nil, ctx.Err()
	}

	b.countWatchers(name, 1)

	return func() {
		if last := b.countWatchers(name, -1) == 0; r.meta != nil {
			r.cancelCall(id, "")
		} else if last {
			_, _ = r.sendRequest("resources/unsubscribe", params, &pendingCall{answer: func(*jsonrpc.Message) {}}) // The server may have ended.
		}
	}, nil
}

func (b *backend) countWatchers(name string, change int) int {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.watchers[name] += change

	n := b.watchers[name]
	if n == 0 {
		delete(b.watchers, name)
	}

	return n
}

// listen subscribes to notifications of a stateless server. answer also gets the acknowledgment.
func (r *serverConn) listen(filter subscriptionFilter, answer func(*jsonrpc.Message)) (int64, error) {
	return r.sendRequest("subscriptions/listen", jsonrpc.Encode(map[string]any{"notifications": filter}), &pendingCall{stream: true, answer: answer})
}

// acknowledge passes the first acknowledgment of a subscription to its caller.
func (r *serverConn) acknowledge(m *jsonrpc.Message) {
	id, _ := strconv.ParseInt(string(metaOf(m.Params)[jsonrpc.MetaSubscription]), 10, 64)

	r.mu.Lock()
	c := r.pending[id]

	first := c != nil && c.stream && !c.acknowledged
	if first {
		c.acknowledged = true
	}
	r.mu.Unlock()

	if first {
		c.answer(m)
	}
}
