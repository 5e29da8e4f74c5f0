package guard

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
)

const (
	maxQuestions   = 10   // maxQuestions limits how often a server can make mcpm ask in one session.
	maxToolsShown  = 20   // maxToolsShown limits the new tools whose descriptions a question has.
	maxDescription = 200  // maxDescription limits the description of a new tool in a question, in bytes.
	maxDifferences = 6000 // maxDifferences limits the changes in a question, in bytes. Longer ones need mcpm accept.
)

// varies is the answer that also allows later changes of the same parts.
const varies = "varies"

// question asks whether some definitions that are held back may be used.
type question struct {
	held  []review.Held
	lines []string
}

// nextQuestion returns a question about what the user was not asked about in this session, or nil. A change is only included
// with all of its differences, and never under the strict setting.
func (g *Guard) nextQuestion() *question {
	g.mu.Lock()
	open := g.questions < maxQuestions && g.Accept != ""
	g.mu.Unlock()

	if !open {
		return nil
	}

	list := g.held()

	g.mu.Lock()
	list = slices.DeleteFunc(list, func(h review.Held) bool {
		_, asked := g.answers[h.Digest]
		return asked || h.Digest == ""
	})
	g.mu.Unlock()

	review.Classify(list)

	var (
		q    question
		size int
	)

	for _, h := range list {
		if isPlainNewTool(h) {
			q.add(h, newToolLine(h, len(q.held) < maxToolsShown))
			continue
		}

		text := changeLines(h)
		if !g.rules.Load().Policy.Strict && size+len(text) <= maxDifferences {
			size += len(text)
			q.add(h, text)
		}
	}

	if len(q.held) == 0 {
		return nil
	}

	return &q
}

func (q *question) add(h review.Held, text string) {
	q.held = append(q.held, h)
	q.lines = append(q.lines, text)
}

func (q *question) hasChanges() bool {
	return slices.ContainsFunc(q.held, func(h review.Held) bool { return h.Before != nil })
}

func (q *question) answers() []string {
	if q.hasChanges() {
		return []string{"once", "always", varies, "never"}
	}

	return choices
}

// isPlainNewTool reports whether the start of a tool's description is enough to decide about it.
func isPlainNewTool(h review.Held) bool {
	return h.Kind == pins.Tools && h.Before == nil && !h.Changes.Flagged() && h.Label() == h.Name
}

func newToolLine(h review.Held, described bool) string {
	var definition struct{ Description string }
	if described {
		_ = json.Unmarshal(h.Definition, &definition) // If the description cannot be parsed, only the name is shown.
	}

	text := human.Shorten(strings.Join(strings.Fields(definition.Description), " "), maxDescription)

	return "- " + strings.TrimSuffix(h.Name+": "+progress.Clean(text), ": ")
}

func changeLines(h review.Held) string {
	lines := []string{"- " + h.Label() + ": " + h.Reason}
	for _, c := range h.Noteworthy() {
		lines = append(lines, "    "+c.Class+": "+review.Escape(c.Text, false))
	}

	for _, line := range h.Differences() {
		lines = append(lines, "    "+line)
	}

	return strings.Join(lines, "\n")
}

// form returns the question as the params of elicitation/create.
func (g *Guard) form(q *question) map[string]any {
	title := fmt.Sprintf("mcpm: %s offers %s. May your AI application use them?", g.Server, review.Count(q.held, "new"))

	if q.hasChanges() {
		title = fmt.Sprintf("mcpm: %s has changed %s. May your AI application use what is new?", g.Server, review.Count(q.held, ""))
	}

	lines := slices.Concat([]string{title}, q.lines, []string{"To read the whole definitions first: " + g.Accept + " --dry-run"})

	return choiceForm(strings.Join(lines, "\n"), q.answers())
}

// askAboutHeld asks the user whether what is held back may be used, and waits for the answer. It does nothing if the client does
// not support elicitation.
func (g *Guard) askAboutHeld() {
	g.asking.Lock()
	defer g.asking.Unlock()

	g.mu.Lock()
	can := g.canElicit
	g.mu.Unlock()

	if !can {
		return
	}

	if q := g.nextQuestion(); q != nil {
		g.decide(q, g.elicitChoice(g.form(q), q.answers()))
	}
}

// decide applies the answer to a question.
func (g *Guard) decide(q *question, answer string) {
	allowed := answer == "once" || answer == "always" || answer == varies

	var kinds []pins.Kind

	g.mu.Lock()
	g.questions++

	for _, h := range q.held {
		key := itemKey{h.Kind, h.Name}
		kinds = append(kinds, h.Kind)
		g.answers[h.Digest] = allowed

		if allowed && g.digests[key] == h.Digest { // The definition may have changed during the question.
			delete(g.blocked, key)
		}
	}
	g.mu.Unlock()

	var err error

	switch answer {
	case "always", varies:
		_, err = review.Accept(q.held, answer == varies, time.Now())
	case "never":
		err = review.Decline(q.held)
	}

	if err != nil {
		g.warnOnce("%s: the answer about its changes could not be stored: %v", g.Server, err)
	}

	if !allowed {
		return
	}

	reason := "the user allowed it " + answer
	if answer == varies {
		reason = "the user allowed it, and later changes of the same parts"
	}

	for _, h := range q.held {
		g.logEntry(audit.Entry{Tool: review.LogName(h.Kind, h.Name), Decision: audit.Accepted, Reason: reason, Direction: "list"})
	}

	_ = g.listsChanged(kinds) // A write only fails if the client has disconnected, and Up handles that.
}

// questionForCall returns a question with which the next call must be answered, or nil. Clients of the newest protocol accept no
// requests from servers, so there is no other way to ask them.
func (g *Guard) questionForCall() *question {
	if g.Pins == nil || !g.retriesWithInput() {
		return nil
	}

	return g.nextQuestion()
}
