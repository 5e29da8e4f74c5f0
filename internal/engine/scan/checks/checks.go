// Package checks has the ordered list of checks, which mcpm and the hub share.
package checks

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/scan/analyzers"
	"github.com/mcphub/mcphub/internal/engine/scan/behavior"
	"github.com/mcphub/mcphub/internal/engine/scan/code"
	"github.com/mcphub/mcphub/internal/engine/scan/dependencies"
	"github.com/mcphub/mcphub/internal/engine/scan/flow"
	"github.com/mcphub/mcphub/internal/engine/scan/malware"
	"github.com/mcphub/mcphub/internal/engine/scan/prepare"
	"github.com/mcphub/mcphub/internal/engine/scan/text"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// Options configure the checks.
type Options struct {
	Only      []string          `json:"only,omitempty"`     // Only holds the names of checks. It is nil for all.
	Database  string            `json:"database,omitempty"` // Database is the path of the advisories.
	YARARules string            `json:"yaraRules,omitempty"`
	Clamd     string            `json:"clamd,omitempty"`
	Previous  *findings.History `json:"previous,omitempty"`
	Publisher string            `json:"publisher,omitempty"`
	Offline   bool              `json:"offline,omitempty"` // Offline allows downloads only from the registries that settings name.
	Memo      string            `json:"memo,omitempty"`    // Memo is the directory that remembers the findings in dependencies, or "".

	Analyzers *analyzers.Set `json:"-"` // With nil, the checks that need an analyzer do not run.
}

// list returns all checks in order. Behavior comes before flow and text, which also read what the running server said.
func (o Options) list(p *prepare.Preparer, s *prepare.Subject) []findings.Check {
	return slices.Concat(
		dependencies.Checks(dependencies.Options{Database: o.Database}),
		malware.Checks(malware.Options{YARARules: o.YARARules, Clamd: o.Clamd}),
		code.Checks(code.Options{Analyzers: o.Analyzers}),
		[]findings.Check{behavior.Check(p, s), flow.Check(o.Analyzers)},
		[]findings.Check{withTools(text.Checks(text.Options{})[0])},
	)
}

// withTools keeps the check of texts from passing for a server whose tools are unknown.
func withTools(c findings.Check) findings.Check {
	run := c.Run
	c.Run = func(ctx context.Context, t *findings.Target) ([]findings.Finding, error) {
		found, err := run(ctx, t)

		described := slices.ContainsFunc(t.Capabilities, func(c core.Capability) bool { return c.Description != "" })
		if !t.Listed && !described && len(t.Manifest.Servers) > 0 {
			known := "unknown"
			if len(t.InCode) > 0 {
				known = findings.OnlyInCode
			}

			return found, findings.Skip("its tools are %s: %s", known, cmp.Or(t.Unlisted, "it was not started"))
		}

		return found, err
	}

	return c
}

// Names returns the names of all checks in order.
func Names() (names []string) {
	for _, c := range (Options{}).list(nil, nil) {
		names = append(names, c.Name)
	}

	return names
}

// Known fails with Invalid for a name that no check has.
func Known(names []string) error {
	for _, name := range names {
		if !slices.Contains(Names(), name) {
			return core.Errorf(core.Invalid, "there is no check %.50q", name).WithHint("use %s", strings.Join(Names(), ", "))
		}
	}

	return nil
}

// Scan fetches a server and runs the checks. p.Temp may be empty.
func Scan(ctx context.Context, p prepare.Preparer, s *prepare.Subject, o Options) (*findings.Report, error) {
	temp, err := os.MkdirTemp(p.Temp, "scan-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temp)

	p.Temp = temp
	p.Inventory = dependencies.Inventory

	t := p.Target(ctx, s)
	if i := slices.IndexFunc(t.Missing, func(g findings.Gap) bool { return g.NoRoom }); i >= 0 {
		return nil, core.Errorf(core.Unavailable, "the disk is full: %s", t.Missing[i].Reason).WithHint("free some space, and scan again")
	}

	fetch.Received.Add(contentstore.SizeOf(temp)) // Images and the repository bypass package fetch, so count their size on disk.

	return o.run(ctx, t, o.withMemo(o.list(&p, s))), ctx.Err()
}

// quick lists the checks that can run on a manifest alone.
var quick = []string{"malicious-packages", "vulnerabilities", "typosquatting", "ownership", "text"}

// Quick runs the checks that download and start nothing, within milliseconds. The others get the status and the reason.
func Quick(ctx context.Context, m *manifest.Manifest, o Options, status findings.Status, reason string) *findings.Report {
	t := prepare.Describe(m)
	t.Packages = prepare.Named(m)
	t.Unlisted = reason

	local := slices.ContainsFunc(slices.Collect(maps.Values(m.Servers)), func(s manifest.ServerSpec) bool { return s.Command != "" || s.Package != nil })
	if local {
		t.Missing = []findings.Gap{{Kind: findings.Bundle, Reason: reason}}
	}

	all := o.list(nil, nil)

	for i, c := range all {
		switch {
		case slices.Contains(quick, c.Name):
		case status == findings.Failed:
			all[i].Run = func(context.Context, *findings.Target) ([]findings.Finding, error) { return nil, errors.New(reason) }
		case local || (m.Repository != nil && c.Name == "autorun"):
			all[i].Run = func(context.Context, *findings.Target) ([]findings.Finding, error) {
				return nil, findings.Skip("%s", reason)
			}
		default:
			all[i].Run = func(context.Context, *findings.Target) ([]findings.Finding, error) {
				return nil, findings.NothingToCheck("it has no files")
			}
		}
	}

	r := o.run(ctx, t, all)
	for i := range r.Results {
		r.Results[i].Millis = 0 // Answers on demand must be the same each time.
	}

	return r
}

func (o Options) run(ctx context.Context, t *findings.Target, all []findings.Check) *findings.Report {
	t.Previous = o.Previous
	t.History.Publisher = o.Publisher

	r := findings.Run(ctx, t, slices.DeleteFunc(all, func(c findings.Check) bool { return o.Only != nil && !slices.Contains(o.Only, c.Name) }))
	reconcile(r, t)

	return r
}

// Packages runs only the checks that compare packages with advisories. It reads no files, so it cannot tell which are used.
func Packages(ctx context.Context, packages []findings.Package, o Options) *findings.Report {
	return findings.Run(ctx, &findings.Target{Packages: packages}, dependencies.Checks(dependencies.Options{Database: o.Database}))
}
