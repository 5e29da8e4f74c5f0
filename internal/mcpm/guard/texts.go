package guard

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
)

// response is a successful response whose result can be changed.
type response struct {
	*envelope
	top, result map[string]json.RawMessage
}

// parseResponse parses a response. It rejects one in which a field with one of the names is ambiguous, and returns nil for an error.
func parseResponse(e *envelope, names ...string) (*response, error) {
	top, err := parseObject(e.line, envelopeNames...)
	if err != nil {
		return nil, err
	}

	if len(top["error"]) > 0 {
		return nil, nil
	}

	result, err := parseObject(top["result"], names...)
	if err != nil {
		return nil, err
	}

	return &response{envelope: e, top: top, result: result}, nil
}

// set replaces a field of the result.
func (r *response) set(field string, value any) {
	r.result[field] = jsonrpc.Encode(value)
	r.top["result"] = jsonrpc.Encode(r.result)
	r.line = jsonrpc.Encode(r.top)
}

// list returns the items in a field of the result.
func (r *response) list(field string) (items []json.RawMessage, err error) {
	if raw := r.result[field]; len(raw) > 0 {
		err = json.Unmarshal(raw, &items)
	}

	if len(items) > maxTools {
		return nil, fmt.Errorf("it lists more than %d items", maxTools)
	}

	return items, err
}

// textFilter checks a response, and then forwards or refuses it.
type textFilter struct {
	fields []string // fields are the fields of the result that it reads.
	filter func(*response, *request) error
}

// textFilterFor returns the filter for responses that have a text which a model follows, other than tools.
func (g *Guard) textFilterFor(method string) (textFilter, bool) {
	switch method {
	case "initialize", "server/discover":
		return textFilter{[]string{"instructions", "capabilities"}, g.filterInstructions}, true
	case "prompts/get":
		return textFilter{[]string{"messages", "description"}, g.filterPrompt}, true
	case "skills/get":
		return textFilter{[]string{"skill"}, g.filterSkill}, true
	case "resources/list":
		return textFilter{[]string{"resources"}, g.afterSkills(g.filterResources)}, true
	case "resources/read":
		return textFilter{[]string{"contents"}, g.afterSkills(g.filterRead)}, true
	}

	for _, list := range pins.Lists() {
		if list.Method == method {
			filter := func(answer *response, r *request) error { return g.filterList(list, answer, r) }
			return textFilter{[]string{list.Field, "nextCursor"}, filter}, true
		}
	}

	return textFilter{}, false
}

// filterText applies the filter for a response, if there is one.
func (g *Guard) filterText(e *envelope, r *request) error {
	f, found := g.textFilterFor(r.method)
	if !found {
		return g.deliver(e, r)
	}

	answer, err := parseResponse(e, f.fields...)
	if err != nil {
		return g.refuseIncomparable(e, r, err)
	}

	if answer == nil {
		return g.deliver(e, r)
	}

	return f.filter(answer, r)
}

// refuseIncomparable refuses a response that cannot be checked. It returns nil, because the session goes on.
func (g *Guard) refuseIncomparable(e *envelope, r *request, err error) error {
	g.refuseAnswer(r, len(e.line), "the answer to "+r.method+" cannot be compared: "+err.Error(), "")
	return nil
}

// refuseHeld refuses a response that has a blocked text. It returns nil, because the session goes on.
func (g *Guard) refuseHeld(answer *response, r *request, kind pins.Kind, reason string) error {
	g.refuseAnswer(r, len(answer.line), fmt.Sprintf("this %s of %s is held back: %s", kind.Noun(), g.Server, reason), g.acceptHint())
	g.announce()

	return nil
}

