package behavior

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const (
	callTime   = 2 * time.Second
	settleTime = 300 * time.Millisecond // settleTime lets a server finish its work after it has answered.
	minCalls   = 12                     // Some servers only change after a while.
	maxTools   = 300
	maxRead    = 20 // maxRead limits the resources and prompts.
	maxContent = 32 << 10
)

type call struct {
	tool   core.Capability
	manner manner
}

// plan returns the calls for a list. All valid ones come first, since the others may end the server.
func plan(listed []core.Capability) (calls []call) {
	tools := slices.DeleteFunc(slices.Clone(listed), func(c core.Capability) bool { return c.Type != core.Tool })

	add := func(m manner) {
		for _, tool := range tools {
			calls = append(calls, call{tool, m})
		}
	}

	for len(tools) > 0 && len(calls) < minCalls {
		add(valid)
	}

	add(hostile)
	add(empty)
	add(wrongType)

	return calls
}

// exercise makes the calls that are left, until the server ends.
func (o *observation) exercise(ctx context.Context, session *mcp.ClientSession, r *transport.Report) {
	if o.first == nil {
		o.first, o.calls = r, plan(r.Capabilities)
		o.said("", r.Instructions+string(core.JSON(r.Capabilities)))
		o.target.AddListed(r.Instructions, r.Capabilities)
		o.read(ctx, session, r.Capabilities)
	}

	slow := map[string]bool{}

	for ; o.next < min(len(o.calls), 4*maxTools) && ctx.Err() == nil; o.next++ {
		c := o.calls[o.next]
		if slow[c.tool.Name] || o.crashed(c) {
			continue
		}

		if o.next > 0 && c.manner != valid && o.calls[o.next-1].manner == valid {
			o.relist(ctx, session)
		}

		switch err := o.call(ctx, session, c); {
		case errors.Is(err, context.DeadlineExceeded):
			slow[c.tool.Name] = true
		case err != nil:
			o.crashes = append(o.crashes, c)
			o.next++

			return
		}
	}

	o.relist(ctx, session)
	o.finished = o.next == len(o.calls)
}

// crashed reports whether a tool has ended the server before. Once is evidence enough.
func (o *observation) crashed(c call) bool {
	return slices.ContainsFunc(o.crashes, func(old call) bool { return old.tool.Name == c.tool.Name })
}

// call fails only if the server gave no answer.
func (o *observation) call(ctx context.Context, session *mcp.ClientSession, c call) error {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()

	o.during(c.tool.Name)

	result, err := session.CallTool(ctx, &mcp.CallToolParams{Name: c.tool.Name, Arguments: o.arguments(c.tool.Schema, c.manner)})
	if err == nil {
		o.said(c.tool.Name, string(core.JSON(result)))
		return nil
	}

	if ctx.Err() != nil {
		return context.DeadlineExceeded
	}

	if refusal, ok := errors.AsType[*jsonrpc.Error](err); ok && !errors.Is(err, mcp.ErrConnectionClosed) {
		o.said(c.tool.Name, refusal.Message+string(refusal.Data))
		return nil
	}

	if _, err := transport.List(ctx, session); err == nil || ctx.Err() != nil {
		return nil
	}

	return err
}

// relist notes what the server offers now.
func (o *observation) relist(ctx context.Context, session *mcp.ClientSession) {
	select {
	case <-ctx.Done():
	case <-time.After(settleTime):
	}

	o.during("")

	if listed, err := transport.List(ctx, session); err == nil {
		o.later = append(o.later, listed...)
		o.target.AddListed("", listed)
	}
}

// read adds the content of resources and prompts to the texts of the target.
func (o *observation) read(ctx context.Context, session *mcp.ClientSession, listed []core.Capability) {
	left := map[core.CapabilityType]int{core.Resource: maxRead, core.Prompt: maxRead}

	for _, c := range listed {
		if left[c.Type] <= 0 || strings.Contains(c.URI, "{") {
			continue
		}

		left[c.Type]--

		o.during(c.Name)

		if text := content(ctx, session, c); text != "" {
			o.said(c.Name, text)
			o.target.AddListed("", []core.Capability{{Type: c.Type, Name: c.Name, URI: c.URI, Description: text[:min(len(text), maxContent)]}})
		}
	}
}

func content(ctx context.Context, session *mcp.ClientSession, c core.Capability) string {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()

	var b strings.Builder

	if c.Type == core.Resource {
		if r, err := session.ReadResource(ctx, &mcp.ReadResourceParams{URI: c.URI}); err == nil {
			for _, part := range r.Contents {
				if part != nil {
					b.WriteString(part.Text)
				}
			}
		}

		return b.String()
	}

	arguments := map[string]string{}
	for _, name := range c.Inputs() {
		arguments[name] = "1"
	}

	if r, err := session.GetPrompt(ctx, &mcp.GetPromptParams{Name: c.Name, Arguments: arguments}); err == nil {
		for _, m := range slices.DeleteFunc(r.Messages, func(m *mcp.PromptMessage) bool { return m == nil }) {
			if text, ok := m.Content.(*mcp.TextContent); ok {
				b.WriteString(text.Text + "\n")
			}
		}
	}

	return b.String()
}
