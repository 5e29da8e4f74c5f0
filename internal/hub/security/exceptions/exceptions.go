// Package exceptions keeps the findings and advisories that publishers, organizations, and the operator have accepted on a hub, and
// the exceptions from their rules.
package exceptions

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Actions in the event log. As changes of a policy, they are also in the restricted transparency log.
const (
	Actions       = "policy.acceptance_"
	actionAdded   = Actions + "added"
	actionRemoved = Actions + "removed"
)

const operatorKey = "operator"

// Store is what the service reads and writes besides the registry.
type Store interface {
	core.Records
	core.Servers
	core.Namespaces
}

// Service has the exceptions of a hub. A target is the name of a server, a namespace for all servers of its owner, or "" for the
// whole hub.
type Service struct {
	Store    Store
	Registry *registry.Service
	Notary   *notary.Service // Without it, there are no exceptions from rules.
	Now      func() time.Time
}

// Stored is an exception as the hub keeps it.
type Stored struct {
	wire.StoredException
	ServerID string `json:"serverId,omitempty"` // ServerID limits it to one server, whatever that is called later.
}

// listTable has a row for the operator, and one for each server and each owner of namespaces, by ID. A transfer of a server
// deletes its row.
func listTable(s *Service) core.Table[[]Stored] {
	return core.Table[[]Stored]{Store: s.Store, Kind: "list of exceptions"}
}

// editableList returns the list of a target if the actor may change it, and the source of its exceptions.
func (s *Service) editableList(ctx context.Context, actor core.Actor, target string) (*core.Row[[]Stored], findings.Source, error) {
	var owner string

	source := findings.ByOperator

	switch {
	case strings.Contains(target, "/"):
		srv, err := s.Registry.Server(ctx, target)
		if err == nil {
			err = s.Registry.Authorize(ctx, actor, core.MayMaintain, string(srv.Name))
		}

		if err != nil {
			return nil, "", err
		}

		owner = srv.ID
		source = findings.ByPublisher
	case target != "":
		n, err := s.Registry.ManagedNamespace(ctx, actor, core.MayManage, target)
		if err != nil {
			return nil, "", err
		}

		owner = n.AccountID
		source = findings.ByOrganization
	case !actor.Admin():
		return nil, "", core.Errorf(core.Forbidden, "only administrators can manage the exceptions of the hub").
			WithHint("for your own server or organization, name it as the target")
	default:
		row, err := listTable(s).GetOrNew(ctx, operatorKey)
		return row, source, err
	}

	row, err := listTable(s).GetOrNew(ctx, owner)
	if err == nil {
		row.Owner = owner
	}

	return row, source, err
}

// List returns the exceptions of a target to those who may change them.
func (s *Service) List(ctx context.Context, actor core.Actor, target string) ([]wire.StoredException, error) {
	row, source, err := s.editableList(ctx, actor, target)
	if err != nil {
		return nil, err
	}

	all := []wire.StoredException{}
	for _, e := range row.Value {
		all = append(all, e.StoredException)
	}

	fromRules, err := s.fromRules(ctx, actor, target, source)

	return append(all, fromRules...), err
}

// Add adds an exception to a target. It replaces one for the same finding, which is how an exception is renewed.
func (s *Service) Add(ctx context.Context, actor core.Actor, target string, e findings.Exception) (*wire.StoredException, error) {
	row, source, err := s.editableList(ctx, actor, target)
	if err != nil {
		return nil, err
	}

	e.Source = source
	if source == findings.ByPublisher {
		e.Server = target
	}

	if err := e.Check(s.Now()); err != nil {
		return nil, err
	}

	if e.Expired(s.Now()) {
		return nil, core.Errorf(core.Invalid, "the expiry %s is in the past", e.Until)
	}

	if rule := proof.RuleNamed(e.ID); rule != "" {
		return s.addToRules(ctx, actor, target, rule, e)
	}

	if err := checkID(e.ID); err != nil {
		return nil, err
	}

	if e.Server == "" {
		return s.add(ctx, actor, row, "", e)
	}

	srv, err := s.Registry.Server(ctx, e.Server)
	if err != nil {
		return nil, err
	}

	e.Server = srv.Name.String()

	return s.add(ctx, actor, row, srv.ID, e)
}

