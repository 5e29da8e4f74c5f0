package gateway

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// forward forwards a request to its server, whose response goes to the client when it arrives.
func (s *session) forward(ctx context.Context, m *jsonrpc.Message) error {
	t, params, err := s.route(ctx, m)
	if err != nil {
		return err
	}

	s.awaitOpening(ctx)

	r, err := t.backend.connectFor(ctx)
	if err != nil {
		return failed(jsonrpc.InternalError, "%s: %v", t.backend.member.Name, err)
	}

	if m.Method == "resources/subscribe" || m.Method == "resources/unsubscribe" {
		t.backend.setSubscribed(t.name, m.Method == "resources/subscribe")
	}

	var meta struct {
		Meta struct {
			Token json.RawMessage `json:"progressToken"`
		} `json:"_meta"`
	}

	_ = json.Unmarshal(m.Params, &meta)

	id, err := r.sendRequest(m.Method, params, &pendingCall{clientID: m.ID, token: meta.Meta.Token, answer: func(a *jsonrpc.Message) {
		if a == nil {
			s.refuse(m, failed(jsonrpc.InternalError, "%s: %v. The request may have taken effect; the next one starts the server again", t.backend.member.Name, r.cause))
			return
		}

		s.reply(m.ID, &jsonrpc.Message{Result: a.Result, Error: a.Error})
	}})
	if err != nil {
		return failed(jsonrpc.InternalError, "%s: %v", t.backend.member.Name, err)
	}

	s.mu.Lock()

	u := s.clientRequests[string(m.ID)]
	if u != nil {
		u.backend, u.run, u.id = t.backend, r, id
	}
	s.mu.Unlock()

	if u == nil && ctx.Err() != nil {
		s.cancelCall(r, id, "")
	}

	return nil
}

// route returns the server for a request, and the params with the names that this server uses.
func (s *session) route(ctx context.Context, m *jsonrpc.Message) (destination, json.RawMessage, error) {
	var p struct {
		Name string `json:"name"`
		URI  string `json:"uri"`
		Ref  *struct {
			Type string `json:"type"`
			Name string `json:"name"`
			URI  string `json:"uri"`
		} `json:"ref"`
	}
	if err := json.Unmarshal(m.Params, &p); err != nil {
		return destination{}, nil, failed(jsonrpc.InvalidParams, "%s: %v", m.Method, err)
	}

	switch m.Method {
	case "tools/call":
		return s.routeByName(ctx, 0, "tools/list", m.Params, p.Name)
	case "prompts/get":
		return s.routeByName(ctx, 1, "prompts/list", m.Params, p.Name)
	case "completion/complete":
		return s.routeCompletion(ctx, m.Params, p.Ref)
	}

	t, err := s.resource(ctx, p.URI)
	if err != nil {
		return destination{}, nil, err
	}

	params := m.Params
	if t.name != p.URI {
		params, err = withField(params, "uri", t.name)
	}

	return t, params, err
}

func (s *session) routeByName(ctx context.Context, list int, method string, params json.RawMessage, name string) (destination, json.RawMessage, error) {
	t, ok := s.knownTarget(list, name)
	if !ok {
		if t, ok = s.parseExposedName(name); !ok {
			s.mergeLists(ctx, kinds[method])

			if t, ok = s.knownTarget(list, name); !ok {
				t, ok = s.waitForName(ctx, list, method, name)
			}
		}
	}

	if !ok {
		return destination{}, nil, failed(jsonrpc.InvalidParams, "no server has %q", name)
	}

	params, err := withField(params, "name", t.name)
	if err != nil {
		return destination{}, nil, failed(jsonrpc.InvalidParams, "%v", err)
	}

	return t, params, nil
}

// waitForName waits for the servers that can have a name and are not ready yet.
func (s *session) waitForName(ctx context.Context, list int, method, name string) (destination, bool) {
	for _, b := range s.all() {
		if strings.HasPrefix(name, b.member.Prefix+separator) {
			b.waitForList(ctx, kinds[method])
		}
	}

	s.mergeLists(ctx, kinds[method])

	return s.knownTarget(list, name)
}

