// Package approved keeps the servers that organizations and the operator have approved, and the requests for them. The rule
// requireApproval makes mcpm refuse all others, and the same list becomes the managed settings of AI applications.
package approved

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Actions in the event log. The values of each are a Change.
const (
	ActionRequested = "approval.requested"
	ActionGranted   = "approval.granted"
	ActionDeclined  = "approval.declined"
	ActionRevoked   = "approval.revoked"
)

const (
	maxApprovals = 500
	maxReason    = 500
)

// Change is the payload of an approval event. A grant with the ID of an earlier approval renews that approval.
type Change struct {
	Approval  string   `json:"approval,omitempty"`
	Request   string   `json:"request,omitempty"`
	Requests  []string `json:"requests,omitempty"` // The IDs of the requests that a grant answers.
	List      string   `json:"list"`
	Server    string   `json:"server"`
	Version   string   `json:"version,omitempty"`
	Range     string   `json:"range,omitempty"`
	Teams     []string `json:"teams,omitempty"`
	Until     string   `json:"until,omitempty"`
	Reason    string   `json:"reason,omitempty"`
	Requester string   `json:"requester,omitempty"`
	Own       bool     `json:"own,omitempty"` // The approver has requested the server.
}

// Store is what the service reads and writes besides the registry.
type Store interface {
	core.Records
	core.Events
	core.Servers
	core.Versions
	core.Namespaces
	core.Accounts
	core.Members
}

// Service manages the lists of approved servers. A namespace selects its owner's list, and "" selects the operator's list.
type Service struct {
	Store     Store
	Registry  *registry.Service
	Ownership *ownership.Service
	Notary    *notary.Service
	Notifier  core.Notifier
	Inbox     func(ctx context.Context, accountIDs []string, target string, n core.Notice) error
	Rating    func(context.Context, *core.Version) (core.Rating, error)
	BaseURL   string
	Now       func() time.Time

	caughtUp atomic.Int64 // caughtUp is the last event that catchUp has seen.
}

// entry is an approval as the hub keeps it.
type entry struct {
	wire.ApprovedServer
	ServerID  string   `json:"serverId,omitempty"`  // ServerID is "" for a package that the hub does not have.
	Publisher string   `json:"publisher,omitempty"` // The ID of the account that owned the server's namespace at the time of approval.
	Names     []string `json:"names"`               // The server's current and former names. Lockfiles may still use a former name.
	TeamIDs   []string `json:"teamIds,omitempty"`
	Recalled  []string `json:"recalled,omitempty"`
	Starts    []start  `json:"starts,omitempty"`
}

func entryTable(s *Service) core.Table[entry] {
	return core.Table[entry]{Store: s.Store, Kind: "approval", Name: "approved_servers", Columns: func(e entry) core.Columns {
		return core.Columns{"server": serverKey(e.ServerID, e.Server)}
	}}
}

// serverKey identifies a server in the tables, even after a rename.
func serverKey(id, name string) string { return cmp.Or(id, proof.ApprovalKey(name)) }

func (e *entry) approval() proof.Approval {
	return proof.Approval{Versions: e.Versions, Recalled: e.Recalled, Any: e.Version == "", Until: e.Until}
}

// isFor reports whether the approval applies to a member of these teams.
func (e *entry) isFor(teamIDs []string) bool {
	return len(e.TeamIDs) == 0 || slices.ContainsFunc(e.TeamIDs, func(id string) bool { return slices.Contains(teamIDs, id) })
}

