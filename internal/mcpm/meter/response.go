package meter

import (
	"bytes"
	"cmp"
	"strconv"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

const (
	bytesPerToken = 4
	toolFrame     = 30 // toolFrame says how many bytes a model gets for a tool besides its name, description, and schema.
	maxTools      = 1000
)

// DefinitionTokens estimates the tokens of tools whose names, descriptions, and schemas have this size together.
func DefinitionTokens(tools, size int) int { return tokensOf(size + tools*toolFrame) }

func tokensOf(size int) int { return (size + bytesPerToken - 1) / bytesPerToken }

// response notes a line of the server.
func (s *Session) response(line []byte) {
	for at := range children(line, '[') {
		s.finish(at.of(line))
	}

	s.finish(line)
}

func (s *Session) finish(line []byte) {
	m := parse(line)
	if m.method != nil || m.id == nil {
		return
	}

	key := keyOf(m.id)

	s.mu.Lock()
	defer s.mu.Unlock()

	o := s.pending[key]
	if o == nil {
		return
	}

	delete(s.pending, key)

	o.BytesOut = len(line)

	switch {
	case jsonrpc.Present(m.failure):
		o.Error = errorCode(m.failure)
	case o.Method == "initialize":
		s.protocol = textOf(field(m.result, "protocolVersion"))
		o.Protocol = s.protocol
	case o.Method == "tools/list":
		o.Tools = toolsIn(m.result)
	case o.IsCall():
		if task := o.readResult(m.result); task != "" {
			s.tasks[task] = o // The call lasts until the client learns the outcome of its task.
			return
		}
	}

	s.followTask(o, m.result)
	s.end(o)
}

// errorCode returns the code of an error. Anything but a number could be private.
func errorCode(failure []byte) string {
	code := textOf(field(failure, "code"))
	if _, err := strconv.ParseInt(code, 10, 32); err != nil {
		return "_OTHER"
	}

	return code
}

// readResult reads the result of a tool. It returns the ID of a task if the result comes later.
func (o *Operation) readResult(result []byte) (task string) {
	content, structured := 0, 0

	for key, at := range members(result) {
		switch value := at.of(result); string(key) {
		case "isError":
			if string(value) == "true" {
				o.Error = ToolError
			}
		case "content":
			content = textSize(value)
		case "structuredContent":
			structured = len(value)
		case "resultType":
			o.Partial = textOf(value) == "input_required"
		case "task":
			task = textOf(field(value, "taskId"))
		case "taskId":
			task = textOf(value)
		}
	}

	o.Tokens = tokensOf(cmp.Or(content, structured)) // Servers repeat structured content as text, and models get only one of them.
	if content > 0 || o.Error != "" {
		return ""
	}

	return task
}

// smallContent is a size up to which pictures do not distort the estimate enough to look for them.
const smallContent = 1024

// textSize returns the size of content without pictures, sounds, and files, which models do not read as text.
func textSize(content []byte) int {
	size := max(len(content)-len("[]"), 0)
	if size < smallContent || !(bytes.Contains(content, []byte(`mimeType"`)) || bytes.Contains(content, []byte(`blob"`))) {
		return size
	}

	for at := range children(content, '[') {
		size -= len(field(at.of(content), "data")) + len(field(at.of(content), "resource", "blob"))
	}

	return size
}

// followTask ends the call whose task a request asked about, if the answer has its outcome.
func (s *Session) followTask(asked *Operation, result []byte) {
	call := s.tasks[asked.task]
	if call == nil {
		return
	}

	switch status := textOf(field(result, "status")); {
	case asked.Method == "tasks/result":
		call.Error = asked.Error
		call.readResult(result)
	case status == "failed":
		call.Error = ToolError
	case status == "cancelled":
		call.Error = Canceled
	case status == "completed" && field(result, "result") != nil:
		call.readResult(field(result, "result"))
	default:
		return
	}

	delete(s.tasks, asked.task)

	call.BytesOut = asked.BytesOut
	s.end(call)
}

func toolsIn(result []byte) map[string]int {
	list, tools := field(result, "tools"), map[string]int{}

	for at := range children(list, '[') {
		tool := at.of(list)
		if name := textOf(field(tool, "name")); name != "" && len(tools) < maxTools {
			tools[name] = DefinitionTokens(1, len(name)+len(field(tool, "description"))+len(field(tool, "inputSchema")))
		}
	}

	return tools
}
