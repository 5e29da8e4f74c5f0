package proof

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Names of the rules about the age of a release, and about breaking changes in a compatible version.
const (
	RuleAge    = "minimumReleaseAge"
	RuleSemver = "requireSemver"
)

// Facts are what policies judge.
type Facts struct {
	Name, Version string
	Published     time.Time // Published is zero if it is unknown.
	Logged        *Logged   // Logged is the verified entry in the log, or nil.
	Live          bool      // The hub has just sent the checkpoint, so its cosignatures must be recent.
	Now           time.Time
}

func (f *Facts) uploader() Uploader {
	if f.Logged == nil {
		return Uploader{}
	}

	return f.Logged.Statement.Predicate.Uploader
}

// rule returns why facts do not pass, or "".
type rule struct {
	name  string
	check func(*Policy, *Facts) string
}

func rules() []rule {
	return []rule{
		{"requireLog", (*Policy).checkLog}, {"hubs", (*Policy).checkHub}, {"witnesses", (*Policy).checkWitnesses},
		{"requireSignature", (*Policy).checkSignature}, {"credentials", (*Policy).checkCredential}, {"publishers", (*Policy).checkPublisher},
		{"builders", (*Policy).checkBuilder}, {"requireReproducible", (*Policy).checkRebuild}, {RuleAge, (*Policy).checkAge},
		{RuleApproval, (*Policy).checkApproval},
	}
}

func ruleNames() (names []string) {
	for _, r := range rules() {
		names = append(names, r.name)
	}

	return append(names, RuleSemver)
}

// Violation is a rule that a version does not pass.
type Violation struct {
	Source    string
	Rule      string
	Why       string
	Exception *Exception // Exception lets the version pass, or is nil.
}

func (v Violation) String() string {
	return fmt.Sprintf("%s (rule %s of %s)", v.Why, v.Rule, v.Source)
}

// Advice says what a user can do about a violation.
func (v Violation) Advice() string {
	if slices.Contains(fixedRules(), v.Rule) {
		return "choose another server, or ask " + v.Source + " to change the rule"
	}

	return fmt.Sprintf("choose another version, or get an exception from the rule %s of %s", v.Rule, v.Source)
}

// Check returns the rules that a version does not pass, including those with an exception. A rule fails if the facts that it needs
// are unknown.
func (p *Policy) Check(f Facts) (found []Violation) {
	if !p.Applies(f.Name) {
		return nil
	}

	if p.Refusal != nil {
		return []Violation{*p.Refusal}
	}

	for _, r := range rules() {
		if why := r.check(p, &f); why != "" {
			found = append(found, Violation{p.Source, r.name, why, p.exception(r.name, &f)})
		}
	}

	return found
}

// CheckUpload is like Check for the rules that can be decided when a version is uploaded.
func (p *Policy) CheckUpload(name, version string, by Uploader, now time.Time) []Violation {
	upload := Policy{
		Servers:     p.Servers,
		Credentials: p.Credentials,
		Publishers:  p.Publishers,
		Exceptions:  p.Exceptions,
		Source:      p.Source,
	}
	return upload.Check(Facts{
		Name:    name,
		Version: version,
		Now:     now,
		Logged:  &Logged{Statement: &Statement{Predicate: Publication{Uploader: by}}},
	})
}

// RequiresSemver reports whether a version must not break those that its number is compatible with.
func (p *Policy) RequiresSemver(name, version string, now time.Time) bool {
	return p.RequireSemver && p.Applies(name) && p.exception(RuleSemver, &Facts{Name: name, Version: version, Now: now}) == nil
}

// Age returns how old a version must be, or 0. With the version "", only exceptions for all versions count.
func (p *Policy) Age(name, version string, now time.Time) time.Duration {
	if p.age == 0 || !p.Applies(name) || p.exception(RuleAge, &Facts{Name: name, Version: version, Now: now}) != nil {
		return 0
	}

	return p.age
}

