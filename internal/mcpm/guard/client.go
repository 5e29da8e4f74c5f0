package guard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
)

// maxFromClient is the largest message of a client, in bytes.
const maxFromClient = 64 << 20

// Up forwards messages of the client to the server, until in ends or the server cannot be written to.
func (g *Guard) Up(in io.Reader, server io.Writer) error {
	g.server.set(server)

	from := newLines(in, func() int64 { return maxFromClient })
	for {
		p, err := from.next()
		if errors.Is(err, io.EOF) {
			return nil
		}

		if err != nil {
			return err
		}

		if p.oversized != nil {
			if e, err := p.oversized.envelope(nil); err == nil && e.request() {
				_ = g.client.line(errorLine(e.id, fmt.Sprintf("mcpm: the request has %d bytes; at most %d are allowed", p.size, maxFromClient)))
			}

			continue
		}

		if err := forEachMessage(p.line, g.handleClient); err != nil {
			return err
		}
	}
}

// handleClient checks one message of the client. It returns an error if the server cannot be written to.
func (g *Guard) handleClient(line []byte) error {
	e, err := parseEnvelope(line)
	if err != nil {
		_ = g.client.line(errorLine(json.RawMessage("null"), "mcpm: a message was not forwarded: "+err.Error()))
		return nil
	}

	if e.answer && g.handleOwnResponse(e, g.clientPrefix) {
		return nil
	}

	g.restarting.RLock()
	defer g.restarting.RUnlock()

	switch {
	case e.answer:
		if p := g.Vault.placeholderIn(e.line); p != "" {
			return g.server.line(errorLine(e.id, fmt.Sprintf("mcpm: the answer was not forwarded: it contains %s instead of the real value", p)))
		}

		return g.server.line(e.line)
	case e.method == "notifications/cancelled":
		var p struct {
			Params struct {
				ID json.RawMessage `json:"requestId"`
			} `json:"params"`
		}
		if json.Unmarshal(e.line, &p) == nil && len(p.Params.ID) > 0 {
			if r := g.takePending(p.Params.ID); r != nil && r.method == "tools/call" {
				g.logUnanswered(r, audit.Canceled, "the client canceled it")
			}
		}

		return g.server.line(e.line)
	case !e.request() && e.method == "tools/call": // A call without an ID is a notification, but a server might run it anyway.
		_ = g.client.line(errorLine(json.RawMessage("null"), "mcpm: a call without an id was not forwarded"))
		return nil
	case e.method == "notifications/initialized" && !e.request():
		g.mu.Lock()
		g.initialized = true
		g.mu.Unlock()

		return g.server.line(e.line)
	case !e.request():
		return g.server.line(e.line)
	}

	return g.handleRequest(e)
}

func (g *Guard) handleRequest(e *envelope) error {
	r := &request{id: e.id, method: e.method, begun: time.Now(), size: len(e.line)}
	r.listens = e.method == "subscriptions/listen" && subscribesToToolChanges(e.line)

	if g.Sandbox != nil {
		r.line = e.line
	}

	ctx, cancel := context.WithCancel(context.Background())

	r.cancel = cancel
	if text := g.addPending(r); text != "" {
		cancel()

		_ = g.client.line(errorLine(e.id, "mcpm: "+text))

		return nil
	}

	switch e.method {
	case "initialize":
		g.readCapabilities(e)
		g.rememberSetup(e)
	case "logging/setLevel", "resources/subscribe", "resources/unsubscribe":
		g.rememberSetup(e)
	case "prompts/get", "resources/read", "skills/get":
		return g.forwardWithParams(e, r)
	case "server/discover", "tools/list", "prompts/list", "resources/list", "resources/templates/list", "skills/list":
		var p struct {
			Params struct {
				Cursor *string         `json:"cursor"`
				Meta   json.RawMessage `json:"_meta"`
			} `json:"params"`
		}

		read := json.Unmarshal(e.line, &p) == nil
		g.rememberMeta(p.Params.Meta)
		g.mu.Lock()

		r.complete = read && p.Params.Cursor == nil
		r.toolChanges = g.toolChanges
		if p.Params.Cursor != nil {
			r.cursor = *p.Params.Cursor
		}
		g.mu.Unlock()
	case "tools/call":
		return g.callTool(ctx, e, r)
	}

	return g.server.line(e.line)
}

