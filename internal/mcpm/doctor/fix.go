package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
)

// Repair solves the problems that it can, and reports each step before it starts. It returns what it repaired. It warns about failures,
// which the next check then finds again.
func (d *Doctor) Repair(ctx context.Context, found []Finding) (done []string) {
	if hasFix(found, fixStore) {
		d.Report.Notef("Downloading missing and changed files.\n")

		if v, err := d.Installer.VerifyCache(ctx, true); err != nil {
			d.Report.Warnf("the installed files were not repaired: %v", err)
		} else {
			if v.Repaired > 0 {
				done = append(done, "fetched "+core.Plural(v.Repaired, "server")+" again")
			}

			for _, i := range v.Bad {
				d.Report.Warnf("%s", i.Message)
			}
		}
	}

	if hasFix(found, fixHosts) {
		done = append(done, d.repairHosts(ctx)...)
	}

	for _, line := range done {
		d.Report.Notef("  %s\n", line)
	}

	return done
}

func hasFix(found []Finding, fix string) bool {
	return slices.ContainsFunc(found, func(f Finding) bool { return f.Fix == fix })
}

// repairHosts restores the entries of mcpm in the files of AI applications, like mcpm install. It keeps what users added
// to them, and the backup from before the first entry.
func (d *Doctor) repairHosts(ctx context.Context) (done []string) {
	fail := func(err error) []string {
		d.Report.Warnf("the AI applications were not repaired: %v", err)
		return done
	}

	r, err := d.Registrar(false)
	if err != nil {
		return fail(err)
	}

	m, err := d.readHostRecords(r)
	if err != nil {
		return fail(err)
	}

	done, err = d.followMoves(ctx, m)
	if err != nil {
		return fail(err)
	}

	m, err = d.readHostRecords(r)
	if err != nil {
		return fail(err)
	}

	missing, err := d.missingEntries(m)
	if err != nil {
		return fail(err)
	}

	for _, f := range missing {
		m.recorded[place{f.Project, f.Server}] = nil
	}

	tell := func(changes []hostconfig.Change) {
		for _, c := range changes {
			switch c.Action {
			case "added", "updated", "removed":
				done = append(done, fmt.Sprintf("%s: %s %s", c.Host.Name, c.Action, c.Key))
			case "failed":
				d.Report.Warnf("%s was not changed: %v", c.Host.Name, c.Err)
			}
		}
	}
	names := map[string][]core.Name{}
	places := slices.SortedFunc(maps.Keys(m.recorded), func(a, b place) int { return cmp.Compare(a.name, b.name) })
	byDir := map[string]place{}

	for _, at := range places {
		if projectDeleted(at.project) || m.dropped(at) {
			changes, err := r.Unregister(at.project, []core.Name{at.name})
			if err != nil {
				return fail(err)
			}

			tell(changes)

			continue
		}

		if have, err := m.locked(at.project, at.name); err == nil && have {
			names[at.project.Dir] = append(names[at.project.Dir], at.name)
			byDir[at.project.Dir] = at
		}
	}

	for _, dir := range slices.Sorted(maps.Keys(names)) {
		p := byDir[dir].project
		d.Report.Notef("Repairing the entries of %s,%s.\n", core.Plural(len(names[dir]), "server"), projectPhrase(p))

		changes, err := r.Register(p, names[dir])
		if err != nil {
			return fail(err)
		}

		tell(changes)
	}

	return done
}
