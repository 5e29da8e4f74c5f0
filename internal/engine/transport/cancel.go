package transport

import (
	"context"
	"encoding/json"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// openRequest is a request whose answer has not arrived.
type openRequest struct {
	cancel context.CancelFunc // cancel closes its connection.
	modern bool               // With modern, closing the connection also cancels the request on the server.
}

// begin returns the context of the request in a message, and a function that ends it.
func (b *Bridge) begin(ctx context.Context, m message) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	if !m.IsRequest() {
		return ctx, cancel
	}

	key := string(m.ID)
	r := &openRequest{cancel: cancel, modern: b.versionFor(m) >= jsonrpc.StatelessVersion}

	b.mu.Lock()
	b.open[key] = r
	b.mu.Unlock()

	return ctx, func() {
		cancel()
		b.mu.Lock()
		defer b.mu.Unlock()

		if b.open[key] == r {
			delete(b.open, key)
		}
	}
}

// versionFor returns the protocol version of a message.
func (b *Bridge) versionFor(m message) string {
	if m.Params.Meta.Version != "" {
		return m.Params.Meta.Version
	}

	b.session.mu.Lock()
	defer b.session.mu.Unlock()

	return b.session.version
}

// closeCanceled closes the connection of a canceled request, and reports whether this is enough. Older servers need the
// notification.
func (b *Bridge) closeCanceled(m message, line []byte) bool {
	if m.Method != "notifications/cancelled" {
		return false
	}

	var p struct {
		Params struct {
			ID json.RawMessage `json:"requestId"`
		} `json:"params"`
	}
	if json.Unmarshal(line, &p) != nil {
		return false
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	r := b.open[string(p.Params.ID)]
	if r == nil || !r.modern {
		return false
	}

	delete(b.pending, string(p.Params.ID)) // The client expects no answer.
	r.cancel()

	return true
}
