package admission

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

// Servers are entries of a lockfile by their names in it.
type Servers = map[core.Name]*store.Locked

// Known is what the hubs say about locked servers.
type Known struct {
	Findings     []recalls.Finding
	Overruled    []string // Overruled has a warning for each entry about malware that an exception accepts.
	StaleReasons []string // StaleReasons says why recalls may be missing.

	servers Servers
	project store.Project
	checker *Checker
}

// Look asks the hubs of some servers for recalls, unless --offline is set, and compares the servers with what this machine then
// knows. Commands that install, restore, or export a server use it; those that start one use a Gate.
func (c *Checker) Look(ctx context.Context, p store.Project, servers Servers) (*Known, error) {
	auditor, err := c.Auditor()
	if err != nil {
		return nil, err
	}
	defer auditor.Close()

	known := &Known{servers: servers, project: p, checker: c}
	hubs := HubsOf(auditor, servers)

	if auditor.Exceptions, err = recalls.ReadExceptions(c.Machine, p, c.Now()); err != nil {
		known.StaleReasons = append(known.StaleReasons, exceptionsIgnoredWarning(err))
	}

	for _, cache := range hubs {
		err := c.Update(ctx, cache.URL)

		// A user who only installs packages may have no hub, so a failed request matters only if the hub has sent a list before.
		if state := cache.State(); cache.StaleReason(c.Now()) != "" {
			known.StaleReasons = append(known.StaleReasons, cache.StaleReason(c.Now()))
		} else if err != nil && state.HasList() {
			known.StaleReasons = append(known.StaleReasons, fmt.Sprintf("could not ask %s for new recalls; used those on this machine", cache.URL))
		}
	}

	ids := slices.Sorted(maps.Keys(servers))

	for fresh := c.Offline; ; fresh = true {
		known.Findings = nil
		known.Overruled = nil

		var damaged error

		for _, id := range ids {
			result, err := auditor.Check(id, servers[id]) // After an error, the result has what the undamaged files say.
			known.Findings = append(known.Findings, result.Findings...)
			damaged = cmp.Or(damaged, err)

			for _, f := range overruledIn(result.Accepted) {
				known.Overruled = append(known.Overruled, overruledSentence(&f))
			}
		}

		// Ask the hubs once more if a stored database is damaged, or if the recall of a package may have been withdrawn.
		packageRecalled := slices.ContainsFunc(known.Findings, func(f recalls.Finding) bool { return f.Recalls() && f.Package != nil })
		askAgain := damaged != nil || packageRecalled

		if fresh || !askAgain {
			if damaged != nil {
				known.StaleReasons = append(known.StaleReasons, fmt.Sprintf("recalls may be missing: %v", damaged))
			}

			return known, ctx.Err()
		}

		auditor.Close()
		c.refresh(ctx, hubs)
	}
}

// HubsOf returns the hubs to ask about some servers.
func HubsOf(auditor *recalls.Auditor, servers Servers) (hubs []recalls.Cache) {
	var urls []string
	for id, e := range servers {
		urls = append(urls, auditor.Asked(id, e)...)
	}

	slices.Sort(urls)

	for _, url := range slices.Compact(urls) {
		hubs = append(hubs, recalls.Of(auditor.Home, url))
	}

	return hubs
}

// Recalls returns the first recall of each server.
func (k *Known) Recalls() []recalls.Finding {
	all := slices.DeleteFunc(slices.Clone(k.Findings), func(f recalls.Finding) bool { return !f.Recalls() })
	return slices.CompactFunc(all, func(a, b recalls.Finding) bool { return a.Server == b.Server })
}

// Sentence says which server is recalled, and why.
func Sentence(f *recalls.Finding) string {
	return fmt.Sprintf("%s %s was recalled: %s", f.Server, f.Locked.Version, Why(f))
}

// Refuse returns an error with a hint if one of the servers is recalled.
func (k *Known) Refuse(hint string) error {
	recalls := k.Recalls()
	if len(recalls) == 0 {
		return nil
	}

	issues := []core.Issue{{Message: "details      " + recalls[0].Page()}}
	for i := range recalls[1:] {
		issues = append(issues, core.Issue{Message: "also         " + Sentence(&recalls[1+i])})
	}

	steps := append([]string{hint}, k.checker.howToOverrule(k.project, recalls)...)

	return core.Errorf(RecalledKind, "%s", Sentence(&recalls[0])).WithIssues(issues).WithHint("%s", strings.Join(steps, "\n"))
}

// Admit implements launcher.Recalls for the servers that Look was given. It refuses all others.
func (k *Known) Admit(in *launcher.Installed) error {
	if k.servers[in.Name] != in.Locked {
		return fmt.Errorf("%s was not checked for recalls", in.Name)
	}

	if slices.ContainsFunc(k.Recalls(), func(f recalls.Finding) bool { return f.Server == in.Name }) {
		return k.Refuse(WayOut(in.Project))
	}

	return nil
}

// Admit is Look for a command that must not go on with a recalled server, or with one that a managed configuration forbids. It
// warns if recalls may be missing.
func (c *Checker) Admit(ctx context.Context, p store.Project, servers Servers, hint string) (map[core.Name]launcher.Cleared, error) {
	if err := c.Managed().AdmitAll(servers); err != nil {
		return nil, err
	}

	known, err := c.Look(ctx, p, servers)
	if err != nil {
		return nil, err
	}

	for _, reason := range slices.Concat(known.StaleReasons, known.Overruled) {
		c.Report.Warnf("%s", reason)
	}

	if err := known.Refuse(hint); err != nil {
		return nil, err
	}

	cleared := make(map[core.Name]launcher.Cleared, len(servers))

	for name, e := range servers {
		cleared[name], err = launcher.Clear(known, &launcher.Installed{Name: name, Project: p, Locked: e})
		if err != nil {
			return nil, err
		}
	}

	return cleared, nil
}

// WayOut is the hint for a project that has a recalled version in its lockfile.
func WayOut(p store.Project) string {
	return "to see the details and what you can do, run mcpm audit" + p.Flag()
}
