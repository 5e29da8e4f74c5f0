package roster

import (
	"errors"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
)

// whyAbsent returns why a server may not be a member, or nil.
func (r *Roster) whyAbsent(m *Memory, disabled hostconfig.Disabled) error {
	err := disabled.Refuse(m.project, m.Name)
	if err != nil {
		r.Disabled++
		return err
	}

	if m.locked != nil {
		err = r.Servers.Recalled(&launcher.Installed{Name: m.Name, Project: m.project, Locked: m.locked})
		if err != nil {
			return err
		}
	}

	_, err = m.rules.Managed()
	if err == nil {
		return nil
	}

	r.Disabled++

	return r.reportForbidden(m.Name, err)
}

// reportForbidden says once why a managed configuration forbids a server, and returns that reason.
func (r *Roster) reportForbidden(name core.Name, refusal error) error {
	reason := core.Errorf(core.Forbidden, "%s is left out: %s", name, progress.Clean(refusal.Error()))
	if cause, ok := errors.AsType[*core.Error](refusal); ok {
		reason.Hint = progress.Clean(cause.Hint)
	}

	r.mu.Lock()
	before := r.absent[name]
	r.mu.Unlock()

	if before == nil || before.Error() != reason.Error() {
		r.Report.Warnf("%s", reason.Error())
	}

	return reason
}

// setAbsent stores the prefixes of the servers that are installed now, and why some of them are left out. Servers that the
// roster had earlier count as uninstalled, until another one gets their prefix.
func (r *Roster) setAbsent(prefixes map[core.Name]string, reasons map[core.Name]error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	taken := slices.Collect(maps.Values(prefixes))
	earlier := r.prefixes

	r.prefixes = map[core.Name]string{}
	r.absent = map[core.Name]error{}
	maps.Copy(r.prefixes, prefixes)
	maps.Copy(r.absent, reasons)

	for name, prefix := range earlier {
		if prefixes[name] != "" || slices.Contains(taken, prefix) {
			continue
		}

		r.prefixes[name] = prefix
		r.absent[name] = core.Errorf(core.NotFound, "%s is no longer installed", name).
			WithHint("to see what changed: mcpm rollback%s --list", r.Project.Flag())
	}
}

// Absences returns the servers that are left out, sorted by name.
func (r *Roster) Absences() []gateway.Absence {
	r.mu.Lock()
	defer r.mu.Unlock()

	var all []gateway.Absence
	for _, name := range slices.Sorted(maps.Keys(r.absent)) {
		all = append(all, gateway.Absence{Prefix: r.prefixes[name], Reason: r.absent[name]})
	}

	return all
}
