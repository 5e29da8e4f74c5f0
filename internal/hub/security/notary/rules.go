package notary

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Actions in the event log. A change of the rules is ActionConfigured, and ActionPolicyChanged as far as it is about the entries that
// bind only members.
const (
	ActionConfigured    = "configuration.changed"
	ActionPolicyChanged = "policy.changed"
	ActionExcepted      = "policy.exception_added"
	ActionCodeReplaced  = "configuration.code_replaced"
)

const maxComment = 500

// storedRules are the current rules of an authority. Earlier releases only know Rules, as a managed configuration, and a policy in
// policyTable. Both are kept up to date, so that a hub still enforces the rules after a rollback.
type storedRules struct {
	wire.Rules

	Document json.RawMessage `json:"document,omitempty"` // Document has all rules. It is nil if an earlier release wrote last.
	Policy   json.RawMessage `json:"policy,omitempty"`   // Policy is what was written to policyTable together with Document.

	// Generation grows when all machines must enroll again.
	Generation int `json:"generation,omitempty"`
}

// rulesTable has the key of an Authority.
func rulesTable(s *Service) core.Table[storedRules] {
	return core.Table[storedRules]{Store: s.Store, Kind: "configuration"}
}

// policyTable has the rules for members in the form of earlier releases.
func policyTable(s *Service) core.Table[json.RawMessage] {
	return core.Table[json.RawMessage]{Store: s.Store, Kind: "policy"}
}

// Draft holds the rules of an authority from reading them to saving their next revision.
type Draft struct {
	Authority Authority
	Current   *proof.Rules

	row    *core.Row[storedRules]
	policy *core.Row[json.RawMessage]
}

// Revision returns the number of the current revision, or 0.
func (d *Draft) Revision() int64 { return d.row.Value.Revision }

// Shown returns the current rules for the API.
func (d *Draft) Shown() *wire.Rules { return d.shownAs(d.Current) }

func (d *Draft) shownAs(document any) *wire.Rules {
	return &wire.Rules{Source: d.Authority.Source(), Revision: d.Revision(), Code: d.row.Value.Code, Rules: core.JSON(document)}
}

func (s *Service) load(ctx context.Context, a Authority) (*Draft, error) {
	row, err := rulesTable(s).GetOrNew(ctx, a.Key)
	if err != nil {
		return nil, err
	}

	policy, err := policyTable(s).GetOrNew(ctx, a.Key)
	if err != nil {
		return nil, err
	}

	d := &Draft{Authority: a, row: row, policy: policy}
	d.Current, err = d.parseStored()

	return d, err
}

// RulesOf returns the rules of an authority. The caller checks who may learn of them.
func (s *Service) RulesOf(ctx context.Context, a Authority) (*proof.Rules, error) {
	d, err := s.load(ctx, a)
	if err != nil {
		return nil, err
	}

	return d.Current, nil
}

// Edit returns the rules of a namespace, or the operator's for "", to those who may change them. All namespaces of an organization
// share them.
func (s *Service) Edit(ctx context.Context, actor core.Actor, namespace string) (*Draft, error) {
	a, err := s.Authority(ctx, actor, core.MayManage, namespace)
	if err != nil {
		return nil, err
	}

	return s.load(ctx, a)
}

// Propose returns the rules that a change would lead to. It fails if Save would.
func (s *Service) Propose(ctx context.Context, d *Draft, change wire.RulesChange) (*proof.Rules, error) {
	if err := d.checkChange(change); err != nil {
		return nil, err
	}

	if change.Restore != 0 {
		return s.restored(ctx, d, change.Restore)
	}

	next, err := proof.ParseRules(change.Rules, d.Authority.Source())
	if err != nil {
		return nil, err
	}

	if err := s.checkNew(ctx, d, next); err != nil {
		return nil, err
	}

	if err := next.CheckSwitches(d.Current); err != nil {
		return nil, err
	}

	return next, nil
}

