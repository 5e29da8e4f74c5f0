package gateway

import (
	"encoding/json"
	"fmt"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// maxMessage is the largest message in bytes, in either direction.
const maxMessage = 16 << 20

func quoted(s string) json.RawMessage {
	if s == "" {
		return nil
	}

	return jsonrpc.Encode(s)
}

// withField returns a JSON object with one field set. null counts as an empty object.
func withField(object json.RawMessage, key string, v any) (json.RawMessage, error) {
	fields := map[string]json.RawMessage{}
	if len(object) > 0 {
		if err := json.Unmarshal(object, &fields); err != nil {
			return nil, err
		}
	}

	if fields == nil {
		fields = map[string]json.RawMessage{}
	}

	fields[key] = jsonrpc.Encode(v)

	return jsonrpc.Encode(fields), nil
}

// rpcError is the error of a response.
type rpcError struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

func (e *rpcError) Error() string { return e.Message }

func failed(code int, format string, args ...any) *rpcError {
	return &rpcError{Code: code, Message: fmt.Sprintf(format, args...)}
}

func inProgress(id string) *rpcError {
	return failed(jsonrpc.InvalidRequest, "a request with the id %s is already in progress", id)
}

// Line returns the error as a response to no particular request.
func (e *rpcError) Line() []byte { return jsonrpc.ErrorLine(nil, e.Code, e.Message) }