func (s *session) knownTarget(list int, name string) (destination, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	t, ok := s.names[list][name]
	if ok && s.backends[t.backend.member.Name] != t.backend { // The server was replaced.
		return destination{}, false
	}

	return t, ok
}

// parseExposedName splits a name that was not listed yet into prefix and name.
func (s *session) parseExposedName(name string) (destination, bool) {
	if b := s.backendWithPrefix(""); b != nil {
		return destination{b, name}, true
	}

	prefix, rest, ok := strings.Cut(name, separator)
	if !ok || len(name) >= maxName {
		return destination{}, false
	}

	b := s.backendWithPrefix(prefix)

	return destination{b, rest}, b != nil
}

func (s *session) backendWithPrefix(prefix string) *backend {
	for _, b := range s.all() {
		if b.member.Prefix == prefix {
			return b
		}
	}

	return nil
}

func (s *session) routeCompletion(ctx context.Context, params json.RawMessage, ref *struct {
	Type string `json:"type"`
	Name string `json:"name"`
	URI  string `json:"uri"`
}) (destination, json.RawMessage, error) {
	if ref == nil {
		return destination{}, nil, failed(jsonrpc.InvalidParams, "completion/complete needs a ref")
	}

	var fields map[string]json.RawMessage
	if err := json.Unmarshal(params, &fields); err != nil {
		return destination{}, nil, failed(jsonrpc.InvalidParams, "%v", err)
	}

	var (
		t   destination
		err error
	)

	key := "name"

	if ref.Type == "ref/prompt" {
		t, _, err = s.routeByName(ctx, 1, "prompts/list", fields["ref"], ref.Name)
	} else {
		key = "uri"
		t, err = s.resource(ctx, ref.URI)
	}

	if err != nil {
		return destination{}, nil, err
	}

	inner, err := withField(fields["ref"], key, t.name)
	if err != nil {
		return destination{}, nil, failed(jsonrpc.InvalidParams, "%v", err)
	}

	fields["ref"] = inner

	return t, jsonrpc.Encode(fields), nil
}

// resource returns the server of a URI: the one that lists it, or else the one with the longest matching template.
func (s *session) resource(ctx context.Context, uri string) (destination, error) {
	if prefix, rest, ok := strings.Cut(strings.TrimPrefix(uri, uriScheme), ":"); ok && strings.HasPrefix(uri, uriScheme) {
		if b := s.backendWithPrefix(prefix); b != nil {
			return destination{b, rest}, nil
		}
	}

	s.mu.Lock()
	t, ok := s.uris[uri]
	s.mu.Unlock()

	if ok {
		return t, nil
	}

	s.mergeLists(ctx, kinds["resources/list"])
	s.mu.Lock()
	t, ok = s.uris[uri]
	s.mu.Unlock()

	if ok {
		return t, nil
	}

	best, most := (*backend)(nil), 0

	all := s.all()
	for i, templates := range s.lists(ctx, kinds["resources/templates/list"], all) {
		for _, raw := range templates {
			var named struct {
				Template string `json:"uriTemplate"`
			}
			if json.Unmarshal(raw, &named) != nil {
				continue
			}

			if fixed, _, _ := strings.Cut(named.Template, "{"); (len(fixed) > most && strings.HasPrefix(uri, fixed)) || named.Template == uri {
				best, most = all[i], max(len(fixed), 1)
			}
		}
	}

	if best == nil {
		return destination{}, failed(jsonrpc.ResourceMissing, "no server has the resource %q", uri)
	}

	return destination{best, uri}, nil
}

func (b *backend) setSubscribed(uri string, on bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if on {
		b.subscribed[uri] = true
	} else {
		delete(b.subscribed, uri)
	}
}

// cancelCall tells a server that its response is no longer needed.
func (s *session) cancelCall(r *serverConn, id int64, reason string) {
	if r.takePending(id) == nil {
		return
	}

	params := map[string]any{"requestId": id}
	if reason != "" {
		params["reason"] = reason
	}

	_ = r.send(&jsonrpc.Message{Method: "notifications/cancelled", Params: jsonrpc.Encode(params)})
}
