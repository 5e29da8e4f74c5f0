package vulncheck

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

// FixRequest says what a fix must avoid.
func (a *Audit) FixRequest(before *Result) installer.FixRequest {
	j := &judge{auditor: a.Auditor, lock: a.Lock, floors: map[string]string{}}
	for _, kept := range a.Hubs {
		j.hubs = append(j.hubs, kept.URL)
	}

	if a.Auditor.WithOSV {
		j.hubs = append(j.hubs, recalls.OSV)
	}

	want := installer.FixRequest{AvoidServer: j.avoidServer, AvoidPackage: j.avoidPackage, Servers: map[core.Name]bool{}}

	for i := range before.Findings {
		f := &before.Findings[i]
		want.Servers[f.Server] = true
		j.recordFloor(f)
	}

	return want
}

// judge tells the solvers, which work concurrently, what to avoid.
type judge struct {
	mu      sync.Mutex
	auditor *recalls.Auditor
	lock    *store.Lockfile
	hubs    []string

	// floors has the lowest vulnerable version of packages. Older ones are no fix: they only predate the advisory.
	floors map[string]string
}

func (j *judge) recordFloor(f *recalls.Finding) {
	if f.Package == nil || f.Malicious || f.Suspect {
		return
	}

	key := osv.Key(f.Package.Ecosystem, f.Package.Name)
	if c, ok := osv.Compare(f.Package.Ecosystem, f.Package.Version, j.floors[key]); !ok || c < 0 {
		j.floors[key] = f.Package.Version
	}
}

func (j *judge) avoidPackage(kind, name, version string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()

	ecosystem := recalls.EcosystemOf(kind)
	if c, ok := osv.Compare(ecosystem, version, j.floors[osv.Key(ecosystem, name)]); ok && c < 0 {
		return true
	}

	// Suspect records cover all other versions of a hijacked package. Avoiding them would leave no version to move to.
	return slices.ContainsFunc(osv.Affecting(j.auditor.About(j.hubs, ecosystem, name), version), func(r osv.Record) bool { return !r.Suspect })
}

// avoidServer says whether a version is affected. If the locked one is recalled, a version that is only vulnerable will do as a last
// resort.
func (j *judge) avoidServer(name core.Name, version string, lastResort bool) bool {
	if kind, identifier := name.Package(); kind != "" {
		return recalls.EcosystemOf(kind) != "" && j.avoidPackage(kind, identifier, version)
	}

	j.mu.Lock()
	defer j.mu.Unlock()

	for id, e := range j.lock.Servers {
		if e.Of(id) != name {
			continue
		}

		records := j.auditor.AboutServer(id, e)
		recalled := slices.ContainsFunc(records, func(r osv.Record) bool { return r.Recalls() && r.Affects(e.Version) })

		onlyRecallsCount := lastResort && recalled
		if slices.ContainsFunc(records, func(r osv.Record) bool { return r.Affects(version) && (r.Recalls() || !onlyRecallsCount) }) {
			return true
		}

		if c, ok := osv.Compare(osv.MCP, version, e.Version); ok && c < 0 && !recalled {
			return true
		}
	}

	return false
}

// FixedServers reports whether advisories name a fixed version of a server, within its range in mcp.json or beyond it.
func (a *Audit) FixedServers(out *Result) (inRange, beyond bool) {
	for i := range out.Findings {
		f := &out.Findings[i]

		kind, identifier := f.Locked.Of(f.Server).Package()
		itself := f.Package == nil || osv.Key(recalls.EcosystemOf(kind), identifier) == osv.Key(f.Package.Ecosystem, f.Package.Name)

		spec, direct := a.Ranges[f.Server]
		if fix := f.Remedy.Version; itself && direct && fix != "" {
			r, err := semver.ParseRange(spec.Range)
			fits := err == nil && (r.Tag() != "" || r.Fits(fix, nil))
			inRange = inRange || fits
			beyond = beyond || !fits
		}
	}

	return inRange, beyond
}

// adviceTime limits how long an audit asks npm and PyPI whether a fix is possible.
const adviceTime = 20 * time.Second

// Relocks reports whether a server can get fixed packages and keep its version. It changes what pm avoids and builds.
func (a *Audit) Relocks(ctx context.Context, pm *packages.Manager, out *Result) bool {
	ctx, cancel := context.WithTimeout(ctx, adviceTime)
	defer cancel()

	tried := map[core.Name]bool{}
	pm.Avoid = a.FixRequest(out).AvoidPackage
	pm.Builds = nil

	for _, f := range out.Findings {
		if f.Package == nil || f.Package.PackedAt != "" || tried[f.Server] || a.Checker.Offline {
			continue
		}

		tried[f.Server] = true
		copied := *f.Locked

		if changed, _ := pm.Relock(ctx, &copied); changed { // After an error, no fix is known.
			return true
		}
	}

	return false
}