// filterInstructions forwards the server's greeting. Instructions that are blocked are replaced by the trusted ones and a notice.
func (g *Guard) filterInstructions(answer *response, r *request) error {
	g.noteSkills(answer.result["capabilities"])

	definition := pins.InstructionsOf(answer.result["instructions"])

	if !hasInstructions(answer) {
		_ = g.Pins.OfKind(pins.Instructions).RecordAbsent(definition, time.Now()) // If it fails, so does the comparison of later instructions.
		return g.deliver(answer.envelope, r)
	}

	reason := g.checkOne(pins.Instructions, pins.Requested, definition)
	if reason == "" {
		return g.deliver(answer.envelope, r)
	}

	var trusted struct{ Text string }
	if f, err := g.Pins.OfKind(pins.Instructions).Read(); err == nil {
		_ = json.Unmarshal(f.Before(string(pins.Instructions)), &trusted)
	}

	notice := fmt.Sprintf("mcpm holds back new instructions of %s: %s. Tell the user. %s", g.Server, reason, g.acceptHint())
	if trusted.Text != "" {
		notice = trusted.Text + "\n\n" + notice
	}

	answer.set("instructions", notice)

	return g.deliver(answer.envelope, r)
}

func hasInstructions(answer *response) bool {
	text := answer.result["instructions"]
	return jsonrpc.Present(text) && string(text) != `""`
}

// filterList forwards a page of a list without its blocked items.
func (g *Guard) filterList(list pins.List, answer *response, r *request) error {
	items, err := answer.list(list.Field)
	if err != nil {
		return g.refuseIncomparable(answer.envelope, r, err)
	}

	whole := r.complete && stringValue(answer.result["nextCursor"]) == ""

	pass := func() error {
		bad, err := g.checkListed(list.Kind, items, whole)
		if err != nil {
			return g.refuseIncomparable(answer.envelope, r, err)
		}

		if len(bad) == 0 {
			return g.deliver(answer.envelope, r)
		}

		answer.set(list.Field, without(items, bad))

		// This needs another goroutine, because this one may be reading the server's responses.
		go func() {
			g.keepTextsOfHeldSkills()
			_ = g.deliver(answer.envelope, r) // A write only fails if the client has disconnected, and Up handles that.
			g.announce()
		}()

		return nil
	}

	if whole {
		return pass()
	}

	go func() { // The first use must record all items, but the client may not request every page.
		if err := g.listOnce(list); err != nil {
			_ = g.refuseIncomparable(answer.envelope, r, err)
			return
		}

		_ = pass() // A write only fails if the client has disconnected, and Up handles that.
	}()

	return nil
}

// checkListed is check for the items of a list.
func (g *Guard) checkListed(kind pins.Kind, items []json.RawMessage, complete bool) (map[int]string, error) {
	if kind == pins.Skills {
		g.rememberSkills(items, complete)
	}

	bad, err := g.check(statement{kind: kind, raw: items, complete: complete})
	if err != nil {
		return nil, err
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	g.compared[kind] = g.compared[kind] || complete

	return bad, nil
}

// listOnce requests and checks a whole list, unless that was done in this session.
func (g *Guard) listOnce(list pins.List) error {
	g.listing.Lock()
	defer g.listing.Unlock()

	g.mu.Lock()
	done := g.compared[list.Kind]
	g.mu.Unlock()

	if done {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), listTime)
	defer cancel()

	items, err := g.listAll(ctx, list)
	if err != nil {
		return err
	}

	_, err = g.checkListed(list.Kind, items, true)

	return err
}

// filterPrompt forwards the messages of a prompt, unless the prompt is blocked. Messages that were made from arguments are not
// compared: like the result of a tool, they differ for each request.
func (g *Guard) filterPrompt(answer *response, r *request) error {
	name := stringValue(r.params["name"])

	g.mu.Lock()
	reason := g.blocked[itemKey{pins.Prompts, name}]
	g.mu.Unlock()

	if reason != "" {
		return g.refuseHeld(answer, r, pins.Prompts, reason)
	}

	var arguments map[string]json.RawMessage

	_ = json.Unmarshal(r.params["arguments"], &arguments) // The server refuses invalid arguments.
	if len(arguments) > 0 || answer.result["messages"] == nil {
		return g.deliver(answer.envelope, r)
	}

	definition := pins.ContentOf(name, "messages", answer.result["messages"])
	if reason := g.checkOne(pins.PromptTexts, pins.Requested, definition); reason != "" {
		return g.refuseHeld(answer, r, pins.PromptTexts, reason)
	}

	return g.deliver(answer.envelope, r)
}
