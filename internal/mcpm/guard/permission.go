package guard

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
)

// Sandbox adds permissions to the sandbox of a running server.
type Sandbox interface {
	// Lacks returns the permission without which a call probably failed, or an empty Need.
	Lacks(Failure) Need
	// Postponed returns a question that AskPermission could not ask, or an empty Need.
	Postponed() Need
	// Decide records an answer of AskPermission, and reports whether it allows the permission.
	Decide(permission, answer string) bool
	// Elsewhere maps the sandbox paths that a result mentions to their real paths on this machine.
	Elsewhere(result []byte) map[string]string
	// Outdated reports whether there are permissions that only apply after Restart.
	Outdated() bool
	// Restart replaces the process of the server, and keeps its streams.
	Restart(context.Context) error
	// Setup replaces [Config.Setup], since a restart changes it.
	Setup() string
}

// Need is a permission that a running server lacks.
type Need struct {
	Permission string
	Question   string // Question is "" if the user must not be asked.
	Refusal    string // Refusal describes what the sandbox blocked.
	Command    string // Command is the mcpm command that grants the permission.
}

// missingPermission returns the permission whose absence probably caused a failed response, or an empty Need.
func (g *Guard) missingPermission(r *request, response []byte) Need {
	g.mu.Lock()
	sent := r.sent // A server can send a response to a call that was not forwarded yet. Such a response is not examined.
	g.mu.Unlock()

	if g.Sandbox == nil || !sent {
		return Need{}
	}

	message, failed := errorMessageOf(response)
	if !failed {
		return Need{}
	}

	return g.Sandbox.Lacks(Failure{Tool: r.tool, Arguments: pathCandidates(r.params["arguments"]), Message: message, Begun: r.begun})
}

// askAndRepeat asks for a permission, and repeats the failed call if the user gives it. Otherwise it forwards the failure.
func (g *Guard) askAndRepeat(r *request, need Need, forward func() error) error {
	if g.retriesWithInput() {
		g.requestConsent(r, permissionForm(need.Question), pendingConsent{permission: need.Permission})
		return nil
	}

	g.mu.Lock()
	can := g.canElicit
	again := r.held
	line := r.line
	r.held = true
	r.timer.Stop()
	g.mu.Unlock()

	if !can {
		return forward()
	}

	if again {
		return nil
	}

	go func() {
		if !g.Sandbox.Decide(need.Permission, g.AskPermission(need.Question)) {
			_ = forward()
			return
		}

		g.logEntry(audit.Entry{
			Tool:      r.tool,
			Decision:  audit.Asked,
			Reason:    "the user allowed " + need.Permission,
			Direction: "sandbox",
		})
		g.checkAndSend(context.Background(), line, r, policy.Allow, "", r.params)
	}()

	return nil
}

// postponedQuestion returns a permission question that could not be asked earlier, or an empty Need. It applies only to clients that
// receive questions as the result of a call.
func (g *Guard) postponedQuestion() Need {
	if g.Sandbox == nil || !g.retriesWithInput() {
		return Need{}
	}

	return g.Sandbox.Postponed()
}

// Ready reports whether the client has begun its session.
func (g *Guard) Ready() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.initialized || g.clientMeta != nil
}

// AskPermission asks the user whether the server may do something that its sandbox refuses. It returns "once", "always",
// "never", or "no", and "" if the client cannot ask.
func (g *Guard) AskPermission(question string) string {
	g.mu.Lock()
	can := g.canElicit
	g.mu.Unlock()

	if !can {
		return ""
	}

	return g.elicitChoice(permissionForm(question), choices)
}

// elicitChoice sends a choiceForm to the client, and returns the answer.
func (g *Guard) elicitChoice(form map[string]any, answers []string) string {
	ctx, cancel := context.WithTimeout(context.Background(), elicitationTimeout)
	defer cancel()

	var told struct {
		Result consentAnswer `json:"result"`
	}

	e, err := g.call(ctx, &g.client, g.clientPrefix, "elicitation/create", form)
	if err != nil || json.Unmarshal(e.line, &told) != nil {
		return "no"
	}

	return told.Result.choice(answers)
}

var choices = []string{"once", "always", "never"}

func permissionForm(question string) map[string]any {
	return choiceForm("mcpm: "+escapeInvisible(question), choices)
}

// choiceForm returns the params of elicitation/create for a question with some answers.
func choiceForm(message string, answers []string) map[string]any {
	labels := map[string]string{
		"once":   "Yes, until it ends",
		"always": "Always in this project",
		varies:   "Always, and do not ask when these parts change again",
		"never":  "Never",
	}

	var names []string
	for _, answer := range answers {
		names = append(names, labels[answer])
	}

	return map[string]any{
		"message": message,
		"requestedSchema": map[string]any{
			"type": "object", "required": []string{"answer"},
			"properties": map[string]any{"answer": map[string]any{
				"type": "string", "title": "Answer", "enum": answers, "enumNames": names,
			}},
		},
	}
}

// choice returns the answer to a choiceForm.
func (d consentAnswer) choice(answers []string) string {
	if d.Action != "accept" || !slices.Contains(answers, d.Content.Answer) {
		return "no"
	}

	return d.Content.Answer
}

// maxSandboxNotices says how many notices are kept for the next result.
const maxSandboxNotices = 5

// notice is a text about the sandbox for the next call that fails.
type notice struct {
	subject, text string
	always        bool // always adds the notice to the next result even if that call succeeds.
}

// Refused records that the sandbox refused something. The next call that fails says so, with the command that allows it.
func (g *Guard) Refused(what, command string) {
	g.logEntry(audit.Entry{Decision: audit.Denied, Reason: what + "; to allow it: " + command, Direction: "sandbox"})

	g.mu.Lock()
	defer g.mu.Unlock()

	if len(g.notices) < maxSandboxNotices && !slices.ContainsFunc(g.notices, func(n notice) bool { return n.subject == command }) {
		g.notices = append(g.notices, notice{subject: command, text: "mcpm " + what + ". To allow it, the user can run: " + command})
	}
}

// Mention adds a text to the next result, replacing earlier notices with the same subject. An empty text only removes them.
func (g *Guard) Mention(subject, text string) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.notices = slices.DeleteFunc(g.notices, func(n notice) bool { return n.subject == subject })
	if text != "" && len(g.notices) < 2*maxSandboxNotices { // The limit is twice that of Refused, so refusals cannot crowd out these notices.
		g.notices = append(g.notices, notice{subject: subject, text: text, always: true})
	}
}

// addSandboxNotices adds what the sandbox refused to the result of a failed call.
func (g *Guard) addSandboxNotices(line []byte, need Need) []byte {
	if need.Refusal != "" {
		g.Refused(need.Refusal, need.Command)
		g.warnOnce("%s: the sandbox %s. To allow it: %s", g.Server, need.Refusal, need.Command)
	} else {
		g.hintSandbox(line)
	}

	if g.Sandbox != nil {
		for named, real := range g.Sandbox.Elsewhere(line) {
			g.Mention(named, "mcpm: outside of the server's sandbox, "+named+" is at "+real)
		}
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	if len(g.notices) == 0 {
		return line
	}

	var texts []string

	_, failed := errorMessageOf(line)
	g.notices = slices.DeleteFunc(g.notices, func(n notice) bool {
		if failed || n.always {
			texts = append(texts, n.text)
		}

		return failed || n.always
	})

	return withNotes(line, texts)
}
