package notary

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

const (
	operatorKey    = "operator"
	operatorSource = "the hub's operator"
)

// Operator returns the authority of the whole hub.
func Operator() Authority { return Authority{Key: operatorKey} }

// Authority is an organization or the operator, who each have one set of rules.
type Authority struct {
	Key       string `json:"key"`                 // Key is the ID of the account, or "operator".
	Namespace string `json:"namespace,omitempty"` // Namespace is "" for the operator.
}

// Source names it in messages.
func (a Authority) Source() string {
	if a.Namespace == "" {
		return operatorSource
	}

	return registry.ShownTarget(a.Namespace)
}

// Subject returns the subject of its events.
func (a Authority) Subject() string {
	if a.Namespace == "" {
		return ""
	}

	return a.Key
}

// WithOperator returns the authorities over the members and machines of an authority: itself first, and the operator.
func (a Authority) WithOperator() []Authority { return slices.Compact([]Authority{a, Operator()}) }

// Approver returns the approvals in the list of an authority that count for an actor: those of one server, or all for "".
type Approver func(ctx context.Context, actor core.Actor, authorityKey string, name core.Name) (proof.Approvals, error)

// Authority returns the owner of a namespace, or the operator for "", if the actor has a permission for it.
func (s *Service) Authority(ctx context.Context, actor core.Actor, p core.Permission, namespace string) (Authority, error) {
	if namespace == "" {
		return Operator(), s.checkOperator(ctx, actor, p)
	}

	n, err := s.Registry.ManagedNamespace(ctx, actor, p, namespace)
	if err != nil {
		return Authority{}, err
	}

	return Authority{Key: n.AccountID, Namespace: n.Scope}, nil
}

// checkOperator lets administrators do everything, and the approvers that the hub's rules name approve.
func (s *Service) checkOperator(ctx context.Context, actor core.Actor, p core.Permission) error {
	if actor.Admin() {
		return nil
	}

	if p == core.MayApprove && actor.HasAccount() {
		organization, err := s.HubApprovers(ctx)
		if err != nil {
			return err
		}

		if organization != "" && actor.May(p, organization) {
			return nil
		}
	}

	return core.Errorf(core.Forbidden, "only administrators can manage the rules of the hub").WithHint("ask an administrator of this hub")
}

// HubApprovers returns the organization whose approvers also decide for the whole hub, or "".
func (s *Service) HubApprovers(ctx context.Context) (string, error) {
	rules, err := s.RulesOf(ctx, Operator())
	if err != nil {
		return "", err
	}

	if rules.ApproversOf == "" {
		return "", nil
	}

	return s.Registry.CurrentName(ctx, rules.ApproversOf)
}

// Reader is like Authority for those who may read the rules: approvers, and those who read the audit log.
func (s *Service) Reader(ctx context.Context, actor core.Actor, namespace string) (Authority, error) {
	if namespace == "" {
		return Operator(), s.checkOperatorsReader(ctx, actor)
	}

	if readsAsApprover(actor, namespace) {
		return s.Authority(ctx, actor, core.MayRead, namespace)
	}

	return s.Authority(ctx, actor, core.MayAudit, namespace)
}

func (s *Service) checkOperatorsReader(ctx context.Context, actor core.Actor) error {
	organization, err := s.HubApprovers(ctx)
	if err != nil {
		return err
	}

	if organization != "" && readsAsApprover(actor, organization) {
		return nil
	}

	return s.checkOperator(ctx, actor, core.MayApprove)
}

// readsAsApprover also accepts a key that cannot approve, if an auditor could read with it.
func readsAsApprover(actor core.Actor, namespace string) bool {
	if actor.May(core.MayApprove, namespace) {
		return true
	}

	return actor.RolesAllow(core.MayApprove, namespace) && actor.CredentialAllows(core.MayAudit, namespace)
}

// AuthoritiesOf returns the operator, and the owners of namespaces.
func (s *Service) AuthoritiesOf(ctx context.Context, namespaces []string) ([]Authority, error) {
	all := []Authority{Operator()}

	for _, scope := range namespaces {
		n, err := s.Store.Namespace(ctx, strings.ToLower(scope))
		if core.KindOf(err) == core.NotFound {
			continue
		}

		if err != nil {
			return nil, err
		}

		if !slices.ContainsFunc(all, func(a Authority) bool { return a.Key == n.AccountID }) {
			all = append(all, Authority{Key: n.AccountID, Namespace: n.Scope})
		}
	}

	return all, nil
}

// namespacesOf returns the namespaces in which an actor has a role, also one that its credential cannot use.
func (s *Service) namespacesOf(ctx context.Context, actor core.Actor) (namespaces []string, _ error) {
	person, err := s.Registry.WithAllRoles(ctx, actor)
	if err != nil {
		return nil, err
	}

	for _, g := range person.Grants() {
		if !strings.Contains(g.Target, "/") {
			namespaces = append(namespaces, g.Target)
		}
	}

	return namespaces, nil
}

// AuthoritiesOver returns those whose rules apply to an actor.
func (s *Service) AuthoritiesOver(ctx context.Context, actor core.Actor) ([]Authority, error) {
	namespaces, err := s.namespacesOf(ctx, actor)
	if err != nil {
		return nil, err
	}

	return s.AuthoritiesOf(ctx, namespaces)
}
