package federation

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Kind says which claims the tokens of an issuer have.
type Kind string

// Kinds of issuers.
const (
	GitHub  Kind = "github"
	GitLab  Kind = "gitlab"
	Generic Kind = "oidc"
)

// Issuer is an OpenID Connect provider that signs the identity tokens of CI jobs.
type Issuer struct {
	Kind Kind   `json:"kind"`
	URL  string `json:"url"` // URL must equal the claim iss.
}

// ActionIssuersChanged is the event of an issuer that was added to a namespace, or removed.
const ActionIssuersChanged = "namespace.issuers_changed"

const maxIssuers = 10 // maxIssuers is the limit for one namespace.

// Validate fails with Invalid unless the issuer has a known kind and a plain https URL.
func (i Issuer) Validate() error {
	if i.Kind != GitHub && i.Kind != GitLab && i.Kind != Generic {
		return core.Errorf(core.Invalid, "unknown kind of issuer %.40q: use github, gitlab or oidc", i.Kind)
	}

	u, err := url.Parse(i.URL)
	if err != nil || len(i.URL) > 300 || u.Host == "" || u.User != nil || strings.ContainsAny(i.URL, "?# ") ||
		(u.Scheme != "https" && (u.Scheme != "http" || !core.Loopback(u.Host))) {
		return core.Errorf(core.Invalid, "the issuer %.100q is not an https URL without a query", i.URL).WithHint("use the claim iss of its tokens")
	}

	return nil
}

// issuerListTable has the issuers of each namespace. A row only applies while the account that stored it still owns the namespace.
func issuerListTable(s *Service) core.Table[[]Issuer] {
	return core.Table[[]Issuer]{Store: s.Store, Kind: "list of issuers"}
}

// issuerList is the row of a namespace together with its name, because the key of the row is not always the name.
type issuerList struct {
	*core.Row[[]Issuer]
	namespace string
}

func (s *Service) issuersOf(ctx context.Context, namespace string) (*issuerList, error) {
	owner, err := s.ownerOf(ctx, namespace)
	if err != nil {
		return nil, err
	}

	key, err := s.Registry.Approvals.RuleKey(ctx, namespace)
	if err != nil {
		return nil, err
	}

	row, err := issuerListTable(s).Get(ctx, key)
	if core.KindOf(err) == core.NotFound {
		row = &core.Row[[]Issuer]{Key: key, Owner: owner}
		err = nil
	}

	if err == nil && row.Owner != owner {
		row.Owner = owner
		row.Value = nil
	}

	return &issuerList{row, namespace}, err
}

// issuer returns the issuer with a URL if a namespace can use it, or else nil.
func (s *Service) issuer(ctx context.Context, namespace, url string) (*Issuer, error) {
	own, err := s.issuersOf(ctx, strings.ToLower(namespace))
	if err != nil {
		return nil, err
	}

	for _, i := range slices.Concat(s.Issuers, own.Value) {
		if i.URL == url {
			return &i, nil
		}
	}

	return nil, nil
}

// Settings are the rules for publishing to a namespace.
type Settings struct {
	Namespace       string
	StagingRequired bool
	Issuers         []Issuer // Issuers are trusted in addition to those of the hub.
}

// SettingsOf returns the rules of a namespace that the actor may manage.
func (s *Service) SettingsOf(ctx context.Context, actor core.Actor, namespace string) (*Settings, error) {
	row, err := s.managedIssuers(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	required, err := s.Registry.Approvals.StagingRequired(ctx, row.namespace)

	return &Settings{Namespace: row.namespace, StagingRequired: required, Issuers: row.Value}, err
}

// AllSettings returns the rules of all namespaces that the actor manages through a role.
func (s *Service) AllSettings(ctx context.Context, actor core.Actor) ([]*Settings, error) {
	var out []*Settings

	for _, namespace := range namespacesWith(actor, core.MayManage) {
		settings, err := s.SettingsOf(ctx, actor, namespace)
		if core.KindOf(err) == core.Forbidden { // The actor manages only some servers in the namespace.
			continue
		}

		if err != nil {
			return nil, err
		}

		out = append(out, settings)
	}

	return out, nil
}

func (s *Service) managedIssuers(ctx context.Context, actor core.Actor, namespace string) (*issuerList, error) {
	namespace, err := s.Registry.CurrentScope(ctx, namespace)
	if err != nil {
		return nil, err
	}

	if err := s.Registry.Authorize(ctx, actor, core.MayManage, namespace); err != nil {
		return nil, err
	}

	return s.issuersOf(ctx, namespace)
}

// AddIssuer lets the trusted publishers of a namespace use an issuer. It fails with Invalid if the issuer does not answer.
func (s *Service) AddIssuer(ctx context.Context, actor core.Actor, namespace string, i Issuer) error {
	row, err := s.managedIssuers(ctx, actor, namespace)
	if err != nil {
		return err
	}

	if err := i.Validate(); err != nil {
		return err
	}

	if slices.ContainsFunc(slices.Concat(s.Issuers, row.Value), func(have Issuer) bool { return have.URL == i.URL }) {
		return core.Errorf(core.Exists, "%s can already use the issuer %s", Shown(row.namespace), i.URL)
	}

	if len(row.Value) >= maxIssuers {
		return core.Errorf(core.Conflict, "%s has %d issuers, which is the maximum", Shown(row.namespace), maxIssuers).WithHint("remove one first")
	}

	if s.CheckAddress != nil {
		if err := s.CheckAddress(ctx, i.URL); err != nil {
			return err
		}
	}

	if _, err := s.verifier(ctx, i); err != nil {
		return core.Errorf(core.Invalid, "cannot read the OpenID configuration of %s", i.URL).
			WithHint("check the URL; only the operator of the hub can add issuers in private networks").WithCause(err)
	}

	return s.saveIssuers(ctx, actor, row, append(slices.Clone(row.Value), i))
}

// RemoveIssuer removes an issuer from a namespace. Its trusted publishers stop working.
func (s *Service) RemoveIssuer(ctx context.Context, actor core.Actor, namespace, url string) error {
	row, err := s.managedIssuers(ctx, actor, namespace)
	if err != nil {
		return err
	}

	rest := slices.DeleteFunc(slices.Clone(row.Value), func(i Issuer) bool { return i.URL == url })
	if len(rest) == len(row.Value) {
		return core.Errorf(core.NotFound, "%s has no issuer %.100q", Shown(row.namespace), url)
	}

	return s.saveIssuers(ctx, actor, row, rest)
}

func (s *Service) saveIssuers(ctx context.Context, actor core.Actor, row *issuerList, list []Issuer) error {
	ev := actor.Event(ActionIssuersChanged, row.namespace, Shown(row.namespace))
	ev.Before = core.JSON(row.Value)
	ev.After = core.JSON(list)
	row.Value = list

	return issuerListTable(s).Save(ctx, row.Row, ev)
}
