package guard

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
)

const (
	listTime  = 30 * time.Second
	maxPages  = 200
	maxTools  = 5000
	listPause = time.Second
	watchTime = 2 * time.Second
)

func (g *Guard) hasCurrentTools() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	if !g.toolsCurrent && !g.listedAt.IsZero() && time.Since(g.listedAt) < listPause {
		return true
	}

	return g.toolsCurrent
}

// blockReason returns why a tool is blocked, or "".
func (g *Guard) blockReason(tool string) string {
	if g.Pins == nil {
		return ""
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	if reason := g.blocked[toolKey(tool)]; reason != "" {
		return reason
	}

	if _, listed := g.digests[toolKey(tool)]; !listed {
		return "the server does not list it"
	}

	return ""
}

// refreshTools lists all tools of the server and checks them.
func (g *Guard) refreshTools(ctx context.Context) error {
	g.listing.Lock()
	defer g.listing.Unlock()

	if g.hasCurrentTools() {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, listTime)
	defer cancel()

	g.mu.Lock()
	before := g.toolChanges
	g.mu.Unlock()

	raw, err := g.listAll(ctx, pins.ListOf(pins.Tools))
	if err == nil {
		_, err = g.check(statement{raw: raw, complete: true})
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	if err == nil {
		g.toolsCurrent = g.toolChanges == before
		g.listedAt = time.Now()
	}

	return err
}

// filterTools forwards the response to tools/list without blocked tools.
func (g *Guard) filterTools(e *envelope, r *request) error {
	top, result, tools, next, err := parseList(e.line, "tools")
	if err != nil && top != nil && len(top["error"]) > 0 {
		return g.deliver(e, r)
	}

	if err == nil && len(tools) > maxTools {
		err = fmt.Errorf("it lists more than %d tools", maxTools)
	}

	if err != nil {
		g.refuseAnswer(r, len(e.line), "the tools cannot be compared: "+err.Error(), "")
		return nil
	}

	if next != "" && g.repeatsPage(r.cursor, next, tools) {
		tools = g.withoutRepeatedTools(r.cursor, tools)
		next = ""
		result["tools"] = jsonrpc.Encode(tools)

		delete(result, "nextCursor")

		top["result"] = jsonrpc.Encode(result)
		e.line = jsonrpc.Encode(top)
	}

	whole := r.complete && next == ""

	pass := func() error {
		bad, err := g.check(statement{raw: tools, complete: whole})
		if err != nil {
			g.refuseAnswer(r, len(e.line), "the tools cannot be compared: "+err.Error(), "")
			return nil
		}

		if whole {
			g.mu.Lock()
			g.toolsCurrent = g.toolChanges == r.toolChanges
			g.listedAt = time.Now()
			g.mu.Unlock()
		}

		if g.holdsAny() {
			defer func() { go g.askAboutHeld() }() // The question is deferred so that the client gets its list first.
		}

		bad = g.hideTools(tools, bad)
		shown := without(tools, bad)

		notice := g.notice()
		if notice != "" && next == "" {
			shown = append(shown, NoticeDefinition(notice))
		}

		if len(bad) > 0 || len(shown) > len(tools) {
			(&response{e, top, result}).set("tools", shown)
		}

		return g.deliver(e, r)
	}
	stale := g.listsWithWaiting()
	knowsAll := whole || g.blocksNewTools()

	if knowsAll && len(stale) == 0 {
		return pass()
	}

	// The first use must record all tools, but the client may not request every page, so the guard requests them. That needs another
	// goroutine, because this one reads the server's responses.
	go func() {
		for _, list := range stale {
			_ = g.listOnce(list) // After an error, what waits goes on waiting.
		}

		if !knowsAll {
			if err := g.refreshTools(context.Background()); err != nil {
				g.refuseAnswer(r, len(e.line), "the tools cannot be compared: "+err.Error(), "")
				return
			}
		}

		_ = pass() // A write only fails if the client has disconnected, and Up handles that.
	}()

	return nil
}

// listsWithWaiting returns the other lists of which an earlier session held something back. They are compared with the tools, so that
// the notice is complete, and ends when the server has taken a change back.
func (g *Guard) listsWithWaiting() (lists []pins.List) {
	for _, list := range pins.Lists() {
		g.mu.Lock()
		skip := list.Kind == pins.Tools || g.compared[list.Kind]
		g.mu.Unlock()

		if skip {
			continue
		}

		if f, err := g.Pins.OfKind(list.Kind).Read(); err == nil && len(f.Waiting) > 0 {
			lists = append(lists, list)
		}
	}

	return lists
}

// blocksNewTools reports whether new tools are blocked: the publisher declared all tools, or they were recorded before.
func (g *Guard) blocksNewTools() bool {
	g.mu.Lock()
	settled := g.rejectsNew
	g.mu.Unlock()

	if settled {
		return true
	}

	if !g.Pins.Closed() {
		if f, err := g.pinsFor(pins.Tools, pins.Listed).Read(); err != nil || !f.Covers(g.kindOfClient()) || f.NewSetup() {
			return false
		}
	}

	g.mu.Lock()
	g.rejectsNew = true
	g.mu.Unlock()

	return true
}

// without returns the items that have no reason in bad.
func without(items []json.RawMessage, bad map[int]string) []json.RawMessage {
	kept := []json.RawMessage{}

	for i, item := range items {
		if bad[i] == "" {
			kept = append(kept, item)
		}
	}

	return kept
}

// verifyToolsBeforeCall compares the tools before a call, and waits for the user if the called one is held back.
func (g *Guard) verifyToolsBeforeCall(ctx context.Context, tool string) error {
	if g.Pins == nil {
		return nil
	}

	g.mu.Lock()
	if _, listed := g.digests[toolKey(tool)]; !listed { // The server may have added it just now, so the pause between lists does not apply.
		g.listedAt = time.Time{}
	}
	g.mu.Unlock()

	if err := g.refreshTools(ctx); err != nil {
		return err
	}

	if g.blockReason(tool) != "" {
		g.askAboutHeld()
	}

	return nil
}
