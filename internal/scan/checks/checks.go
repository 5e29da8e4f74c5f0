// Package checks has the ordered list of checks, which mcpm and the hub share.
package checks

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/scan"
	"github.com/mcphub/mcphub/internal/scan/behavior"
	"github.com/mcphub/mcphub/internal/scan/prepare"
)

// Options configure the checks.
type Options struct {
	Only      []string      `json:"only,omitempty"` // names of checks; nil for all
	Previous  *scan.History `json:"previous,omitempty"`
	Publisher string        `json:"publisher,omitempty"`
}

// list returns all checks in order. Behavior comes before text, which also reads what the running server said.
func (o Options) list(p *prepare.Preparer, s *prepare.Subject) []scan.Check {
	return slices.Concat([]scan.Check{behavior.Check(p, s)})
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
			return hub.Errorf(hub.Invalid, "there is no check %.50q", name).WithHint("use %s", strings.Join(Names(), ", "))
		}
	}

	return nil
}

// Scan fetches a server and runs the checks. p.Temp may be empty.
func Scan(ctx context.Context, p prepare.Preparer, s *prepare.Subject, o Options) (*scan.Report, error) {
	temp, err := os.MkdirTemp(p.Temp, "scan-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temp)

	p.Temp = temp

	return o.run(ctx, p.Target(ctx, s), o.list(&p, s)), ctx.Err()
}

func (o Options) run(ctx context.Context, t *scan.Target, all []scan.Check) *scan.Report {
	t.Previous, t.History.Publisher = o.Previous, o.Publisher

	return scan.Run(ctx, t, slices.DeleteFunc(all, func(c scan.Check) bool { return o.Only != nil && !slices.Contains(o.Only, c.Name) }))
}
