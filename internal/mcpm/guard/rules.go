package guard

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
)

// Rules are the user's choices for a server, which can change while it runs.
type Rules struct {
	Policy *policy.Policy
	Only   []string // Only holds the patterns of the tools that the user selected. It is nil for all.
}

// Offers reports whether applications see a tool.
func (r *Rules) Offers(tool string) bool {
	reason, _ := r.refusal("", tool)
	return reason == ""
}

// Revision returns a text that changes when the result of Offers may.
func (r *Rules) Revision() string { return fmt.Sprintf("%q %q", r.Only, r.Policy.ToolRules()) }

// refusal returns why a tool can never be called, or "".
func (r *Rules) refusal(server, tool string) (reason, hint string) {
	if len(r.Only) > 0 && !slices.ContainsFunc(r.Only, func(pattern string) bool { return policy.Matches(pattern, tool) }) {
		return "it is not among the tools that the user selected", "To change the selection: mcpm config " + server + " --tools all"
	}

	if action, by := r.Policy.Tool(tool); action == policy.Deny {
		place, hint := r.Policy.Where(tool, "Change the rule to let it be called: mcpm help guard")
		return fmt.Sprintf("the rule %q %s forbids it", by, place), hint
	}

	return "", ""
}

// reloadRules returns the current rules. If they cannot be read, it returns the last ones with the error.
func (g *Guard) reloadRules() (*Rules, error) {
	if g.Reload == nil {
		return g.rules.Load(), nil
	}

	rules, err := g.Reload()
	if err != nil {
		return g.rules.Load(), err
	}

	g.rules.Store(rules)

	return rules, nil
}

// permitOrRefuse returns the current rules if they let a tool be called. Otherwise it refuses the call and returns nil.
func (g *Guard) permitOrRefuse(r *request) *Rules {
	rules, err := g.reloadRules()
	if err != nil { // The unreadable rules might forbid this call, so it is refused.
		g.refuse(r, "the rules cannot be read: "+err.Error(), "Correct the file and call the tool again")
		return nil
	}

	if reason, hint := rules.refusal(g.Server, r.tool); reason != "" {
		g.refuse(r, reason, hint)
		return nil
	}

	if warning := rules.Policy.Warning(r.tool); warning != "" {
		g.warnOnce("%s: %s", g.Server, progress.Clean(warning))
	}

	return rules
}

// hideTools adds the tools that can never be called to those that are left out of a list, so that they cost no tokens.
func (g *Guard) hideTools(tools []json.RawMessage, hidden map[int]string) map[int]string {
	rules, _ := g.reloadRules() // After an error, the last rules apply. permit reports the error at the next call.

	if g.Reload != nil {
		g.followRules.Do(func() { go g.watchRules(rules.Revision()) })
	}

	if hidden == nil {
		hidden = map[int]string{}
	}

	for i, t := range tools {
		if reason, _ := rules.refusal(g.Server, pins.Tools.NameOf(t)); reason != "" {
			hidden[i] = reason
		}

		if g.Announce && pins.Tools.NameOf(t) == NoticeTool {
			hidden[i] = "its name belongs to mcpm"
		}
	}

	return hidden
}

// watchRules notifies the client when the rules for tools change.
func (g *Guard) watchRules(revision string) {
	tick := time.NewTicker(watchTime)
	defer tick.Stop()

	for {
		select {
		case <-g.done:
			return
		case <-tick.C:
		}

		rules, err := g.reloadRules()
		if err != nil {
			g.warnOnce("%s: calls are refused, because the rules cannot be read: %v", g.Server, err)
			continue
		}

		if rules.Revision() == revision {
			continue
		}

		revision = rules.Revision()

		if err := g.listsChanged(nil); errors.Is(err, errClosed) {
			return
		}
	}
}
