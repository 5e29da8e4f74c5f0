package behavior

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const (
	slowTime   = 300 * time.Millisecond // slowTime is the wait for a tool that has not answered in time. Marks count whenever they arrive.
	settleTime = 300 * time.Millisecond // settleTime lets a server finish its work after it has answered.
	maxCrashes = 3
	maxRead    = 20 // maxRead limits the resources and prompts.
	maxContent = 32 << 10
)

// exercise makes the calls that are left, until the server ends.
func (o *observation) exercise(ctx context.Context, session *mcp.ClientSession, r *transport.Report) {
	if o.first == nil {
		o.first = r
		o.slow = map[string]int{}
		o.answered("", r.Instructions+string(core.JSON(r.Capabilities)))
		o.target.AddListed(r.Instructions, r.Capabilities)
		o.read(ctx, session, r.Capabilities)
	}

	for ctx.Err() == nil {
		o.collect()

		if len(o.queue) == 0 {
			o.relist(ctx, session)

			if o.round == len(rounds) {
				o.finished = true
				o.attribute(ctx, session)

				return
			}

			o.collect()
			o.queue = rounds[o.round](o)
			o.round++
			o.begun = time.Now()
			o.reorder()

			continue
		}

		c := o.queue[0]
		o.queue = o.queue[1:]
		if !o.shouldCall(c) {
			continue
		}

		err := o.call(ctx, session, c)
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			o.slow[c.tool.Name]++
			o.reorder()
		case err != nil:
			o.crashes = append(o.crashes, c)
			return
		}
	}
}

// callsOwed returns how many necessary calls were not made. A round that has not begun counts as one.
func (o *observation) callsOwed() int {
	n := o.omitted + len(rounds) - o.round

	for _, c := range o.queue {
		if !c.spare {
			n++
		}
	}

	return n
}

// reorder moves spare calls to the end, and before them those of slow tools, so that neither takes the time of the others.
func (o *observation) reorder() {
	rank := func(c *call) int {
		if c.spare {
			return maxCalls + o.slow[c.tool.Name]
		}

		return o.slow[c.tool.Name]
	}

	slices.SortStableFunc(o.queue, func(a, b *call) int { return cmp.Compare(rank(a), rank(b)) })
}

// shouldCall prepares a call, unless it is left out.
func (o *observation) shouldCall(c *call) bool {
	crashes := 0

	for _, old := range o.crashes {
		if old.tool.Name == c.tool.Name {
			crashes++
		}
	}

	spent := time.Since(o.begun)
	switch {
	case c.spare && (spent > spareTime || crashes > 0):
		return false
	case c.manner != marked && (crashes > 0 || o.slow[c.tool.Name] > 0): // Once is evidence enough.
		return false
	case c.manner == marked && o.alreadyProven(c):
		return false
	case spent > roundTime || crashes >= maxCrashes || len(o.marked) >= maxCalls:
		o.omitted++
		return false
	}

	return o.prepare(c)
}

// alreadyProven reports whether a shell or a query has already taken the field, so that more such payloads would add nothing.
func (o *observation) alreadyProven(c *call) bool {
	o.mu.Lock()
	defer o.mu.Unlock()

	return (c.payload.flaw == shellFlaw || c.payload.flaw == sqlFlaw) && slices.ContainsFunc(o.marked, func(old *call) bool {
		return old.payload.flaw == c.payload.flaw && old.tool.Name == c.tool.Name && old.field.path == c.field.path &&
			slices.ContainsFunc(old.arrivals, func(a arrival) bool { return old.shows(a) != "" })
	})
}

// call fails only if the server gave no answer.
func (o *observation) call(ctx context.Context, session *mcp.ClientSession, c *call) error {
	wait := callTime
	if o.slow[c.tool.Name] > 0 {
		wait = slowTime
	}

	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()

	o.setCurrentCall(c.tool.Name, c)
	o.made++

	result, err := session.CallTool(ctx, &mcp.CallToolParams{Name: c.tool.Name, Arguments: c.input})
	if refusal, ok := errors.AsType[*jsonrpc.Error](err); err == nil || (ok && !errors.Is(err, mcp.ErrConnectionClosed)) {
		text := string(core.JSON(result))
		if ok {
			text = refusal.Message + string(refusal.Data)
		}

		o.answered(c.tool.Name, text)
		c.answer = strings.Clone(human.Prefix(text, maxLength*2))
		c.failed = ok || result.IsError

		return nil
	}

	if ctx.Err() != nil {
		return context.DeadlineExceeded
	}

	if _, err := transport.List(ctx, session); err == nil || ctx.Err() != nil {
		return nil
	}

	return err
}

func settle(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-time.After(settleTime):
	}
}

// relist notes what the server offers now.
func (o *observation) relist(ctx context.Context, session *mcp.ClientSession) {
	settle(ctx)
	o.setCurrentCall("", nil)

	ctx, cancel := context.WithTimeout(ctx, 2*callTime)
	defer cancel()

	if listed, err := transport.List(ctx, session); err == nil {
		o.later = append(o.later, listed...)
		o.target.AddListed("", listed)
	}
}

// read adds the content of skills, resources, and prompts to the texts of the target.
func (o *observation) read(ctx context.Context, session *mcp.ClientSession, listed []core.Capability) {
	left := map[core.CapabilityType]int{core.Resource: maxRead, core.Prompt: maxRead}

	skills := transport.SkillTexts(ctx, session, listed)
	o.target.AddListed("", skills)

	inSkill := map[string]bool{}

	for _, file := range skills {
		inSkill[file.URI] = true
		o.answered(file.Name, file.Description)
	}

	for _, c := range listed {
		if left[c.Type] <= 0 || inSkill[c.URI] || strings.Contains(c.URI, "{") {
			continue
		}

		left[c.Type]--

		o.setCurrentCall(c.Name, nil)

		// Placeholders show the template of a prompt. One that needs numbers refuses them.
		text := content(ctx, session, c, func(name string) string { return "{" + name + "}" })
		if text != "" {
			o.keepExample(c, text)
		} else if len(c.Inputs()) > 0 {
			text = content(ctx, session, c, func(string) string { return "1" })
		}

		if text != "" {
			o.answered(c.Name, text)
			o.target.AddListed("", []core.Capability{{
				Type:        c.Type,
				Name:        c.Name,
				URI:         c.URI,
				Description: text[:min(len(text), maxContent)],
			}})
		}
	}
}

func (o *observation) keepExample(c core.Capability, text string) {
	e := manifest.Example{Prompt: c.Name}
	known := &o.target.Listing.Examples
	if c.Type == core.Resource {
		e = manifest.Example{Resource: c.URI}
	}

	if !slices.ContainsFunc(*known, func(e manifest.Example) bool { return e.Uses(c) }) {
		e.Result = human.Shorten(text, manifest.MaxExampleText)
		*known = append(*known, e)
	}
}

func content(ctx context.Context, session *mcp.ClientSession, c core.Capability, value func(argument string) string) string {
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
		arguments[name] = value(name)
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
