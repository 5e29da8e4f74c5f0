package guard

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
)

// Down forwards messages of the server to the client, until out ends, the client cannot be written to, or the output of
// the server is endless.
func (g *Guard) Down(out io.Reader, client io.Writer) error {
	g.client.set(client)

	from := newLines(out, func() int64 { return g.rules.Load().Policy.MaxResult })
	for {
		p, err := from.next()

		switch {
		case err != nil:
		case p.oversized != nil:
			g.dropOversized(p)
			err = g.dropped.add(p.size)
		default:
			err = forEachMessage(p.line, g.handleServer)
		}

		if errors.Is(err, io.EOF) {
			return nil
		}

		if errors.Is(err, errEndlessLine) || errors.Is(err, errEndlessText) {
			g.stopFlood(err)
		}

		if err != nil {
			return err
		}
	}
}

// dropOversized answers a request with an error if its response was too large.
func (g *Guard) dropOversized(p inputLine) {
	reason := fmt.Sprintf("it has %d bytes; at most %d are allowed", p.size, g.rules.Load().Policy.MaxResult)

	e, err := p.oversized.envelope(nil)
	if err == nil && e.answer && len(e.id) > 0 {
		if r := g.pendingRequest(e.id); r != nil {
			g.refuseAnswer(r, p.size, reason, g.rules.Load().Policy.Hint("maxResult", "\"maxResult\" under guard in .mcpmrc allows up to 64Mi"))
			g.dropped = textMeter{}

			return
		}
	}

	g.logEntry(audit.Entry{
		Decision:  audit.Denied,
		Reason:    "a message was dropped: " + reason,
		Direction: "result",
		BytesOut:  p.size,
	})
	g.warnOnce("%s: a message was dropped: %s", g.Server, reason)
}

// pendingRequest returns a request that has no answer yet, or nil.
func (g *Guard) pendingRequest(id []byte) *request {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.pending[idKey(id)]
}

// handleServer checks one message of the server. It returns an error if the client cannot be written to.
func (g *Guard) handleServer(line []byte) error {
	e, err := parseEnvelope(line)
	if err != nil {
		answers, text := input.Answers(line)
		if len(answers) == 0 || len(answers[0]) == len(line) {
			g.dropUnreadable(line, err)
			return g.dropped.add(len(line))
		}

		g.print(text)

		for _, answer := range answers {
			if err := g.handleServer(jsonrpc.OneLine(answer)); err != nil {
				return err
			}
		}

		return nil
	}

	g.dropped = textMeter{}

	if !e.answer {
		if strings.HasSuffix(e.method, "/list_changed") && !g.allowNotification(e) {
			return nil
		}

		clean, _ := g.Vault.hideInJSON(g.Server, e.line)

		return g.client.line(clean)
	}

	if len(e.id) == 0 {
		clean, _ := g.Vault.hideInJSON(g.Server, e.line)
		return g.client.line(clean)
	}

	if g.handleOwnResponse(e, g.serverPrefix) {
		return nil
	}

	r := g.pendingRequest(e.id)
	if r == nil {
		return nil
	}

	if r.method == "tools/list" {
		if g.Pins != nil {
			return g.filterTools(e, r)
		}

		if top, result, tools, _, err := parseList(e.line, "tools"); err == nil {
			if hidden := g.hideTools(tools, nil); len(hidden) > 0 {
				(&response{e, top, result}).set("tools", without(tools, hidden))
			}
		}
	}

	if g.Pins != nil {
		return g.filterText(e, r)
	}

	return g.deliver(e, r)
}

// deliver forwards the response to a request, unless the user can allow what a failed call needs.
func (g *Guard) deliver(e *envelope, r *request) error {
	clean, found := g.Vault.hideInJSON(g.Server, e.line)
	need := g.missingPermission(r, clean)

	forward := func() error {
		if g.takePending(r.id) == nil {
			return nil
		}

		if r.method != "tools/call" {
			return g.client.line(clean)
		}

		g.logCall(r, len(e.line), found)

		return g.client.line(g.withNotice(g.addSandboxNotices(clean, need)))
	}

	if need.Question == "" {
		return forward()
	}

	return g.askAndRepeat(r, need, forward)
}

// permissionErrors are how programs report that the system denied something.
var permissionErrors = lazyregexp.New(
	`(?i)\b(EACCES|EPERM|EROFS|ENETUNREACH|permission denied|operation not permitted|read-only file system|network is unreachable)\b`)

