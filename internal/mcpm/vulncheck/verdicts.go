package vulncheck

import (
	"context"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/verdicts"
)

// AddVerdicts adds the verdict of each audited server, without telling a hub which those are.
func (a *Audit) AddVerdicts(ctx context.Context, source verdicts.Source, out *Result) {
	ids := slices.Sorted(maps.Keys(a.Lock.Servers))

	var versions []verdicts.Version
	for _, id := range ids {
		versions = append(versions, verdicts.Locked(id, a.Lock.Servers[id]))
	}

	out.Verdicts = []verdicts.Server{}

	reports, listed := source.Unnamed(ctx, versions)

	for i, report := range reports {
		local := verdicts.Local{Server: ids[i], Findings: out.Findings, Accepted: out.Excepted}
		if len(out.Gaps) == 0 && !out.Nothing && onlyAuditCompares(a.Lock.Servers[ids[i]]) {
			local.ComparedAt = a.Checker.Now()
		}

		out.Verdicts = append(out.Verdicts, verdicts.Server{
			Of:      versions[i].Name,
			Name:    ids[i].String(),
			Version: versions[i].Version,
			Verdict: verdicts.Of(report, local),
			Kept:    !listed[i] && report != nil && store.IsHub(versions[i].Registry),
		})
	}
}

// onlyAuditCompares reports whether no hub compares the packages of a server with advisories, and an audit sees all of them.
func onlyAuditCompares(e *store.Locked) bool {
	opaque := func(a store.Artifact) bool { return a.Type != core.NPMPackage && a.Type != core.PyPIPackage }

	return !store.IsHub(e.Registry) && len(e.Artifacts) > 0 && !slices.ContainsFunc(e.Artifacts, opaque)
}