// forwardWithParams forwards a request whose params the check of its response needs.
func (g *Guard) forwardWithParams(e *envelope, r *request) error {
	top, err := parseObject(e.line)
	if err == nil {
		top, err = parseObject(top["params"], "name", "arguments", "uri", "_meta")
	}

	if err != nil {
		g.refuse(r, "the request is ambiguous or invalid: "+err.Error(), "")
		return nil
	}

	g.rememberMeta(top["_meta"])
	r.params = top

	return g.server.line(e.line)
}

// addPending adds a pending request, or returns why it cannot.
func (g *Guard) addPending(r *request) string {
	key := idKey(r.id)

	g.mu.Lock()
	defer g.mu.Unlock()

	if g.pending[key] != nil {
		return "a request with the id " + string(r.id) + " is not answered yet"
	}

	if len(g.pending) >= maxPending {
		return fmt.Sprintf("%d requests are waiting for answers", maxPending)
	}

	g.pending[key] = r

	return ""
}

// readCapabilities stores what the client can do.
func (g *Guard) readCapabilities(e *envelope) {
	var p struct {
		Params struct {
			Capabilities map[string]json.RawMessage `json:"capabilities"`
		} `json:"params"`
	}

	_ = json.Unmarshal(e.line, &p)
	elicitation := p.Params.Capabilities["elicitation"]

	g.mu.Lock()
	defer g.mu.Unlock()

	g.canElicit = len(elicitation) > 0 && string(elicitation) != "null"
	g.clientKind = pins.Client(jsonrpc.Encode(p.Params.Capabilities))
	g.clientMeta = nil // A client that sends initialize uses the older protocol, even if it tried the newest one first.
}

// metaKeys are the keys of _meta with which a client describes itself in each request. They replace initialize in the newest
// protocol (MCP 2026-07-28, SEP-2575).
var metaKeys = []string{jsonrpc.MetaVersion, jsonrpc.MetaClient, jsonrpc.MetaCapabilities}

