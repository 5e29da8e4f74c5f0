package gateway

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// statelessVersion is the protocol version without initialize: each request says who sends it (SEP-2575).
const statelessVersion = "2026-07-28"

// greeting is what a server says about itself.
type greeting struct {
	Capabilities map[string]json.RawMessage `json:"capabilities"`
	Instructions json.RawMessage            `json:"instructions"`
}

// greet begins a session with a server. Servers that only know the newest protocol reject
// initialize. They get no capabilities of the client, since they cannot send requests.
func (b *backend) greet(ctx context.Context, r *serverConn) (*greeting, error) {
	var told greeting

	answer, err := r.call(ctx, "initialize", b.sess.serverInitParams())
	if err != nil {
		return nil, err
	}

	if len(answer.Error) == 0 {
		if err := json.Unmarshal(answer.Result, &told); err != nil {
			return nil, err
		}

		return &told, r.send(&jsonrpc.Message{Method: "notifications/initialized"})
	}

	rejected := errors.New("it rejected initialize: " + string(answer.Error))

	r.meta = map[string]any{
		"io.modelcontextprotocol/protocolVersion":    statelessVersion,
		"io.modelcontextprotocol/clientInfo":         map[string]string{"name": "mcpm-gateway", "version": b.sess.g.Version},
		"io.modelcontextprotocol/clientCapabilities": map[string]any{},
	}

	answer, err = r.call(ctx, "server/discover", nil)
	if err != nil || len(answer.Error) > 0 || json.Unmarshal(answer.Result, &told) != nil {
		return nil, rejected
	}

	return &told, nil
}

// withMeta adds what the newest protocol needs to the params of a request.
func withMeta(params json.RawMessage, add map[string]any) json.RawMessage {
	var p struct {
		Meta json.RawMessage `json:"_meta"`
	}

	_ = json.Unmarshal(params, &p)

	meta := p.Meta
	for key, value := range add {
		next, err := withField(meta, key, value)
		if err != nil {
			return params
		}

		meta = next
	}

	if out, err := withField(params, "_meta", meta); err == nil {
		return out
	}

	return params
}
