package gateway

import (
	"context"
	"encoding/json"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// capabilityFor has the requests of a shared server that reach a client. Roots are left out, because a server keeps them for later calls.
var capabilityFor = map[string]string{"elicitation/create": "elicitation", "sampling/createMessage": "sampling"}

type clientKey struct{}

// withClient adds the capabilities of the client for which a server starts.
func withClient(ctx context.Context, capabilities json.RawMessage) context.Context {
	return context.WithValue(ctx, clientKey{}, capabilities)
}

// questionsOfClient returns the capabilities that a shared server is offered. They are those of the client that starts it.
func questionsOfClient(ctx context.Context) object {
	declared, _ := ctx.Value(clientKey{}).(json.RawMessage)
	offered := object{}

	for _, name := range capabilityFor {
		if value := objectOf(declared)[name]; value != nil {
			offered[name] = value
		}
	}

	return offered
}

// ask passes a request of the server to the session with the only open call.
func (x *sharedServer) ask(m *jsonrpc.Message) {
	if capabilityFor[m.Method] == "" {
		x.refuse(m, rpcErrorf(jsonrpc.MethodNotFound, "a shared server cannot request %s", m.Method))
		return
	}

	caller := x.assignQuestion(string(m.ID))
	if caller == nil {
		x.refuse(m, rpcErrorf(jsonrpc.InternalError, "a shared server can only ask while exactly one call is open"))
		return
	}

	caller.queue(m)
}

func (x *sharedServer) refuse(m *jsonrpc.Message, why *rpcError) {
	_ = x.send(&jsonrpc.Message{ID: m.ID, Error: jsonrpc.Encode(why)}) // The server may have ended.
}

// assignQuestion returns the session that may answer a request of the server, or nil.
func (x *sharedServer) assignQuestion(id string) *sharedClient {
	x.mu.Lock()
	defer x.mu.Unlock()

	var callers []*sharedClient

	for _, request := range x.pending {
		if request.isCall {
			callers = append(callers, request.client)
		}
	}

	if len(callers) != 1 || len(x.questions) >= maxQueued {
		return nil
	}

	x.questions[id] = callers[0]

	return callers[0]
}

// answer passes on the response of a session, if that session was asked.
func (x *sharedServer) answer(from *sharedClient, m *jsonrpc.Message) {
	x.mu.Lock()
	defer x.mu.Unlock()

	if x.questions[string(m.ID)] == from {
		delete(x.questions, string(m.ID))
		_ = x.send(m) // The server may have ended.
	}
}