// rememberMeta stores the client's description of itself, so that the guard can send it in its own requests.
func (g *Guard) rememberMeta(meta json.RawMessage) {
	var all map[string]json.RawMessage
	if len(meta) == 0 || json.Unmarshal(meta, &all) != nil || all[jsonrpc.MetaVersion] == nil {
		return
	}

	said := map[string]json.RawMessage{}

	for _, key := range metaKeys {
		if v := all[key]; v != nil {
			said[key] = v
		}
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	g.clientMeta = said
	g.clientKind = pins.Client(said[jsonrpc.MetaCapabilities])
}

// callTool checks a tools/call request, and then forwards or refuses it. In order, it parses the call strictly, applies the user's
// answer if the call is repeated with one, refuses placeholders of secrets, and masks or blocks secrets in the arguments. A call
// that must wait for the user or for a check continues in a goroutine.
func (g *Guard) callTool(ctx context.Context, e *envelope, r *request) error {
	top, err := parseObject(e.line)
	if err == nil {
		top, err = parseObject(top["params"], "name", "arguments", "_meta", "inputResponses", "requestState")
	}

	g.mu.Lock()
	r.tool = stringValue(top["name"])
	g.mu.Unlock()

	if err == nil && r.tool == "" {
		err = errors.New("the name of the tool is missing")
	}

	if err != nil {
		g.refuse(r, "the call is ambiguous or invalid: "+err.Error(), "")
		return nil
	}

	g.rememberMeta(top["_meta"])

	if g.Announce && r.tool == NoticeTool {
		go func() {
			_ = g.verifyToolsBeforeCall(ctx, r.tool) // The notice names what is known.
			g.answerNoticeTool(r)
		}()

		return nil
	}

	rules := g.permitOrRefuse(r)
	if rules == nil {
		return nil
	}

	action, by := rules.Policy.Tool(r.tool)
	line := e.line

	if state := stringValue(top["requestState"]); strings.HasPrefix(state, g.clientPrefix) { // The client repeats the call with the user's answer.
		var settled bool
		top, settled = g.consentedParams(state, r.tool, top)
		if top == nil {
			g.refuse(r, "the user did not allow it", "")
			return nil
		}

		if action == policy.Ask && settled {
			action = policy.Allow
		}

		line = withParams(line, top)
	}

	for _, part := range []string{"arguments", "inputResponses"} {
		if p := g.Vault.placeholderIn(top[part]); p != "" {
			g.refuse(r, fmt.Sprintf("its arguments contain %s, which mcpm shows in place of a secret; writing it would replace the real value", p),
				"Change only the text around it, for example with a tool that edits a part of a file, or ask the user to make this change")

			return nil
		}
	}

	if args := top["arguments"]; len(args) > 0 && rules.Policy.Secrets != policy.Pass {
		clean, found := g.withoutSecrets(args)
		if len(found) > 0 && rules.Policy.Secrets == policy.Block {
			g.refuse(r, "its arguments contain a secret ("+formatFound(found)+")",
				rules.Policy.Hint("secrets", "\"secrets\": \"mask\" under guard in .mcpmrc passes a placeholder instead, \"pass\" the secret itself: mcpm help guard"))

			return nil
		}

		if len(found) > 0 {
			r.masked = formatFound(found)
			masked := maps.Clone(top)
			masked["arguments"] = clean
			line = withParams(line, masked)
		}
	}

	r.params = top

	if action == policy.Ask || g.mustWait(r.tool) {
		go g.checkAndSend(ctx, line, r, action, by, top)
		return nil
	}

	return g.send(line, r)
}

// checkAndSend handles calls that need a restart, the list of tools, or the user's consent first.
func (g *Guard) checkAndSend(ctx context.Context, line []byte, r *request, action policy.Action, by string, params map[string]json.RawMessage) {
	if err := g.restart(); err != nil {
		g.refuse(r, "the server cannot restart with its new permissions: "+err.Error(), "")
		return
	}

	if err := g.verifyToolsBeforeCall(ctx, r.tool); err != nil {
		g.refuse(r, "its definition cannot be compared: "+err.Error(), "")
		return
	}

	if q := g.questionForCall(); q != nil {
		g.requestConsent(r, g.form(q), pendingConsent{about: q})
		return
	}

	if reason := g.blockReason(r.tool); reason != "" {
		g.refuse(r, reason, g.acceptHint())
		return
	}

	if need := g.postponedQuestion(); need.Question != "" {
		g.requestConsent(r, permissionForm(need.Question), pendingConsent{permission: need.Permission, aside: true})
		return
	}

	if action == policy.Ask && g.retriesWithInput() {
		g.requestConsent(r, g.consentForm(r.tool, params["arguments"]), pendingConsent{})
		return
	}

	if action == policy.Ask {
		if reason, hint := g.elicitConsent(ctx, r, by, params["arguments"]); reason != "" {
			g.refuse(r, reason, hint)
			return
		}
	}

	if g.permitOrRefuse(r) == nil {
		return
	}

	g.restarting.RLock()
	defer g.restarting.RUnlock()

	if g.isPending(r) {
		_ = g.send(line, r) // A write only fails if the server has ended, and Down handles that.
	}
}

// send forwards a call and starts its timeout.
func (g *Guard) send(line []byte, r *request) error {
	timeout := g.rules.Load().Policy.Timeout

	g.mu.Lock()
	if g.Sandbox != nil {
		r.line = line
	}

	r.sent = true
	r.held = false
	r.timer = time.AfterFunc(timeout, func() { g.expire(r, timeout) })
	g.mu.Unlock()

	return g.server.line(line)
}

// expire ends a call that takes too long.
func (g *Guard) expire(r *request, timeout time.Duration) {
	if !g.isPending(r) {
		return
	}

	g.refuse(r, fmt.Sprintf("it did not answer within %s", timeout),
		"Check whether it took effect before you call it again. "+
			g.rules.Load().Policy.Hint("timeout", "\"timeout\" under guard in .mcpmrc gives it more time"))

	canceled := jsonrpc.Message{Method: "notifications/cancelled", Params: jsonrpc.Encode(map[string]any{"requestId": r.id, "reason": "timeout"})}
	_ = g.server.line(canceled.Line()) // The server may have ended.
}

// acceptHint says how to decide about something that is blocked.
func (g *Guard) acceptHint() string {
	if g.Accept == "" {
		return ""
	}

	return "To review and accept it, run: " + g.Accept
}

// mustWait reports whether a call needs the server's current tools or an answer of the user before it can be sent.
func (g *Guard) mustWait(tool string) bool {
	toolsUnknown := g.needsRestart() || (g.Pins != nil && !g.hasCurrentTools())
	if toolsUnknown || g.blockReason(tool) != "" {
		return true
	}

	return g.questionForCall() != nil || g.postponedQuestion().Question != ""
}
