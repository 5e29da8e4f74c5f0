// Package findings finds out what a server does before anyone runs it. This package has what all checks share: their input,
// their findings, and the score. The checks are in packages inside, and package checks lists them in order.
package findings

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/invisible"
)

const (
	CheckTime   = 5 * time.Minute
	maxFindings = 100  // maxFindings limits the flaws of a result, and apart from them its capabilities.
	maxItems    = 50   // maxItems limits each list in a finding.
	maxText     = 400  // maxText limits the characters of each text in a finding.
	maxCall     = 2000 // maxCall is higher than maxText, since a truncated call cannot reproduce a finding.
)

type notCompleted struct {
	status Status
	reason string
}

func (e *notCompleted) Error() string { return e.reason }

// Skip returns the error of a check that cannot run, for example because a program is not installed.
func Skip(format string, args ...any) error {
	return &notCompleted{NotRun, fmt.Sprintf(format, args...)}
}

// Skipped reports whether an error is one of Skip.
func Skipped(err error) bool {
	e, ok := errors.AsType[*notCompleted](err)
	return ok && e.status == NotRun
}

// NothingToCheck returns the error of a check that does not apply to a server.
func NothingToCheck(reason string) error { return &notCompleted{NotApplicable, reason} }

// Run runs checks in order. A check that fails, panics, or takes more than CheckTime does not stop the others.
func Run(ctx context.Context, t *Target, checks []Check) *Report {
	r := &Report{
		Name:      t.Name.String(),
		Version:   t.Version,
		ScannedAt: time.Now().UTC().Truncate(time.Second),
		Results:   []Result{},
	}

	for _, c := range checks {
		r.Results = append(r.Results, c.Result(ctx, t))
	}

	r.Packages = t.Packages
	r.History = t.History
	r.Start = t.Start
	r.Listing = t.Listing

	return r
}

// Result runs one check.
func (c Check) Result(ctx context.Context, t *Target) Result {
	began := time.Now()
	findings, err := c.runGuarded(ctx, t)

	r := NewResult(c.Name, c.Group, withoutRepeats(findings))
	r.Millis = time.Since(began).Milliseconds()

	if skipped, ok := errors.AsType[*notCompleted](err); ok {
		r.Status = skipped.status
		r.Reason = Shown(skipped.reason)
	} else if err != nil {
		r.Status = Failed
		r.Reason = Shown(err.Error())
	}

	return r
}

// withoutRepeats removes the findings in the repository that are also in the same file of a bundle or package.
func withoutRepeats(all []Finding) []Finding {
	shipped := map[string]bool{}

	for _, f := range all {
		if f.Part == string(Repository) {
			continue
		}

		f.Part = string(Repository)

		for more := true; more; _, f.File, more = strings.Cut(f.File, "/") { // A package's files have a directory prefix, so every suffix of the path is recorded.
			shipped[f.key()] = true
		}
	}

	return slices.DeleteFunc(all, func(f Finding) bool { return f.Part == string(Repository) && shipped[f.key()] })
}

func (c Check) runGuarded(ctx context.Context, t *Target) (findings []Finding, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the check crashed: %v", p)
		}
	}()

	ctx, cancel := context.WithTimeoutCause(ctx, CheckTime, fmt.Errorf("the check took more than %s", CheckTime))
	defer cancel()

	if ctx.Err() == nil {
		findings, err = c.Run(ctx, t)
	}

	if ctx.Err() != nil { // A canceled check may not have seen everything.
		err = context.Cause(ctx)
	}

	return findings, err
}

// NewResult returns a completed result. Its findings are sorted, without duplicates, within the limits, and safe to show.
func NewResult(check string, group Group, findings []Finding) Result {
	unique := []Finding{}
	seen := map[string]bool{}

	for _, f := range findings {
		f = f.showable().withList().withID()
		if f.Evidence == nil && f.isShared() {
			f.Evidence = []string{f.Rule}
		}

		key := f.key()
		if !seen[key] {
			seen[key] = true
			unique = append(unique, f)
		}
	}

	sortFindings(unique)

	flaws := slices.IndexFunc(unique, func(f Finding) bool { return f.Capability })
	if flaws < 0 {
		flaws = len(unique)
	}

	kept := min(flaws, maxFindings)
	unique = unique[:min(len(unique), flaws+maxFindings)]
	unique = slices.Delete(unique, kept, flaws)

	return Result{Check: check, Group: group, Status: Completed, Findings: slices.Clip(unique), Omitted: flaws - kept}
}

// showable returns a finding whose texts and lists are within the limits, and safe to show.
func (f Finding) showable() Finding {
	f.Arguments = slices.Clone(f.Arguments[:min(len(f.Arguments), maxItems)])
	f.Path = slices.Clone(f.Path[max(0, len(f.Path)-maxItems):])
	f.Call = shown(f.Call, maxCall)

	texts := []*string{&f.Rule, &f.Message, &f.Advice, &f.Part, &f.File, &f.Tool, &f.FirstTool, &f.Host, &f.Package, &f.Advisory, &f.Excerpt, &f.Before}

	for i := range f.Arguments {
		texts = append(texts, &f.Arguments[i])
	}

	for i := range f.Path {
		texts = append(texts, &f.Path[i].File)
	}

	for _, text := range texts {
		*text = Shown(*text)
	}

	return f
}

// Shown returns the start of a text on one line. Invisible characters are spelled out, since they are often the evidence.
// Those that correct writing needs stay.
func Shown(text string) string { return shown(text, maxText) }

func shown(text string, limit int) string {
	var b strings.Builder

	n := 0

	for i, r := range text {
		n++
		switch {
		case n > limit:
			return b.String() + "…"
		case r == '\n' || r == '\t' || r == '\r':
			b.WriteByte(' ')
		case (!unicode.IsPrint(r) || unicode.Is(unicode.Variation_Selector, r)) && !invisible.Needed(text, i):
			fmt.Fprintf(&b, "<U+%04X>", r)
		default:
			b.WriteRune(r)
		}
	}

	return b.String()
}

// Compare orders findings by their weight: proven ones before those to review and capabilities, and then the most severe first.
func Compare(a, b Finding) int {
	list := func(f Finding) int { return slices.Index([]List{Proven, ToReview, CanDo}, f.withList().List) }
	harm := func(f Finding) int {
		if f.Strong() {
			return core.Critical.Rank() + 1
		}

		return f.Severity.Rank()
	}

	return cmp.Or(list(a)-list(b), harm(b)-harm(a))
}

func sortFindings(all []Finding) {
	slices.SortStableFunc(all, func(a, b Finding) int {
		return cmp.Or(Compare(a, b), cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Part, b.Part), cmp.Compare(a.File, b.File), a.Line-b.Line)
	})
}
