package transport

import (
	"bytes"
	"encoding/json"
)

// message is the part of a JSON-RPC message that a bridge needs. The message itself is forwarded unchanged.
type message struct {
	ID     json.RawMessage `json:"id"`
	Method string          `json:"method"`
	Params struct {
		Name string `json:"name"`
		URI  string `json:"uri"`
		Meta struct {
			Version string `json:"io.modelcontextprotocol/protocolVersion"`
		} `json:"_meta"`
	} `json:"params"`
	Result *struct {
		ProtocolVersion string `json:"protocolVersion"`
	} `json:"result"`
	Error json.RawMessage `json:"error"`
}

// parseMessage parses a line. For a batch, it returns the IDs of all requests in it.
func parseMessage(line []byte) (m message, ids []json.RawMessage) {
	trimmed := bytes.TrimLeft(line, " \t")
	if len(trimmed) > 0 && trimmed[0] == '[' {
		var batch []message

		_ = json.Unmarshal(line, &batch)
		for _, part := range batch {
			if part.isRequest() {
				ids = append(ids, part.ID)
			}
		}

		return message{}, ids
	}

	_ = json.Unmarshal(line, &m) // invalid JSON is forwarded, too, and the server reports the error
	if m.isRequest() {
		ids = append(ids, m.ID)
	}

	return m, ids
}

// answeredIDs returns the IDs of the requests that a message or batch answers.
func answeredIDs(line []byte) (ids []json.RawMessage) {
	batch := make([]message, 1)
	if trimmed := bytes.TrimLeft(line, " \t"); len(trimmed) > 0 && trimmed[0] == '[' {
		_ = json.Unmarshal(line, &batch) // what cannot be read answers nothing
	} else {
		batch[0], _ = parseMessage(line)
	}

	for _, m := range batch {
		if m.isResponse() {
			ids = append(ids, m.ID)
		}
	}

	return ids
}

func (m *message) isRequest() bool {
	return m.Method != "" && len(m.ID) > 0 && !bytes.Equal(m.ID, []byte("null"))
}

// isResponse reports whether m is a result or an error.
func (m *message) isResponse() bool { return m.Method == "" && len(m.ID) > 0 }

// name returns the value of the Mcp-Name header.
func (m *message) name() string {
	switch m.Method {
	case "tools/call", "prompts/get":
		return m.Params.Name
	case "resources/read":
		return m.Params.URI
	}

	return ""
}

// errorLine returns an error response for a request that could not be delivered.
func errorLine(id json.RawMessage, text string) []byte {
	b, _ := json.Marshal(struct { // strings and raw JSON that was parsed before always marshal
		JSONRPC string          `json:"jsonrpc"`
		ID      json.RawMessage `json:"id"`
		Error   any             `json:"error"`
	}{"2.0", id, map[string]any{"code": -32000, "message": text}})

	return b
}

// oneLine returns a JSON message without line breaks.
func oneLine(data []byte) []byte {
	data = bytes.TrimSpace(data)
	if !bytes.ContainsAny(data, "\r\n") {
		return data
	}

	var b bytes.Buffer
	if json.Compact(&b, data) == nil {
		return b.Bytes()
	}

	return bytes.ReplaceAll(bytes.ReplaceAll(data, []byte("\r"), nil), []byte("\n"), []byte(" "))
}
