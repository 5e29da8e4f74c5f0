package exceptions

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// An exception from a rule such as requireApproval is kept in the rules, so that machines get it with their signature. Here it looks
// like every other exception.

const ruleKeyPrefix = "rule-"

func ruleKey(e proof.Exception) string {
	const length = 20

	sum := digest.SHA256(core.JSON(e))

	return ruleKeyPrefix + sum[len(sum)-length:]
}

func shownException(e proof.Exception, source findings.Source) wire.StoredException {
	server := e.Server
	if e.Version != "" {
		server += "@" + e.Version
	}

	return wire.StoredException{
		Exception: findings.Exception{ID: e.Rule, Server: server, Reason: e.Reason, Until: e.Until, Source: source},
		Key:       ruleKey(e),
	}
}

func (s *Service) hasRules(source findings.Source) bool {
	return s.Notary != nil && source != findings.ByPublisher
}

func (s *Service) fromRules(ctx context.Context, actor core.Actor, target string, source findings.Source) (all []wire.StoredException, _ error) {
	if !s.hasRules(source) {
		return nil, nil
	}

	d, err := s.Notary.Edit(ctx, actor, target)
	if err != nil {
		return nil, err
	}

	for _, e := range d.Current.AllExceptions() {
		all = append(all, shownException(e, source))
	}

	return all, nil
}

func (s *Service) addToRules(ctx context.Context, actor core.Actor, target, rule string, e findings.Exception) (*wire.StoredException, error) {
	switch {
	case !s.hasRules(e.Source):
		return nil, core.Errorf(core.Invalid, "a publisher cannot lift the rule %s", rule).WithHint("ask the organization that set it")
	case e.File+e.Tool+e.Host != "":
		return nil, core.Errorf(core.Invalid, "an exception from the rule %s is for a whole server", rule).WithHint("leave out file, tool, and host")
	case (e.Server == "") == (e.Package == ""):
		return nil, core.Errorf(core.Invalid, "an exception from the rule %s needs one server", rule).
			WithHint("set server to a value such as @acme/db, @acme/db@1.2.0, @acme/*, or npm:NAME")
	}

	added := proof.Exception{Rule: rule, Reason: e.Reason, Until: e.Until}
	added.Server, added.Version = proof.SplitVersion(cmp.Or(e.Server, e.Package))

	err := s.Notary.ChangeRules(ctx, actor, target, "", func(r *proof.Rules) error { return r.Except(added) })
	if err != nil {
		return nil, err
	}

	shown := shownException(added, e.Source)
	shown.By = actor.Name
	shown.At = s.Now().UTC()

	return &shown, nil
}

func (s *Service) removeFromRules(ctx context.Context, actor core.Actor, target, key string) error {
	return s.Notary.ChangeRules(ctx, actor, target, "", func(r *proof.Rules) error {
		if !slices.ContainsFunc(r.AllExceptions(), func(e proof.Exception) bool { return ruleKey(e) == key }) {
			return notFound(key)
		}

		r.DeleteExceptions(func(_ *proof.ManagedPolicy, e proof.Exception) bool { return ruleKey(e) == key })

		return nil
	})
}

func notFound(key string) error {
	return core.Errorf(core.NotFound, "there is no exception %.50q", key)
}

// checkID refuses a word that can be neither an advisory, nor a rule of a scan, nor the ID of a finding.
func checkID(id string) error {
	isHex := strings.Trim(strings.ToLower(id), "abcdef") == ""
	if isHex || strings.ContainsAny(id, "/0123456789") || strings.HasPrefix(strings.ToUpper(id), "GHSA-") {
		return nil
	}

	return core.Errorf(core.Invalid, "the exception would do nothing: %.100q is no rule and no advisory", id).
		WithHint("name a rule such as requireApproval or flow/ssrf, or an advisory such as CVE-2026-1234")
}