// Overrule adds an exception of the operator for one server, whose first version may still be held.
func (s *Service) Overrule(ctx context.Context, actor core.Actor, serverID string, name core.Name, e findings.Exception) error {
	row, source, err := s.editableList(ctx, actor, "")
	if err == nil {
		e.Server = name.String()
		e.Source = source
		_, err = s.add(ctx, actor, row, serverID, e)
	}

	return err
}

func (s *Service) add(ctx context.Context, actor core.Actor, row *core.Row[[]Stored], serverID string, e findings.Exception) (*wire.StoredException, error) {
	added := Stored{wire.StoredException{
		Exception: e,
		Key:       core.NewID(),
		By:        actor.Name,
		At:        s.Now().UTC().Truncate(time.Second),
	}, serverID}

	row.Value = slices.DeleteFunc(row.Value, added.replaces)
	if len(row.Value) >= findings.MaxExceptions {
		row.Value = slices.DeleteFunc(row.Value, func(old Stored) bool { return old.Expired(s.Now()) })
	}

	row.Value = append(row.Value, added)
	if len(row.Value) > findings.MaxExceptions {
		return nil, core.Errorf(core.Conflict, "there are already %d exceptions", findings.MaxExceptions).WithHint("remove those that you no longer need")
	}

	return &added.StoredException, s.save(ctx, row, actor.Event(actionAdded, row.Owner, added.label()), added)
}

func (e *Stored) replaces(old Stored) bool {
	return strings.EqualFold(old.ID, e.ID) && old.ServerID == e.ServerID &&
		[...]string{old.Package, old.File, old.Tool, old.Host} == [...]string{e.Package, e.File, e.Tool, e.Host}
}

func (e *Stored) label() string { return strings.TrimSpace(e.Server + " " + e.ID) }

// Remove removes an exception from a target.
func (s *Service) Remove(ctx context.Context, actor core.Actor, target, key string) error {
	row, source, err := s.editableList(ctx, actor, target)
	if err != nil {
		return err
	}

	if strings.HasPrefix(key, ruleKeyPrefix) && s.hasRules(source) {
		return s.removeFromRules(ctx, actor, target, key)
	}

	i := slices.IndexFunc(row.Value, func(e Stored) bool { return e.Key == key })
	if i < 0 {
		return notFound(key)
	}

	removed := row.Value[i]
	row.Value = slices.Delete(row.Value, i, i+1)

	return s.save(ctx, row, actor.Event(actionRemoved, row.Owner, removed.label()), removed)
}

func (s *Service) save(ctx context.Context, row *core.Row[[]Stored], ev core.Event, e Stored) error {
	ev.After = core.JSON(e)
	ev.Reason = fmt.Sprintf("until %s: %s", e.Until, e.Reason)

	defer s.Registry.Changed()

	err := listTable(s).Save(ctx, row, ev)
	if core.LostRace(err) {
		return core.Errorf(core.Conflict, "someone else changed the exceptions at the same time").WithHint("try again")
	}

	return err
}

// OfOperator returns the operator's exceptions. The caller checks who may see those that are limited to a server.
func (s *Service) OfOperator(ctx context.Context) ([]Stored, error) {
	row, err := listTable(s).GetOrNew(ctx, operatorKey)
	if err != nil {
		return nil, err
	}

	return row.Value, nil
}

// For returns the exceptions that apply to a server, including those that have expired. Those of its organization count as the
// publisher's unless the server is private, because other people use it too.
func (s *Service) For(ctx context.Context, srv *core.Server) (all []findings.Exception, err error) {
	keys := []string{operatorKey}

	// Exceptions of the namespace's owner do not apply to a mirrored server, because that owner did not publish it.
	if !srv.Mirrored() {
		n, err := s.Store.Namespace(ctx, strings.ToLower(srv.Name.Scope()))
		if err != nil && core.KindOf(err) != core.NotFound {
			return nil, err
		}

		if err == nil {
			keys = append(keys, n.AccountID)
		}
	}

	for _, key := range append(keys, srv.ID) {
		row, err := listTable(s).GetOrNew(ctx, key)
		if err != nil {
			return nil, err
		}

		for _, stored := range row.Value {
			e := stored.Exception
			e.Server = ""
			if e.Source == findings.ByOrganization && srv.Restriction != core.Private {
				e.Source = findings.ByPublisher
			}

			if stored.ServerID == "" || stored.ServerID == srv.ID {
				all = append(all, e)
			}
		}
	}

	return all, nil
}
