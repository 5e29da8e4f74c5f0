package transport

import (
	"context"
	"encoding/json"
	"maps"
	"strings"
	"sync"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// maxResultBytes limits the results that a resultRecorder keeps.
const maxResultBytes = 64 << 20

// resultRecorder is a transport that keeps the results of lists as the server wrote them. The SDK drops and adds fields.
type resultRecorder struct {
	mcp.Connection
	next mcp.Transport

	mu      sync.Mutex
	methods map[jsonrpc.ID]string
	results map[string][]json.RawMessage
	size    int
}

func newResultRecorder(next mcp.Transport) *resultRecorder {
	return &resultRecorder{next: next, methods: map[jsonrpc.ID]string{}, results: map[string][]json.RawMessage{}}
}

// Connect implements [mcp.Transport].
func (r *resultRecorder) Connect(ctx context.Context) (_ mcp.Connection, err error) {
	r.Connection, err = r.next.Connect(ctx)
	return r, err
}

// Write implements [mcp.Connection].
func (r *resultRecorder) Write(ctx context.Context, m jsonrpc.Message) error {
	if request, ok := m.(*jsonrpc.Request); ok && strings.HasSuffix(request.Method, "/list") {
		r.mu.Lock()
		r.methods[request.ID] = request.Method
		r.mu.Unlock()
	}

	return r.Connection.Write(ctx, m)
}

// Read implements [mcp.Connection].
func (r *resultRecorder) Read(ctx context.Context) (jsonrpc.Message, error) {
	m, err := r.Connection.Read(ctx)

	response, ok := m.(*jsonrpc.Response)
	if !ok {
		return m, err
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	method := r.methods[response.ID]
	delete(r.methods, response.ID)

	if method != "" && len(response.Result) > 0 && r.size+len(response.Result) <= maxResultBytes {
		r.size += len(response.Result)
		r.results[method] = append(r.results[method], response.Result)
	}

	return m, err
}

func (r *resultRecorder) recorded() map[string][]json.RawMessage {
	r.mu.Lock()
	defer r.mu.Unlock()

	return maps.Clone(r.results)
}
