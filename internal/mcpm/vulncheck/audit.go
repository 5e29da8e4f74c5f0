// Package vulncheck carries out mcpm audit: it compares a lockfile with advisories, names what it could not compare, and says
// what a fix must avoid.
package vulncheck

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/webapi"
)

// Audit compares a selection of servers with advisories. After a fix, set the new Selection and call Check again.
type Audit struct {
	*Selection
	Checker *admission.Checker
	Auditor *recalls.Auditor
	Hubs    []recalls.Cache
	OSV     func() (*webapi.Client, error) // OSV is asked if Auditor.WithOSV is set.
}

// Update downloads new advisories from the hubs. It returns the most serious reason why some may be missing.
func (a *Audit) Update(ctx context.Context) (stale error) {
	if a.Checker.Offline {
		return nil
	}

	for _, kept := range a.Hubs {
		r, err := a.Checker.Remote(kept.URL)
		if err == nil {
			err = r.Update(ctx, admission.Patience, recalls.Whole)
		}

		if state := kept.State(); core.KindOf(err) == core.NotFound && state.HasList() {
			err = core.Errorf(core.Unavailable, "%s no longer offers its advisories", kept.URL)
		}

		if core.KindOf(err) == core.Integrity && kept.StaleReason(a.Checker.Now()) == "" {
			a.Checker.Report.Warnf("%v", err)
		}

		moreSerious := stale == nil || core.KindOf(stale) == core.NotFound || core.KindOf(err) == core.Integrity
		if err != nil && moreSerious {
			stale = err
		}
	}

	return stale
}

// HaveData fails if nothing at all can be checked.
func (a *Audit) HaveData(stale error) error {
	switch {
	case len(a.Hubs) == 0 || slices.ContainsFunc(a.Hubs, func(k recalls.Cache) bool { state := k.State(); return state.HasList() }):
		return nil
	case a.Checker.Offline:
		return core.Errorf(core.Unavailable, "this machine has no advisories from %s yet", a.Hubs[0].URL).WithHint("run mcpm audit once without --offline")
	case core.KindOf(stale) == core.NotFound:
		return core.Errorf(core.Unavailable, "nothing was checked: the hub at %s has no advisories", a.Hubs[0].URL).WithHint("ask its operator to update mcphub")
	}

	return stale
}