// List returns the approved servers of a namespace. The actor must be allowed to read its rules.
func (s *Service) List(ctx context.Context, actor core.Actor, namespace string) (*wire.ApprovedServers, error) {
	a, err := s.Notary.Reader(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	rules, err := s.Notary.RulesOf(ctx, a)
	if err != nil {
		return nil, err
	}

	s.catchUp(ctx)

	rows, err := entryTable(s).List(ctx, a.Key)
	if err != nil {
		return nil, err
	}

	if err := s.addRefusals(ctx, a, rows); err != nil {
		return nil, err
	}

	out := &wire.ApprovedServers{Source: a.Source(), Enforced: rules.RequiresApproval(), Approvals: []wire.ApprovedServer{}}

	for _, row := range rows {
		row.Value.List = a.Source()
		out.Approvals = append(out.Approvals, row.Value.ApprovedServer)
	}

	slices.SortStableFunc(out.Approvals, func(a, b wire.ApprovedServer) int { return strings.Compare(a.Server, b.Server) })

	return out, nil
}

// For returns the approvals that apply to the actor, for one server or, if name is "", for all. It is a notary.Approver.
func (s *Service) For(ctx context.Context, actor core.Actor, authorityKey string, name core.Name) (proof.Approvals, error) {
	teams, err := s.teamsOf(ctx, actor.AccountID)
	if err != nil {
		return nil, err
	}

	return s.approvalsFor(ctx, authorityKey, teams, name)
}

func (s *Service) approvalsFor(ctx context.Context, authorityKey string, teams []string, name core.Name) (proof.Approvals, error) {
	s.catchUp(ctx)

	q := core.Query{Owner: authorityKey}

	if name.Unlisted() {
		q.Where = core.Columns{"server": serverKey("", name.String())}
	} else if name != "" {
		srv, err := s.Registry.Server(ctx, string(name))
		if err != nil {
			return nil, err
		}

		q.Where = core.Columns{"server": srv.ID}
	}

	out := proof.Approvals{}

	for row, err := range entryTable(s).All(ctx, q) {
		if err != nil {
			return nil, err
		}

		if !row.Value.isFor(teams) {
			continue
		}

		for _, one := range row.Value.Names {
			key := proof.ApprovalKey(one)
			out[key] = append(out[key], row.Value.approval())
		}
	}

	return out, nil
}

// teamsOf returns the IDs of an account's teams, or nil if accountID is "".
func (s *Service) teamsOf(ctx context.Context, accountID string) (ids []string, err error) {
	if accountID == "" {
		return nil, nil
	}

	all, err := s.Store.MembershipsOf(ctx, accountID)
	if err != nil {
		return nil, err
	}

	for _, m := range all {
		if m.Team() != "" {
			ids = append(ids, m.GroupID)
		}
	}

	return ids, nil
}

// teamIDs resolves team names to IDs. The operator's list names teams as ORGANIZATION/TEAM.
func (s *Service) teamIDs(ctx context.Context, actor core.Actor, a notary.Authority, teams []string) (ids []string, _ error) {
	const maxTeams = 50

	if len(teams) > maxTeams {
		return nil, core.Errorf(core.Invalid, "there are %d teams; the limit is %d", len(teams), maxTeams)
	}

	for _, text := range teams {
		owner, team, qualified := strings.Cut(text, "/")
		if a.Namespace != "" {
			owner = a.Namespace
			team = text
		} else if !qualified {
			return nil, core.Errorf(core.Invalid, "the team %.60q has no organization", text).WithHint("write it like acme/backend")
		}

		org, err := s.Ownership.Organization(ctx, actor, core.MayRead, owner)
		if err != nil {
			return nil, err
		}

		if !slices.ContainsFunc(org.Teams, func(t ownership.Team) bool { return t.Name == team }) {
			return nil, core.Errorf(core.NotFound, "%s has no team %.60q", org.Name, team).WithHint("its teams are at %s/orgs/%s/teams", s.BaseURL, org.Name)
		}

		ids = append(ids, core.TeamID(org.ID, team))
	}

	return ids, nil
}

// Path returns the page of the rules of a namespace.
func Path(namespace string) string { return notary.Authority{Namespace: namespace}.RulesPath() }

func checkReason(text string, required bool) (string, error) {
	if utf8.RuneCountInString(text) > maxReason {
		return "", core.Errorf(core.Invalid, "the reason has more than %d characters", maxReason).WithHint("shorten it")
	}

	text = strings.TrimSpace(core.Plain(text))
	if text == "" && required {
		return "", core.Errorf(core.Invalid, "the reason is missing").WithHint("add one sentence")
	}

	return text, nil
}

// write stores changes with their event.
func (s *Service) write(ctx context.Context, actor core.Actor, action string, a notary.Authority, c Change, changes ...core.RecordChange) error {
	c.List = a.Source()

	ev := actor.Event(action, a.Subject(), label(c.Server, c.Version))
	ev.After = core.JSON(c)
	ev.Reason = c.Reason

	defer s.Registry.Changed()

	err := s.Store.WriteRecords(ctx, ev, changes...)
	if core.LostRace(err) {
		return core.Errorf(core.Conflict, "the list or the request changed at the same time").WithHint("try again")
	}

	return err
}

func label(server, version string) string { return strings.TrimSpace(server + " " + version) }

// notifyAccounts sends a notice by email and to the inbox. The change is already stored, so a failure is only logged.
func (s *Service) notifyAccounts(ctx context.Context, accountIDs []string, subject, text, path string) {
	n := core.Notice{Subject: subject, Text: strings.TrimSpace(text + "\n\n" + s.BaseURL + path)}

	for _, id := range accountIDs {
		s.Notifier.Notify(ctx, id, n)
	}

	if err := s.Inbox(ctx, accountIDs, "", n); err != nil {
		s.Notary.Log.WarnContext(ctx, "a notice about an approval did not reach the inbox", "error", err)
	}
}
