package wire

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

// Rules are the current rules of an organization or of the hub.
type Rules struct {
	Source   string          `json:"source" doc:"Who sets them." example:"@acme"`
	Revision int64           `json:"revision" doc:"It is 0 until the first one is saved." example:"4"`
	Code     proof.Code      `json:"code,omitempty" doc:"The code with which machines enroll and read the rules." example:"mcpe_8727_NGGA"`
	Rules    json.RawMessage `json:"rules" doc:"The rules, as described at /docs/rules-format."`
}

// RulesRevision is one state of the rules.
type RulesRevision struct {
	Revision  int64           `json:"revision" doc:"Its number." example:"4"`
	CreatedAt time.Time       `json:"createdAt" doc:"When it was saved."`
	Author    string          `json:"author,omitempty" doc:"The account that saved it, unless it was deleted or mcphub admin was used." example:"dana"`
	Comment   string          `json:"comment,omitempty" doc:"The reason for the change." example:"Deny the old server."`
	Restores  int64           `json:"restores,omitempty" doc:"The revision whose rules it brought back." example:"2"`
	Rules     json.RawMessage `json:"rules" doc:"The rules, as described at /docs/rules-format."`
}

// RulesChange makes the next revision.
type RulesChange struct {
	Rules   json.RawMessage `json:"rules,omitempty" doc:"The rules, as described at /docs/rules-format."`
	Restore int64           `json:"restore,omitempty" doc:"Instead of rules: the revision whose rules come back." example:"2"`
	Comment string          `json:"comment,omitempty" doc:"The reason, for the history." example:"Deny the old server."`
	After   *int64          `json:"after,omitempty" doc:"The change fails unless this is the current revision." example:"3"`
}

// RulesHistory is a page of all changes of the rules.
type RulesHistory struct {
	Changes []RulesEntry `json:"changes" doc:"The newest is first."`
	More    bool         `json:"more" doc:"Whether a higher offset returns older changes."`
}

// RulesEntry is a revision, an approval, a revocation, or a change of an exception.
type RulesEntry struct {
	At       time.Time `json:"at" doc:"When it was made."`
	Author   string    `json:"author,omitempty" doc:"The account that made it." example:"dana"`
	Summary  string    `json:"summary" doc:"What happened." example:"Approved @acme/db 1.2.0 until 2027-12-31"`
	Comment  string    `json:"comment,omitempty" doc:"The reason." example:"Reviewed in SEC-12."`
	Revision int64     `json:"revision,omitempty" doc:"Set for a revision, which can be restored." example:"4"`
	RulesDifference
}

// RulesDifference says how two sets of rules differ.
type RulesDifference struct {
	Added   []string `json:"added,omitempty" doc:"The new rules." example:"[\"requireApproval: true\"]"`
	Removed []string `json:"removed,omitempty" doc:"The rules that end." example:"[\"inventory: true\"]"`
}

// Outcomes of a decision.
const (
	Allowed = "allowed"
	Warned  = "warned"
	Refused = "refused"
)

// RulesDecision says whether a person may run a version.
type RulesDecision struct {
	Server  string   `json:"server" doc:"Name of the server." example:"@acme/db"`
	Version string   `json:"version,omitempty" doc:"Its version." example:"1.2.0"`
	Outcome string   `json:"outcome" enum:"allowed,warned,refused" doc:"With warned, it would be refused if the rules were enforced."`
	Reasons []string `json:"reasons,omitempty" doc:"Why it is not allowed." example:"[\"it is not approved for you (rule requireApproval of @acme)\"]"`
}

// RulesEffect says what a change of the rules would do.
type RulesEffect struct {
	RulesDifference
	Servers      []ServerEffect `json:"servers" doc:"The first 100 servers whose outcome changes. Those on most machines come first."`
	ServerCount  int            `json:"serverCount" doc:"Number of servers whose outcome changes." example:"3"`
	People       []string       `json:"people" doc:"The first 100 users of the affected machines, by their names there." example:"[\"dana\"]"`
	PeopleCount  int            `json:"peopleCount" doc:"Number of those users." example:"1"`
	Machines     []string       `json:"machines" doc:"The first 100 machines that have such a server." example:"[\"dana-laptop\"]"`
	MachineCount int            `json:"machineCount" doc:"Number of those machines." example:"1"`
	Notes        []string       `json:"notes" doc:"Whom the rules bind, and what could not be compared." example:"[\"No machine reports its servers.\"]"`
}

// Summary says in one or two sentences what is affected.
func (e *RulesEffect) Summary() string {
	const named = 10

	if e.ServerCount == 0 {
		return "No known server is affected."
	}

	text := "It affects " + core.Plural(e.ServerCount, "server")
	if e.MachineCount == 0 {
		return text + "."
	}

	some := func(names []string, count int) string {
		shown, _ := core.First(names, named) // The count follows.
		if count > len(shown) {
			shown = append(shown, core.Thousands(count-len(shown))+" more")
		}

		return core.List(shown)
	}

	return fmt.Sprintf("%s on %s: %s. Their users: %s.", text, core.Plural(e.MachineCount, "machine"), some(e.Machines, e.MachineCount), some(e.People, e.PeopleCount))
}

// Caption describes the list of servers.
func (e *RulesEffect) Caption() string {
	if e.ServerCount > len(e.Servers) {
		return fmt.Sprintf("The first %d of %s, by their number of machines", len(e.Servers), core.Plural(e.ServerCount, "server"))
	}

	return core.Plural(e.ServerCount, "server")
}

// ServerEffect is the decision about a server after a change.
type ServerEffect struct {
	RulesDecision
	Before   string `json:"before" enum:"allowed,warned,refused" doc:"The outcome today."`
	Machines int    `json:"machines" doc:"Number of machines on which its outcome changes." example:"12"`
	ByHand   bool   `json:"byHand,omitempty" doc:"True if applications start it without mcpm, which cannot stop it."`
}

// Refusal is a rule that refuses a server.
type Refusal struct {
	Rule string `json:"rule" doc:"Name of the rule." example:"deniedServers"`
	Why  string `json:"why" doc:"What does not fit." example:"@acme/db matches \"@acme/*\""`
}

// Rules returns the rules of a namespace, or the operator's for "".
func (c *Client) Rules(ctx context.Context, namespace string) (*Rules, error) {
	out := &Rules{}
	return out, c.do(ctx, call{method: http.MethodGet, path: []string{"rules"}, query: url.Values{"namespace": {namespace}}}, out)
}

// SetRules saves the next revision.
func (c *Client) SetRules(ctx context.Context, namespace string, change RulesChange) (*Rules, error) {
	out := &Rules{}
	return out, c.do(ctx, call{method: http.MethodPut, path: []string{"rules"}, query: url.Values{"namespace": {namespace}}, in: change}, out)
}

// PreviewRules returns what SetRules would do.
func (c *Client) PreviewRules(ctx context.Context, namespace string, change RulesChange) (*RulesEffect, error) {
	out := &RulesEffect{}
	return out, c.do(ctx, call{
		method: http.MethodPost,
		path:   []string{"rules", "preview"},
		query:  url.Values{"namespace": {namespace}},
		in:     change,
		repeat: true,
	}, out)
}
