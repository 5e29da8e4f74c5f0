package verify

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// HubPolicies parses the policies that a hub sent. It fails if this mcpm does not know one of their rules.
func HubPolicies(sent []wire.HubPolicy) ([]*proof.Policy, error) {
	var all []*proof.Policy

	for _, p := range sent {
		if p.Refusal != nil {
			refusal := proof.Violation{Source: progress.Clean(p.Source), Rule: progress.Clean(p.Refusal.Rule), Why: progress.Clean(p.Refusal.Why)}
			all = append(all, &proof.Policy{Source: refusal.Source, Refusal: &refusal})

			continue
		}

		list, err := proof.ParsePolicies(p.Rules, progress.Clean(p.Source))
		if err != nil {
			return nil, store.Refused("%v", err).WithHint("it may need a newer mcpm: mcpm upgrade")
		}

		var approved proof.Approvals
		if json.Unmarshal(p.Approved, &approved) != nil { // If the approvals cannot be parsed, no version is approved.
			approved = nil
		}

		for _, one := range list {
			one.Approved = approved
		}

		all = append(all, list...)
	}

	return all, nil
}

// PackagePolicies returns the policies of the user's hub for a package that no hub describes. Each is requested once.
func (ts *TrustStore) PackagePolicies(ctx context.Context, name core.Name) ([]*proof.Policy, error) {
	if ts.AskAboutPackage == nil {
		return nil, nil
	}

	sent, known := ts.packages.Load(name)
	if !known {
		sent = ts.AskAboutPackage(ctx, name)
		ts.packages.Store(name, sent)
	}

	return HubPolicies(sent.([]wire.HubPolicy))
}

func (ts *TrustStore) needsWitnesses(name core.Name) (bool, error) {
	s, err := ts.Settings()
	if err != nil {
		return false, err
	}

	return slices.ContainsFunc(s.Policies, func(p *proof.Policy) bool { return len(p.Witnesses) > 0 && p.Applies(name.String()) }), nil
}

// violations returns the rules that a version does not pass, including those with an exception.
func (ts *TrustStore) violations(name core.Name, version string, r *Result) ([]proof.Violation, error) {
	s, err := ts.Settings()
	if err != nil {
		return nil, err
	}

	all := ts.check(slices.Concat(s.Policies, r.Policies), name, version, r)

	if !r.Published.IsZero() && s.Excepted(name.String(), r.Published) {
		all = append(all, proof.Violation{
			Source:    s.From("minimumReleaseAge"),
			Rule:      proof.RuleAge,
			Why:       "it was published on " + proof.ShowTime(r.Published),
			Exception: &proof.Exception{Reason: "it is in minimumReleaseAgeExclude"},
		})
	}

	return all, nil
}

func unexcused(v proof.Violation) bool { return v.Exception == nil }

// Passes reports whether Admit would accept a version.
func (ts *TrustStore) Passes(name core.Name, version string, r *Result) bool {
	all, err := ts.violations(name, version, r)
	return err == nil && !slices.ContainsFunc(all, unexcused)
}

// Admit applies the policies of this machine and of the hub to a version. It fails with store.RefusedKind and the rule. It
// logs each exception that the version needs, and fails if it cannot.
func (ts *TrustStore) Admit(name core.Name, version string, r *Result) error {
	all, err := ts.violations(name, version, r)
	if err != nil {
		return err
	}

	if first := slices.IndexFunc(all, unexcused); first >= 0 {
		e := store.Refused("%s %s is refused: %s", name, version, all[first])

		for _, v := range all[first+1:] {
			if unexcused(v) {
				e.Issues = append(e.Issues, core.Issue{Message: "also: " + v.String(), Code: v.Rule})
			}
		}

		other := slices.IndexFunc(all, func(v proof.Violation) bool { return unexcused(v) && v.Rule != proof.RuleApproval })
		if other < 0 {
			return (&proof.UnapprovedError{Name: name.String(), Version: version, Recalled: all[first].Recalled()}).Explain(e)
		}

		return e.WithHint("%s", all[other].Advice())
	}

	for _, v := range all {
		if err := ts.logException(name, version, v); err != nil {
			return err
		}

		ts.Report.Warnf("%s %s passes the rule %s by an exception: %s", name, version, v.Rule, progress.Clean(v.Exception.Reason))
	}

	if ts.Warning != nil {
		for _, v := range ts.check(ts.Warning(), name, version, r) {
			if unexcused(v) {
				ts.Report.Warnf("%s %s would be refused: %s", name, version, progress.Clean(v.String()))
			}
		}
	}

	return nil
}

func (ts *TrustStore) check(policies []*proof.Policy, name core.Name, version string, r *Result) (all []proof.Violation) {
	for _, p := range policies {
		all = append(all, p.Check(proof.Facts{
			Name:      name.String(),
			Version:   version,
			Published: r.Published,
			Logged:    r.Logged,
			Live:      r.Live,
			Now:       ts.Now(),
		})...)
	}

	if kind, _ := name.Package(); kind == core.NPMPackage || kind == core.PyPIPackage {
		all = slices.DeleteFunc(all, func(v proof.Violation) bool { return v.Rule == proof.RuleAge })
	}

	return withoutRepeats(all)
}

// withoutRepeats keeps one of equal violations. A member on an enrolled machine gets the same rules in two ways.
func withoutRepeats(all []proof.Violation) (kept []proof.Violation) {
	for _, v := range all {
		repeats := func(other proof.Violation) bool {
			return other.Rule == v.Rule && other.Why == v.Why && unexcused(other) == unexcused(v) && strings.HasPrefix(other.Source, v.Source+", revision ")
		}

		if !slices.ContainsFunc(kept, repeats) {
			kept = append(kept, v)
		}
	}

	return kept
}

// ExceptionLog returns the file that has a line of JSON for each use of an exception.
func ExceptionLog(h store.Home) string { return filepath.Join(h.Dir, "trust", "exceptions.jsonl") }

func (ts *TrustStore) logException(name core.Name, version string, v proof.Violation) error {
	h, err := ts.Home()
	if err != nil {
		return err
	}

	return LogException(h, map[string]string{"time": ts.Now().UTC().Format(time.RFC3339), "server": name.String(), "version": version,
		"rule": v.Rule, "policy": v.Source, "finding": v.Why, "reason": v.Exception.Reason, "project": ts.Dir})
}

// LogException appends the use of an exception to ExceptionLog. An exception that cannot be logged must not be used.
func LogException(h store.Home, use map[string]string) error {
	if err := appendLine(ExceptionLog(h), core.JSON(use)); err != nil {
		return store.Refused("%s %s needs an exception from the rule %s, which cannot be logged: %v", use["server"], use["version"], use["rule"], err).
			WithHint("make %s writable", ExceptionLog(h))
	}

	return nil
}

func appendLine(file string, line []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}

	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}

	_, err = f.Write(append(line, '\n'))

	return errors.Join(err, f.Close())
}
