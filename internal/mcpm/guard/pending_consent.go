package guard

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
)

// pendingConsent is a call that the client repeats with the user's answer: in the newest protocol, servers cannot send
// requests (MCP 2026-07-28, SEP-2322).
type pendingConsent struct {
	aside   bool // aside means that the call proceeds whether or not the user grants the permission.
	tool    string
	params  map[string]json.RawMessage
	expires time.Time

	permission string    // permission is what the question is about. It is "" for a question about the call itself.
	about      *question // about is set if the call only carries this question.
}

const (
	consentTimeout  = 15 * time.Minute // consentTimeout is the time for the client to repeat the call.
	maxConsents     = 100              // maxConsents limits the calls that wait at once.
	maxConsentBytes = 1 << 20          // maxConsentBytes limits the bytes of a call that waits.
	consentKey      = "mcpm-guard"     // consentKey is the name of the input request.
)

// retriesWithInput reports whether the client repeats calls with requested input, and can ask the user.
func (g *Guard) retriesWithInput() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	var can struct {
		Elicitation json.RawMessage `json:"elicitation"`
	}

	return json.Unmarshal(g.clientMeta[jsonrpc.MetaCapabilities], &can) == nil && jsonrpc.Present(can.Elicitation)
}

// requestConsent answers a call with the question whether it, or a permission that it needs, is allowed.
func (g *Guard) requestConsent(r *request, form map[string]any, q pendingConsent) {
	if r.size > maxConsentBytes {
		g.refuse(r, fmt.Sprintf("it has %d bytes; consent requests can have at most %d", r.size, maxConsentBytes), "")
		return
	}

	now := time.Now()

	g.mu.Lock()
	maps.DeleteFunc(g.consents, func(_ string, q pendingConsent) bool { return now.After(q.expires) })
	full := len(g.consents) >= maxConsents
	g.next++

	state := fmt.Sprint(g.clientPrefix, g.next)

	if !full {
		q.tool = r.tool
		q.params = r.params
		q.expires = now.Add(consentTimeout)
		g.consents[state] = q
	}
	g.mu.Unlock()

	if full {
		g.refuse(r, fmt.Sprintf("%d consent requests are waiting for answers", maxConsents), "")
		return
	}

	if g.takePending(r.id) == nil {
		return
	}

	g.logEntry(audit.Entry{Tool: r.tool, Decision: audit.Asked, Direction: "call", BytesIn: r.size, Millis: millisSince(r.begun)})

	form["mode"] = "form"
	response := jsonrpc.Message{ID: r.id, Result: jsonrpc.Encode(map[string]any{
		"resultType": "input_required", "requestState": state,
		"inputRequests": map[string]any{consentKey: map[string]any{"method": "elicitation/create", "params": form}},
	})}
	_ = g.client.line(response.Line())
}

// consentedParams returns the original params of a call that the user allowed. It returns nil if the user did not allow
// it, or if the repeated call differs. Each consent is valid once. settled is false if the question was not about the call.
func (g *Guard) consentedParams(state, tool string, params map[string]json.RawMessage) (_ map[string]json.RawMessage, settled bool) {
	g.mu.Lock()
	q, known := g.consents[state]
	delete(g.consents, state)
	g.mu.Unlock()

	var answers map[string]consentAnswer

	if !known || time.Now().After(q.expires) || q.tool != tool || !sameJSON(q.params["arguments"], params["arguments"]) {
		return nil, false
	}

	if json.Unmarshal(params["inputResponses"], &answers) != nil {
		return nil, false
	}

	if q.about != nil {
		g.decide(q.about, answers[consentKey].choice(q.about.answers()))
		return q.params, false
	}

	allowed := answers[consentKey].allowed()
	if q.permission != "" {
		allowed = g.Sandbox.Decide(q.permission, answers[consentKey].choice(choices))
	}

	if q.aside {
		return q.params, false
	}

	if !allowed {
		return nil, false
	}

	return q.params, true
}

// sameJSON reports whether two JSON values are equal, ignoring their formatting.
func sameJSON(a, b json.RawMessage) bool {
	var x, y any

	if bytes.Equal(a, b) {
		return true
	}

	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}

// stringValue returns a JSON string, or "" for other values.
func stringValue(raw json.RawMessage) string {
	var s string

	_ = json.Unmarshal(raw, &s)

	return s
}
