package gateway

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// instructionsKey is the method under which a Memory has the instructions of a server: one text, or none.
const instructionsKey = "initialize"

const (
	maxInstructions = 16 << 10 // maxInstructions limits the bytes of one server.
	maxHeld         = 4096     // maxHeld limits the messages of servers that wait for the response to initialize.
)

// instructions returns the instructions of all servers. MCP can only send them at the beginning of a session, so servers whose
// instructions are not remembered are started now, with the same deadline as for a list.
func (s *session) instructions(ctx context.Context) string {
	all := s.allBackends()
	known := make([][]json.RawMessage, len(all))

	for i, b := range all {
		known[i] = b.recall(instructionsKey).Items
		if known[i] == nil {
			b.requestList(listKinds["tools/list"])
		}
	}

	var parts []string

	for i, b := range all {
		if known[i] == nil {
			b.await(ctx, b.greeted)
		}

		b.mu.Lock()
		if b.instructions != nil {
			known[i] = b.instructions
		}
		b.mu.Unlock()

		if text := b.formatInstructions(known[i]); text != "" {
			parts = append(parts, text)
		}
	}

	return strings.Join(parts, "\n\n")
}

// formatInstructions returns the instructions of a server under its name, with the names that its tools have here.
func (b *backend) formatInstructions(instructions []json.RawMessage) string {
	var text string
	if len(instructions) == 0 || json.Unmarshal(instructions[0], &text) != nil || b.sess.onlyBackend() != nil {
		return text
	}

	scope := fmt.Sprintf("These instructions only apply to the tools and prompts whose names begin with %s%s.", b.member.Prefix, separator)
	if strings.Contains(text, skillScheme) {
		scope += fmt.Sprintf(" Read %sPATH as %s.", skillScheme, b.skillURI(skillScheme+"PATH"))
	}

	return fmt.Sprintf("# Server %s\n%s\n\n%s", b.member.Name, scope, text)
}

// instructionsOf returns the instructions in a server's greeting, in the form of a Memory.
func instructionsOf(raw json.RawMessage) []json.RawMessage {
	var text string
	if json.Unmarshal(raw, &text) != nil || strings.TrimSpace(text) == "" {
		return []json.RawMessage{}
	}

	return []json.RawMessage{jsonrpc.Encode(human.Shorten(text, maxInstructions))}
}

// holdUntil holds back every message to the client except the response to initialize, until release is called. Servers that start
// during initialize may already send requests, which must not arrive first. It returns false if messages are already being held.
func (s *session) holdUntil(initialize json.RawMessage) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.greeting != nil {
		return false
	}

	s.greeting = initialize
	s.writing++

	return true
}

// hold reports whether a message has to wait for release.
func (s *session) hold(o outgoing) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.greeting == nil || (o.last && string(o.related) == string(s.greeting)) {
		return false
	}

	if o.last || len(s.held) < maxHeld {
		s.held = append(s.held, o)
	}

	return true
}

// release sends the held messages in order.
func (s *session) release() {
	for {
		s.mu.Lock()
		held := s.held
		s.held = nil

		if len(held) == 0 {
			s.greeting = nil
			s.writing--
			s.mu.Unlock()

			return
		}
		s.mu.Unlock()

		for _, o := range held {
			s.writeNow(o)
		}
	}
}
