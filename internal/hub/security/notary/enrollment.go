package notary

import (
	"context"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// withPassword matches a URL with a password, and a connection string or query with a secret field.
var withPassword = lazyregexp.New(`(?i)://[^/@\s]*:[^/@\s]+@|(password|pwd|secret|token|api[_-]?key)"?\s*[=:]\s*\S|^bearer\s`)

// isSecret reports whether a value must not be distributed. A number or a switch is no secret, even under a name like MAX_TOKENS.
func isSecret(name, value string) bool {
	number := len(value) <= 7 && strings.Trim(value, "0123456789") == "" && !strings.Contains(strings.ToUpper(name), "PASS")
	harmless := number || value == "true" || value == "false"

	secretName := manifest.LooksSecret(name) && !harmless
	secretValue := bundle.FindSecret(value) != "" || withPassword.MatchString(value)

	return secretName || secretValue || values.IsReference(value)
}

// codeTable maps the digest of a code to the key of its authority.
func codeTable(s *Service) core.Table[string] {
	return core.Table[string]{Store: s.Store, Kind: "enrollment code"}
}

// newCode gives rules a new code, and returns the changes that make it the only valid one.
func (s *Service) newCode(ctx context.Context, row *core.Row[storedRules]) ([]core.RecordChange, error) {
	root, _, err := s.Roots(ctx)
	if err != nil {
		return nil, err
	}

	return s.setCode(ctx, row, proof.NewCode(root.Origin))
}

func (s *Service) setCode(ctx context.Context, row *core.Row[storedRules], code proof.Code) (changes []core.RecordChange, _ error) {
	if row.Value.Code != "" {
		old, err := codeTable(s).Get(ctx, row.Value.Code.Digest())
		if err != nil {
			return nil, err
		}

		changes = append(changes, codeTable(s).Deleting(old))
	}

	row.Value.Code = code

	return append(changes, codeTable(s).Saving(&core.Row[string]{
		Key:   row.Value.Code.Digest(),
		Owner: row.Owner,
		Value: row.Key,
	})), nil
}

// ReplaceCode ends the enrollment code of a namespace, and makes a new one. All machines must enroll again.
func (s *Service) ReplaceCode(ctx context.Context, actor core.Actor, namespace string) (*wire.Rules, error) {
	return s.replaceCode(ctx, actor, namespace, false)
}

// RotateCode is like ReplaceCode, but machines that have their own code stay enrolled.
func (s *Service) RotateCode(ctx context.Context, actor core.Actor, namespace string) (*wire.Rules, error) {
	return s.replaceCode(ctx, actor, namespace, true)
}

func (s *Service) replaceCode(ctx context.Context, actor core.Actor, namespace string, keepMachines bool) (*wire.Rules, error) {
	d, err := s.Edit(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	if d.row.Value.Code == "" {
		return nil, core.Errorf(core.Conflict, "%s has no rules for machines yet", d.Authority.Source()).WithHint("save some first")
	}

	changes, err := s.newCode(ctx, d.row)
	if err != nil {
		return nil, err
	}

	ev := actor.Event(ActionCodeReplaced, d.Authority.Subject(), d.Authority.Source())
	ev.After = core.JSON(map[string]bool{"keepsMachines": keepMachines})

	if !keepMachines {
		d.row.Value.Generation++
	}

	return d.Shown(), s.Store.WriteRecords(ctx, ev, append(changes, rulesTable(s).Saving(d.row))...)
}

// IssueConfiguration signs the current rules for a machine, with their exceptions and approvals. Each answer includes the time, so that
// replaying an old one cannot extend the grace period. The actor is the machine's user, who may be anonymous; the answer has the
// approvals that apply to that user.
func (s *Service) IssueConfiguration(ctx context.Context, actor core.Actor, code proof.Code) ([]byte, error) {
	d, err := s.enrolledWith(ctx, code)
	if err != nil {
		return nil, err
	}

	return s.issue(ctx, actor, d, code, "")
}

// issue signs rules. machine is the digest of a machine's own code, or "".
func (s *Service) issue(ctx context.Context, actor core.Actor, d *Draft, code proof.Code, machine string) ([]byte, error) {
	restores, err := s.restores(ctx)
	if err != nil {
		return nil, err
	}

	c := d.Current.ForMachines()
	issued := proof.Issued{
		Enrollment: code.Digest(),
		Machine:    machine,
		Source:     d.Authority.Source(),
		Revision:   restores.Value.RevisionBase + d.Revision(),
		IssuedAt:   s.Now().UTC().Truncate(time.Second),
		Rules:      core.JSON(c),
		Collector:  d.Current.Collector,

		RevisionBase: restores.Value.RevisionBase,
	}

	if c.RequiresApproval() && s.Approver != nil {
		issued.Person = actor.Name

		approved, err := s.Approver(ctx, actor, d.Authority.Key, "")
		if err != nil {
			return nil, err
		}

		issued.Approved = approved
	}

	return s.Sign(ctx, proof.ConfigurationType, core.JSON(issued))
}

// Enrolled returns the rules that an enrollment code or a machine's own code belongs to, and the ID of their account, which is "" for the operator.
func (s *Service) Enrolled(ctx context.Context, code proof.Code) (c *proof.Configuration, accountID string, err error) {
	d, err := s.enrolledWith(ctx, code)
	if core.KindOf(err) == core.NotFound {
		d, _, err = s.machineWith(ctx, code)
	}

	if err != nil {
		return nil, "", err
	}

	return d.Current.ForMachines(), d.Authority.Subject(), nil
}

func (s *Service) enrolledWith(ctx context.Context, code proof.Code) (*Draft, error) {
	key, err := codeTable(s).Get(ctx, code.Digest())
	if core.KindOf(err) == core.NotFound {
		return nil, unknownCodeError()
	}

	if err != nil {
		return nil, err
	}

	return s.loadWith(ctx, key.Value)
}

func (s *Service) loadWith(ctx context.Context, key string) (*Draft, error) {
	a, err := s.AuthorityWith(ctx, key)
	if err != nil {
		return nil, err
	}

	return s.load(ctx, a)
}

func unknownCodeError() error {
	return core.Errorf(core.NotFound, "the hub does not know this enrollment code").WithHint("it may have been replaced; ask for the current one")
}

// CodeSince returns when the enrollment code of an authority was made, or the zero time if it has none.
func (s *Service) CodeSince(ctx context.Context, a Authority) (time.Time, error) {
	rules, err := rulesTable(s).GetOrNew(ctx, a.Key)
	if err != nil {
		return time.Time{}, err
	}

	code, err := codeTable(s).GetOrNew(ctx, rules.Value.Code.Digest())
	if err != nil {
		return time.Time{}, err
	}

	return code.CreatedAt, nil
}