func (p *Policy) exception(rule string, f *Facts) *Exception {
	for _, e := range p.Exceptions {
		coversVersion := e.Version == "" || e.Version == f.Version
		covers := e.Rule == rule && matchName(e.Server, f.Name) && coversVersion

		if covers && !e.Expired(f.Now) {
			return &e
		}
	}

	return nil
}

const notLogged = "it has no verified entry in a transparency log"

func (p *Policy) checkLog(f *Facts) string {
	if p.RequireLog && f.Logged == nil {
		return notLogged
	}

	return ""
}

func (p *Policy) checkHub(f *Facts) string {
	switch {
	case len(p.Hubs) == 0:
		return ""
	case f.Logged == nil:
		return notLogged
	case !slices.Contains(p.Hubs, f.Logged.Checkpoint.Hub()):
		return "it is from the hub " + f.Logged.Checkpoint.Hub()
	}

	return ""
}

func (p *Policy) checkWitnesses(f *Facts) string {
	needed := cmp.Or(p.WitnessQuorum, len(p.witnesses))
	got := 0
	if needed == 0 {
		return ""
	}

	if f.Logged == nil {
		return notLogged
	}

	for _, key := range p.witnesses {
		if at, ok := f.Logged.Checkpoint.CosignedBy(key); ok && (!f.Live || f.Now.Sub(at) <= MaxAge) {
			got++
		}
	}

	if got < needed {
		return fmt.Sprintf("its checkpoint has %d of the %d required cosignatures of witnesses", got, needed)
	}

	return ""
}

func (p *Policy) checkSignature(f *Facts) string {
	if !p.RequireSignature {
		return ""
	}

	certified := f.uploader().Publisher != ""
	attested := f.Logged != nil && len(f.Logged.Checked.Signers) > 0

	if certified || attested {
		return ""
	}

	return "its publisher is not certified, and it has no verified attestation"
}

func (p *Policy) checkCredential(f *Facts) string {
	used := cmp.Or(f.uploader().Credential, Unknown)
	if len(p.Credentials) == 0 || slices.Contains(p.Credentials, used) {
		return ""
	}

	return fmt.Sprintf("the credential of its upload is %.40s, not %s", used, strings.Join(p.Credentials, " or "))
}

func (p *Policy) checkPublisher(f *Facts) string {
	by := f.uploader().Publisher
	if len(p.Publishers) == 0 || matchAny(p.Publishers, by) {
		return ""
	}

	return fmt.Sprintf("its publisher is %.200s", cmp.Or(by, "not certified"))
}

func (p *Policy) checkBuilder(f *Facts) string {
	by := f.uploader().Builder
	if len(p.Builders) == 0 || matchAny(p.Builders, by) {
		return ""
	}

	if f.Logged == nil || len(f.Logged.Checked.Signers) == 0 {
		return fmt.Sprintf("its builder is %.300s", cmp.Or(by, "unknown"))
	}

	for _, signers := range f.Logged.Checked.Signers {
		if !slices.ContainsFunc(signers, func(signer string) bool { return matchAny(p.Builders, signer) }) {
			return fmt.Sprintf("its builder is %.300s", strings.Join(signers, " and "))
		}
	}

	return ""
}

func (p *Policy) checkRebuild(f *Facts) string {
	if p.RequireReproducible && (f.Logged == nil || !f.Logged.Checked.Reproducible) {
		return "the hub has not reproduced it from its source"
	}

	return ""
}

func (p *Policy) checkAge(f *Facts) string {
	published := f.Published
	if f.Logged != nil {
		published = f.Logged.Statement.Predicate.PublishedAt
	}

	switch {
	case p.age == 0:
		return ""
	case published.IsZero():
		return "its release date is unknown"
	case f.Now.Sub(published) < p.age:
		return fmt.Sprintf("it was published on %s, less than %s ago", ShowTime(published), p.MinimumReleaseAge)
	}

	return ""
}
