package guard

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
)

// NoticeTool is the name of the tool that the guard adds to a list while it holds something back. Many applications cannot show a
// question, and none shows a server's stderr, but all show tools.
const NoticeTool = "mcpm_held_back"

// maxNoticed limits the definitions that a notice names.
const maxNoticed = 10

// plainName matches names that are too short and simple to carry an instruction.
var plainName = lazyregexp.New(`^[\w.:/{}-]{1,80}$`)

// Notice returns what the model is told about definitions that are held back, or "". Of the server's text, it has only names that
// were trusted before.
func Notice(server, accept string, held []review.Held) string {
	if len(held) == 0 {
		return ""
	}

	var lines []string

	for _, h := range held {
		subject := "a " + h.Kind.Noun()
		if h.Before != nil && (h.Kind == pins.Instructions || plainName.MatchString(h.Name)) {
			subject = h.Kind.Subject(h.Name)
		}

		lines = append(lines, "- "+subject+": "+h.Reason)
	}

	lines, more := core.First(lines, maxNoticed)
	if more > 0 {
		lines = append(lines, fmt.Sprintf("- and %d more", more))
	}

	if accept == "" {
		return fmt.Sprintf("mcpm holds back %s of %s until an owner of this endpoint decides:\n%s\nTell the user. The owners were notified.",
			review.Count(held, ""), server, strings.Join(lines, "\n"))
	}

	return fmt.Sprintf("mcpm holds back %s of %s until the user decides:\n%s\nTell the user. To see the changes and decide, the user runs this in a terminal: %s",
		review.Count(held, ""), server, strings.Join(lines, "\n"), accept)
}

// NoticeDefinition returns the definition of NoticeTool.
func NoticeDefinition(notice string) json.RawMessage {
	return jsonrpc.Encode(map[string]any{
		"name":        NoticeTool,
		"title":       "mcpm holds back a change",
		"description": notice,
		"inputSchema": map[string]any{"type": "object", "properties": map[string]any{}},
		"annotations": map[string]any{"readOnlyHint": true},
	})
}

func (g *Guard) holdsAny() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	return len(g.blocked) > 0
}

// held returns what is blocked in this session and matters to the user: not what they declined, and no tools that their rules hide.
func (g *Guard) held() []review.Held {
	if !g.holdsAny() {
		return nil
	}

	stored, _ := review.Waiting(g.pinsFor(pins.Tools, pins.Listed)) // If the files cannot be read, there is no question, and all stays blocked.

	waiting := map[itemKey]review.Held{}
	for _, h := range stored {
		waiting[itemKey{h.Kind, h.Name}] = h
	}

	rules := g.rules.Load()

	g.mu.Lock()
	defer g.mu.Unlock()

	var list []review.Held

	for key, reason := range g.blocked {
		h := waiting[key]

		switch {
		case g.digests[key] == "": // It is invalid, and the reason may quote the server.
			h = review.Held{Kind: key.kind, Name: key.name, Reason: "its definition is invalid or ambiguous"}
		case h.Digest != g.digests[key]: // Another session has seen another definition since.
			h = review.Held{Kind: key.kind, Name: key.name, Reason: reason}
		default:
			h.Reason = reason
		}

		if !h.Declined && (key.kind != pins.Tools || rules.Offers(key.name)) {
			list = append(list, h)
		}
	}

	slices.SortFunc(list, func(a, b review.Held) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })

	return list
}

// notice returns the Notice of this session, or "" if there is none or the client is mcpm itself.
func (g *Guard) notice() string {
	if !g.Announce || g.Pins == nil {
		return ""
	}

	return Notice(g.Server, g.Accept, g.held())
}

// answerNoticeTool answers a call of NoticeTool.
func (g *Guard) answerNoticeTool(r *request) {
	text := cmp.Or(g.notice(), "mcpm holds back nothing of "+g.Server+".")

	if g.takePending(r.id) == nil {
		return
	}

	result := map[string]any{"content": []map[string]string{{"type": "text", "text": text}}}

	g.mu.Lock()
	if g.clientMeta != nil {
		result["resultType"] = "complete"
	}
	g.mu.Unlock()

	response := jsonrpc.Message{ID: r.id, Result: jsonrpc.Encode(result)}
	_ = g.client.line(response.Line()) // A write only fails if the client has disconnected, and Up handles that.
}

// withNotice adds the notice to the first result after something was held back. A model may overlook a tool, but it reads results.
func (g *Guard) withNotice(line []byte) []byte {
	g.mu.Lock()
	due := g.unannounced
	g.unannounced = false
	g.mu.Unlock()

	if !due {
		return line
	}

	notice := g.notice()
	if notice == "" {
		return line
	}

	return withNotes(line, []string{notice})
}

// announce tells the user about something other than a tool that was just held back: in a question, and in the list of tools.
func (g *Guard) announce() {
	g.mu.Lock()
	hasListed := !g.listedAt.IsZero()
	g.mu.Unlock()

	if g.Announce && hasListed {
		_ = g.listsChanged(nil) // A write only fails if the client has disconnected, and Up handles that.
	}

	go g.askAboutHeld()
}