// Check compares all servers with the downloaded advisories, and lists what it could not compare.
func (a *Audit) Check(ctx context.Context) (*Result, error) {
	out := &Result{Scope: a.Project, Omitted: a.Omitted, Servers: len(a.Lock.Servers), Gaps: []string{}}
	out.partial = a.someMembers || a.Omitted > 0 || len(a.unlocked) > 0

	if err := a.askOSV(ctx, out); err != nil {
		return nil, err
	}

	unchecked := map[string]int{}
	ofHubs := 0
	lockedPackages := 0

	var unlisted, unordered, unknown, remote, absent []string

	for _, id := range a.Lock.Names() {
		e := a.Lock.Servers[id]

		r, err := a.Auditor.Check(id, e)
		if err != nil {
			return nil, err
		}

		out.Findings = append(out.Findings, r.Findings...)
		out.Packages += r.Packages
		lockedPackages += r.Packages - r.Packed
		unordered = append(unordered, r.Unordered...)
		out.Excepted = append(out.Excepted, r.Accepted...)
		out.partial = out.partial || r.Partial()

		if core.KindOf(r.Unread) == core.NotFound {
			absent = append(absent, id.String())
		} else if r.Unread != nil {
			out.gap("the packages in the bundle of %s were not checked: %v", id, r.Unread)
		}

		for ecosystem, n := range r.Unchecked {
			unchecked[ecosystem] += n
			out.Packages -= n
		}

		if !r.AsOf.IsZero() && (out.AsOf.IsZero() || r.AsOf.Before(out.AsOf)) {
			out.AsOf = r.AsOf
		}

		switch {
		case !r.Listed:
			unlisted = append(unlisted, id.String())
		case r.OfHub:
			ofHubs++

			if slices.ContainsFunc(e.Artifacts, func(a store.Artifact) bool { return a.Type == core.RemotePackage }) && r.Packages == 0 && !r.Opaque {
				remote = append(remote, id.String())
			}
		case r.Packages == 0 && !r.Opaque:
			unknown = append(unknown, id.String())
		}

		if r.Opaque {
			out.Opaque = append(out.Opaque, id.String())
		}
	}

	hasServers := out.Servers+a.Omitted > 0
	serversSuffice := ofHubs > 0 && lockedPackages == 0 // Without a database, packed packages are only a gap.
	out.Nothing = hasServers && out.Packages == 0 && !serversSuffice

	for _, ecosystem := range slices.Sorted(maps.Keys(unchecked)) {
		out.gap("%s not checked: %s", core.Plural(unchecked[ecosystem], "package"), a.whyUnchecked(ecosystem))
	}

	out.gapAbout(unlisted, "no advisories are known from the hub of %s")
	out.gapAbout(unknown, "%s not checked: there are no advisories about servers without a hub or packages")
	out.gapAbout(remote, "%s only checked for advisories about the server itself: the code of a remote server is unknown")
	out.gapAbout(absent, "%s not checked for packed packages: the bundle is not on this machine; run mcpm install"+a.Project.Flag())
	out.gapAbout(unordered, "%s not checked: the version cannot be compared with the advisories")
	out.gapAbout(a.unlocked, "%s not checked: in mcp.json, but not in the lockfile; run mcpm install"+a.Project.Flag())

	for _, name := range out.Opaque {
		out.gap("the lockfile does not list the packages inside of %s; to check them, run mcpm scan%s %[1]s", name, a.Project.Flag())
	}

	links, err := a.Auditor.Home.Links(a.Project)
	if err != nil {
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(links)) {
		out.gap("%s runs from a working copy, which is not in the lockfile; to check it, run mcpm scan %s", name, links[name])
	}

	a.addAdvisoryGaps(out)

	return out, nil
}

// askOSV gets the advisories about the packages if there is no hub. If that fails, earlier answers are used.
func (a *Audit) askOSV(ctx context.Context, out *Result) error {
	if !a.Auditor.WithOSV || a.Checker.Offline {
		return nil
	}

	a.Auditor.Close() // Its files are about to be replaced.

	c, err := a.OSV()
	if err == nil {
		err = recalls.AskOSV(ctx, a.Auditor.Home, c, a.Lock.Servers, a.Checker.Now())
	}

	if err != nil {
		out.gap("no answer from OSV: %v", err)
		return ctx.Err()
	}

	out.OSV = c.Base

	return nil
}

func (a *Audit) whyUnchecked(ecosystem string) string {
	why := "there is no advisory database for " + ecosystem + " from the hub"
	remedy := "tell its operator"
	if a.Auditor.WithOSV {
		why = "this machine has no answer from OSV about these " + ecosystem + " packages"
		remedy = "check your connection and MCPM_OSV"
	}

	if a.Checker.Offline {
		remedy = "run mcpm audit once without --offline"
	}

	return why + "; " + remedy
}

// addAdvisoryGaps adds the gaps in the advisories themselves.
func (a *Audit) addAdvisoryGaps(out *Result) {
	for _, kept := range a.Hubs {
		if doubt := kept.StaleReason(a.Checker.Now()); doubt != "" {
			out.gap("%s", doubt)
		}

		if n := kept.State().List.Omitted; n > 0 {
			out.gap("the list from %s has no room for %d of its advisories; see %[1]s/security/advisories", kept.URL, n)
		}
	}

	if !out.AsOf.IsZero() && a.Checker.Now().Sub(out.AsOf) > osv.MaxAge {
		out.gap("the advisory database is outdated: it is from %s", out.AsOf.UTC().Format(time.DateOnly))
	}
}
