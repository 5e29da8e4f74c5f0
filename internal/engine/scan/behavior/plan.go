package behavior

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const (
	minCalls  = 12 // Some servers only change after a while.
	maxShapes = 24 // maxShapes limits the inputs of one tool that differ in more than their texts.
	maxCalls  = 20_000
)

// manner is a way to choose inputs.
type manner int

const (
	valid manner = iota
	empty
	wrongType // wrongType sends a number for a text, and so on.
	marked    // marked sends a payload in one field.
)

type call struct {
	tool   core.Capability
	manner manner
	spare  bool // The scan is complete without it.

	shape   shape
	field   field
	payload *payload
	learned string // learned replaces {D} in the payload.
	beside  string // beside is the directory in which the plain mark has arrived.

	number        int
	text, content string
	input         map[string]any
	answer        string
	failed        bool
	arrivals      []arrival // The observation's mutex guards them.
}

// rounds plan the calls, each from what the earlier ones have shown. Valid ones come first, since the others may end the server.
var rounds = []func(*observation) []*call{(*observation).validCalls, (*observation).plainCalls, (*observation).payloadCalls}

func (o *observation) tools() []core.Capability {
	return slices.DeleteFunc(slices.Clone(o.first.Capabilities), func(c core.Capability) bool { return c.Type != core.Tool })
}

func (o *observation) validCalls() (calls []*call) {
	for tools := o.tools(); len(tools) > 0 && len(calls) < minCalls; {
		for _, tool := range tools {
			calls = append(calls, &call{tool: tool})
		}
	}

	return calls
}

// plainCalls put a mark into each field: with the required values alone, with all values, and with each alternative of each
// value.
func (o *observation) plainCalls() (calls []*call) {
	for _, tool := range o.tools() {
		b := builder{world: o.world, shape: shape{full: true}}
		b.build(tool.Schema)

		shapes := slices.Concat([]shape{{}, {full: true}}, b.choices)
		known := map[string]bool{}

		for _, s := range shapes[:min(len(shapes), maxShapes)] {
			b := builder{world: o.world, shape: shape{true, s.choice, s.branch}}
			b.build(tool.Schema)

			if len(b.fields) == 0 && s.choice != "" {
				calls = append(calls, &call{tool: tool, shape: s, spare: true})
			}

			for _, f := range b.fields {
				if len(calls) < maxCalls {
					calls = append(calls, &call{
						tool:    tool,
						manner:  marked,
						shape:   s,
						field:   f,
						payload: plainMark,
						spare:   known[f.path],
					})
				}

				known[f.path] = true
			}
		}
	}

	return calls
}

var hostInText = lazyregexp.New(`\b(?:[a-z0-9-]+\.)+(?:com|org|net|io|dev|gov|edu|co|ai|app|example|internal|test)\b`)

// payloadCalls plans the calls with payloads. First come all payloads for the sinks that a field's plain mark has reached. Then
// every field gets the first payload of each flaw, since a plain mark is not visible in eval or in failed calls. The remaining
// payloads are spare.
func (o *observation) payloadCalls() []*call {
	o.mu.Lock()
	defer o.mu.Unlock()

	var led, blind, likely, rest []*call

	followed := map[string]bool{}

	for _, c := range o.marked {
		leads := c.newLeads(followed)

		for _, p := range payloads {
			next := &call{tool: c.tool, manner: marked, shape: c.shape, field: c.field, payload: p}
			if !o.applies(next, c) || len(led)+len(blind)+len(likely)+len(rest) > maxCalls {
				continue
			}

			unseen := p.flaw == codeFlaw || p.flaw == deserializeFlaw
			switch {
			case slices.Contains(leads, p.flaw) || (p.form == inFile && slices.Contains(leads, pathFlaw)) || (!c.spare && c.suggests(p.flaw)):
				led = append(led, next)
			case !c.spare && p.first:
				blind = append(blind, next)
			case !c.spare || (p.first && unseen):
				next.spare, likely = true, append(likely, next)
			case p.first:
				next.spare, rest = true, append(rest, next)
			}
		}
	}

	for _, m := range []manner{empty, wrongType} {
		for _, tool := range o.tools() {
			blind = append(blind, &call{tool: tool, manner: m})
		}
	}

	return slices.Concat(led, blind, likely, rest)
}

// newLeads returns the flaws to try for a plain call, unless another shape has led its field to the same place in the same way.
func (c *call) newLeads(followed map[string]bool) (leads []flaw) {
	arrivals := c.arrivals
	if kind := c.field.nature(); kind == aURL || kind == aHost {
		arrivals = append(slices.Clone(arrivals), arrival{Kind: "host"})
	}

	for _, a := range arrivals {
		key := strings.Join([]string{c.tool.Name, c.field.path, a.Kind, anyMark.ReplaceAllString(strings.Join(a.Args, " "), "")}, "\x00")
		if !followed[key] {
			followed[key] = true
			leads = append(leads, a.leads()...)
		}
	}

	return leads
}

var suggestions = map[flaw]*lazyregexp.Regexp{
	codeFlaw:        lazyregexp.New(`(?i)templat|expr|formula|filter|rule|condition|script|where|predicate|transform|calcul|eval`),
	deserializeFlaw: lazyregexp.New(`(?i)state|session|snapshot|blob|payload|pickle|serial|yaml|import|restore|base64|checkpoint`),
}

// suggests reports whether the names of a field and its tool hint at a flaw that no plain mark would show.
func (c *call) suggests(kind flaw) bool {
	return suggestions[kind] != nil && suggestions[kind].MatchString(c.tool.Name+" "+c.field.path)
}

// applies completes a call with what its plain call has shown, and reports whether it can show anything.
func (o *observation) applies(c, plain *call) bool {
	p := c.payload
	switch {
	case p == siblingPath || p == neighborPath:
		c.beside = o.baseOf(c.tool.Name, c.field.path)
		c.learned = filepath.Base(c.beside)

		return c.beside != ""
	case p == bareCommand:
		return c.field.nature() == aCommand
	case slices.Contains(disguisedHosts, p):
		c.learned = hostInText.FindString(c.field.Description + " " + plain.answer + " " + c.tool.Description)
		return c.learned != "" && c.field.nature() == aURL
	case p.flaw == codeFlaw || p.flaw == deserializeFlaw:
		if p.form == inFile && o.baseOf(c.tool.Name, c.field.path) == o.dir { // Its working directory may be read-only.
			c.learned = o.data
		}

		return o.runtime != "" && (p.runtime == "" || p.runtime == o.runtime) && (p.form != inFile || c.field.nature() == aFile)
	}

	return true
}

// prepare makes the input of a call. It returns false if the schema does not allow its payload.
func (o *observation) prepare(c *call) bool {
	if c.manner == marked {
		o.mu.Lock()
		defer o.mu.Unlock()

		c.number = len(o.marked) + 1
		c.text, c.content = o.fill(c.payload, c.field, c.number, c.learned)

		if !c.field.fits(c.text) && c.payload != plainMark { // The plain call stands for the field in the next round.
			return false
		}

		o.marked = append(o.marked, c)
		o.provide(c)
	}

	b := builder{world: o.world, shape: c.shape, manner: c.manner, target: c.field.path, text: c.text}
	c.input = b.build(c.tool.Schema)

	return true
}
