// Package jsonrpc reads and writes the JSON-RPC 2.0 messages that mcpm passes between clients and servers.
package jsonrpc

import (
	"bytes"
	"encoding/json"
	"errors"
)

// Message is a request, a notification, or a response. Its parts stay encoded, so that they are forwarded unchanged.
type Message struct {
	ID     json.RawMessage `json:"id"`
	Method string          `json:"method"`
	Params json.RawMessage `json:"params"`
	Result json.RawMessage `json:"result"`
	Error  json.RawMessage `json:"error"`
}

// Error codes of JSON-RPC and MCP.
const (
	ParseError      = -32700
	InvalidRequest  = -32600
	MethodNotFound  = -32601
	InvalidParams   = -32602
	InternalError   = -32603
	ServerError     = -32000
	ResourceMissing = -32002
)

// Decode parses one message. It accepts duplicate keys, so code that enforces a policy needs a stricter reader.
func Decode(line []byte) (*Message, error) {
	m := &Message{}
	if err := json.Unmarshal(line, m); err != nil {
		return nil, err
	}

	if m.Method == "" && !m.hasID() {
		return nil, errors.New("it is neither a request nor a response")
	}

	return m, nil
}

// IsRequest reports whether the message expects a response.
func (m *Message) IsRequest() bool { return m.Method != "" && m.hasID() }

// IsNotification reports whether the message has a method and expects no response.
func (m *Message) IsNotification() bool { return m.Method != "" && !m.hasID() }

// IsResponse reports whether the message is the result or the error of a request.
func (m *Message) IsResponse() bool { return m.Method == "" && m.hasID() }

func (m *Message) hasID() bool { return Present(m.ID) }

// Present reports whether a part of a message exists and is not null.
func Present(part json.RawMessage) bool { return len(part) > 0 && string(part) != "null" }

// Line returns the message on one line, without a line break at the end.
func (m *Message) Line() []byte {
	var b bytes.Buffer

	b.Grow(64 + len(m.Params) + len(m.Result) + len(m.Error))
	b.WriteString(`{"jsonrpc":"2.0"`)

	write := func(name string, value json.RawMessage) {
		if len(value) > 0 {
			b.WriteString(`,"` + name + `":`)
			b.Write(OneLine(value))
		}
	}

	write("id", m.ID)

	if m.Method != "" {
		write("method", Encode(m.Method))
	}

	write("params", m.Params)
	write("result", m.Result)
	write("error", m.Error)
	b.WriteByte('}')

	return b.Bytes()
}

// ErrorLine returns an error response. An empty ID means that the request could not be read.
func ErrorLine(id json.RawMessage, code int, text string) []byte {
	if len(id) == 0 {
		id = json.RawMessage("null")
	}

	return (&Message{ID: id, Error: Encode(map[string]any{"code": code, "message": text})}).Line()
}

// Encode returns the JSON of a part of a message, without escaping HTML. The value must be encodable.
func Encode(v any) json.RawMessage {
	var b bytes.Buffer

	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(v)

	return bytes.TrimSpace(b.Bytes())
}

// OneLine removes line breaks and carriage returns from JSON, since programs treat both as the end of a message. It returns
// invalid JSON unchanged.
func OneLine(text []byte) []byte {
	if bytes.IndexByte(text, '\n') < 0 && bytes.IndexByte(text, '\r') < 0 {
		return text
	}

	var b bytes.Buffer
	if json.Compact(&b, text) != nil {
		return text
	}

	return b.Bytes()
}

// Resembles reports whether a line looks like a message or a batch, and not like other output. It does not parse the line.
func Resembles(line []byte) bool {
	line = bytes.TrimLeft(line, " \t")
	return len(line) > 0 && (line[0] == '{' || line[0] == '[') && bytes.Contains(line, []byte(`"jsonrpc"`))
}