// hintSandbox tells the user that a failed call may be caused by the sandbox. Refused hosts are reported elsewhere.
func (g *Guard) hintSandbox(answer []byte) {
	if g.Learn == "" || !bytes.Contains(answer, []byte(`"isError":true`)) {
		return
	}

	if why := permissionErrors.FindString(string(answer)); why != "" {
		g.warnOnce("%s: a tool failed with %q, which may be the sandbox. To see what the sandbox blocks: %s", g.Server, why, g.Learn)
	}
}

// logCall logs a call whose response is forwarded.
func (g *Guard) logCall(r *request, size int, found []string) {
	n := audit.Entry{
		Tool:      r.tool,
		Decision:  audit.Allowed,
		Direction: "call",
		BytesIn:   r.size,
		BytesOut:  size,
		Millis:    millisSince(r.begun),
	}
	if r.masked != "" {
		n.Decision = audit.Masked
		n.Reason = "its arguments contained " + r.masked
	}

	if len(found) > 0 {
		n.Decision = audit.Masked
		n.Direction = "result"
		n.Reason = strings.TrimPrefix(n.Reason+"; its answer contained "+formatFound(found), "; ")
	}

	g.logEntry(n)
}

// maxPrinted limits how many bytes of a line that is not a message are shown.
const maxPrinted = 2000

// print shows the user a line of the server that is not a message. The line is not forwarded, because clients cannot parse it.
func (g *Guard) print(line []byte) {
	line = bytes.TrimSpace(line)
	if len(line) > 0 {
		text, _ := g.Vault.hide(g.Server, string(line))
		fmt.Fprintf(g.Print, "%.*s\n", maxPrinted, text)
	}
}

// dropUnreadable drops a message that is invalid or ambiguous. Lines that are no messages are shown to the user.
func (g *Guard) dropUnreadable(line []byte, err error) {
	if !jsonrpc.Resembles(line) {
		g.print(line)
		return
	}

	var s scanner
	s.feed(line)

	reason := "a message was dropped: " + err.Error()

	if len(s.id) > 0 {
		if r := g.pendingRequest(s.id); r != nil {
			g.refuseAnswer(r, len(line), "the answer cannot be forwarded: "+err.Error(), "")
			return
		}
	}

	g.logEntry(audit.Entry{Decision: audit.Denied, Reason: reason, Direction: "result", BytesOut: len(line)})
	g.warnOnce("%s: %s", g.Server, reason)
}

// rateWindow counts notifications.
type rateWindow struct {
	from    time.Time
	n       int
	pending bool
}

// At most maxNotifications notifications of one method are forwarded in each notificationWindow. Further ones are combined into
// one.
const (
	maxNotifications   = 10
	notificationWindow = 5 * time.Second
)

// allowNotification records that a list changed, and reports whether to forward the notification now.
func (g *Guard) allowNotification(e *envelope) bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	if e.method == "notifications/tools/list_changed" {
		g.toolsCurrent = false
		g.toolChanges++
	}

	s := g.notifyRates[e.method]
	if s == nil {
		if len(g.notifyRates) >= maxNotices {
			return false
		}

		s = &rateWindow{}
		g.notifyRates[e.method] = s
	}

	if now := time.Now(); now.Sub(s.from) > notificationWindow {
		s.from = now
		s.n = 0
	}

	s.n++

	if s.n <= maxNotifications {
		return true
	}

	if !s.pending {
		s.pending = true
		last := bytes.Clone(e.line)

		time.AfterFunc(notificationWindow, func() {
			g.mu.Lock()
			s.pending = false
			g.mu.Unlock()
			_ = g.client.line(last)
		})
	}

	return false
}

// parseList returns the items in a field of a response such as that to tools/list, and the cursor of the next page.
func parseList(line []byte, field string) (top, result map[string]json.RawMessage, items []json.RawMessage, next string, err error) {
	if top, err = parseObject(line, envelopeNames...); err != nil {
		return
	}

	if result, err = parseObject(top["result"], field, "nextCursor"); err != nil {
		return
	}

	if raw := result[field]; len(raw) > 0 {
		if err = json.Unmarshal(raw, &items); err != nil {
			return
		}
	}

	if raw := result["nextCursor"]; len(raw) > 0 {
		err = json.Unmarshal(raw, &next)
	}

	return
}