// SetRules saves the next revision. A rollback is a new revision, too, since machines refuse older ones.
func (s *Service) SetRules(ctx context.Context, actor core.Actor, namespace string, change wire.RulesChange) (*wire.Rules, error) {
	d, err := s.Edit(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	next, err := s.Propose(ctx, d, change)
	if err != nil {
		return nil, err
	}

	if err := s.save(ctx, actor, d, next, change); err != nil {
		return nil, err
	}

	return d.Shown(), nil
}

// ChangeRules saves the rules as a function leaves them.
func (s *Service) ChangeRules(ctx context.Context, actor core.Actor, namespace, comment string, edit func(*proof.Rules) error) error {
	d, err := s.Edit(ctx, actor, namespace)
	if err != nil {
		return err
	}

	next, err := d.Current.Clone()
	if err != nil {
		return err
	}

	if err := edit(next); err != nil {
		return err
	}

	change := wire.RulesChange{Rules: core.JSON(next), Comment: comment}

	next, err = s.Propose(ctx, d, change)
	if err != nil {
		return err
	}

	return s.save(ctx, actor, d, next, change)
}

func (d *Draft) checkChange(change wire.RulesChange) error {
	switch {
	case change.After != nil && *change.After != d.Revision():
		return core.Errorf(core.Conflict, "the rules are at revision %d, not %d", d.Revision(), *change.After).
			WithHint("read the current ones, and make your change again")
	case len(change.Comment) > maxComment:
		return core.Errorf(core.Invalid, "the comment has more than %d bytes", maxComment)
	case (change.Restore != 0) == (len(change.Rules) > 0):
		return core.Errorf(core.Invalid, "a change needs either rules or a revision to restore").WithHint("{} removes all rules")
	}

	return nil
}

// checkNew checks what only the hub can know about new rules.
func (s *Service) checkNew(ctx context.Context, d *Draft, next *proof.Rules) error {
	for _, p := range next.All() {
		for _, name := range slices.Sorted(maps.Keys(p.Values)) {
			if isSecret(name, p.Values[name]) {
				return core.Errorf(core.Invalid, "the value of %.80q looks like a secret, and every enrolled machine can read the rules", name).
					WithHint("remove it, and let users store it with mcpm config")
			}
		}
	}

	if next.ApproversOf != d.Current.ApproversOf {
		if err := s.checkApprovers(ctx, d.Authority, next.ApproversOf); err != nil {
			return err
		}
	}

	if err := checkSizes(next); err != nil {
		return err
	}

	return next.CheckChange(d.Current, s.Now())
}

func (s *Service) checkApprovers(ctx context.Context, a Authority, organization string) error {
	if organization == "" {
		return nil
	}

	if a.Namespace != "" {
		return core.Errorf(core.Invalid, "approversOf is only for the rules of the hub").WithHint("give members the role approver")
	}

	unknown := core.Errorf(core.Invalid, "approversOf would do nothing: there is no organization %.60q", organization).WithHint("write its name without @")

	account, err := s.Store.Account(ctx, organization)
	if core.KindOf(err) == core.NotFound {
		return unknown
	}

	if err != nil {
		return err
	}

	if account.Name != organization || account.Role != core.RoleOrganization {
		return unknown
	}

	return nil
}

// checkSizes parses what clients would get, because JSON escapes can make it longer than they accept.
func checkSizes(r *proof.Rules) error {
	if _, err := r.Clone(); err != nil {
		return err
	}

	if _, err := proof.ParseConfiguration(core.JSON(r.ForMachines()), r.Source); err != nil {
		return err
	}

	_, err := proof.ParsePolicies(core.JSON(r.AsPolicy()), r.Source)

	return err
}

// save stores the next revision, unless it has the current rules, and updates the draft.
func (s *Service) save(ctx context.Context, actor core.Actor, d *Draft, next *proof.Rules, change wire.RulesChange) error {
	if d.Revision() > 0 && slices.Equal(core.JSON(next), core.JSON(d.Current)) {
		return nil
	}

	events := s.eventsOf(actor, d, next, core.Plain(change.Comment))

	d.replace(next)
	d.row.Value.Revision++

	changes, err := s.addRevision(ctx, d, events[0], change.Restore)
	if err != nil {
		return err
	}

	if d.row.Value.Code == "" {
		code, err := s.newCode(ctx, d.row)
		if err != nil {
			return err
		}

		changes = append(changes, code...)
	}

	return s.writeRules(ctx, d, events, changes...)
}

func (d *Draft) replace(next *proof.Rules) {
	d.Current = next
	d.row.Owner = d.Authority.Subject()
	d.row.Value.Source = d.Authority.Source()
	d.row.Value.Document = core.JSON(next)
	d.row.Value.Rules.Rules = core.JSON(next.ForMachines())
	d.row.Value.Policy = core.JSON(next.ForEarlierHubs())

	d.policy.Owner = d.row.Owner
	d.policy.Value = d.row.Value.Policy
}

// writeRules stores a draft with its events and other changes.
func (s *Service) writeRules(ctx context.Context, d *Draft, events []core.Event, changes ...core.RecordChange) error {
	err := s.Store.WriteRecords(ctx, events[0], append(changes, rulesTable(s).Saving(d.row), policyTable(s).Saving(d.policy))...)
	if core.LostRace(err) {
		return core.Errorf(core.Conflict, "someone else changed the rules at the same time").WithHint("read the current ones, and make your change again")
	}

	if err != nil {
		return err
	}

	s.Registry.Changed()

	for _, ev := range events[1:] {
		if err := s.Store.WriteRecords(ctx, ev); err != nil {
			return err
		}
	}

	return nil
}

// eventsOf returns the events of a change, at least one. Each new exception has its own, so that the audit log shows its reason.
func (s *Service) eventsOf(actor core.Actor, d *Draft, next *proof.Rules, comment string) (events []core.Event) {
	now := s.Now().UTC().Truncate(time.Microsecond) // The log keeps no more, and the history compares both times.
	add := func(action string, before, after json.RawMessage, reason string) {
		ev := actor.Event(action, d.Authority.Subject(), d.Authority.Source())
		ev.At = now
		ev.Before = before
		ev.After = after
		ev.Reason = reason
		events = append(events, ev)
	}

	before := core.JSON(d.Current.AsPolicy())
	after := core.JSON(next.AsPolicy())

	if !slices.Equal(before, after) {
		add(ActionPolicyChanged, before, after, comment)
	}

	before = core.JSON(d.Current.WithoutPolicy())
	after = core.JSON(next.WithoutPolicy())

	if !slices.Equal(before, after) || len(events) == 0 {
		add(ActionConfigured, before, after, comment)
	}

	known := map[proof.Exception]bool{}
	for _, e := range d.Current.AllExceptions() {
		known[e] = true
	}

	for _, e := range next.AllExceptions() {
		if !known[e] {
			add(ActionExcepted, nil, core.JSON(e), fmt.Sprintf("%.500s", core.Plain(e.Reason)))
		}
	}

	return events
}
