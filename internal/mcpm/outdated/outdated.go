// Package outdated compares locked servers with the versions in their registries.
package outdated

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/deptree"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/verdicts"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
)

// recentDays is how long mcpm outdated mentions what a remote server changed without a new version.
const recentDays = 30

// Comparer asks registries for newer versions.
type Comparer struct {
	Source   *versions.Source
	Verdicts verdicts.Source
	Known    []recalls.Finding // Known has the advisories on this machine about the locked versions.
	Now      func() time.Time
}

// Server is one row of mcpm outdated.
type Server struct {
	ID          core.Name `json:"-"` // ID is the name in the lockfile, and Of the server behind it.
	Of          core.Name `json:"-"`
	old         bool
	public      bool       // public means that no hub was asked.
	RequiredBy  []string   `json:"-"`
	Unapproved  string     `json:"-"`
	BeyondRange bool       `json:"-"` // BeyondRange means that the latest version is outside of the range in mcp.json.
	Spelled     string     `json:"name"`
	Server      string     `json:"server,omitempty"` // Server is the server behind an alias.
	Range       string     `json:"range,omitempty"`  // Range is the range in mcp.json.
	Locked      string     `json:"locked,omitempty"`
	Wanted      string     `json:"wanted,omitempty"`
	Latest      string     `json:"latest,omitempty"`
	Change      string     `json:"change,omitempty"` // Change is the step from the locked to the latest version: major, minor, patch, or prerelease.
	State       core.State `json:"state,omitempty"`
	Message     string     `json:"message,omitempty"`
	Replacement string     `json:"replacement,omitempty"`
	Missing     bool       `json:"missing,omitempty"` // Missing means that the hub does not have the server.
	Added       []string   `json:"toolsAdded,omitempty"`
	Removed     []string   `json:"toolsRemoved,omitempty"`
	Permissions []string   `json:"permissionsAdded,omitempty"`
	Publisher   string     `json:"publisher,omitempty"`
	Members     []string   `json:"members,omitempty"` // Members holds the workspace members that depend on it.

	Class   string       `json:"class,omitempty"` // Class is that of the most important change on the way to the latest version.
	Changes changes.List `json:"changes,omitempty"`

	Verdict       core.Verdict `json:"verdict,omitzero"` // Verdict is that of the locked version.
	LatestVerdict core.Verdict `json:"latestVerdict,omitzero"`
	Score         *int         `json:"securityScore,omitempty"`
	LatestScore   *int         `json:"latestSecurityScore,omitempty"`

	latestRegistry, latestManifest string

	remote []wire.ChangeRecord // remote has what a remote server changed without a new version.
}

// Summary returns the text of the last column, the most important change first.
func (r Server) Summary() string {
	var parts []string

	switch {
	case r.Missing && r.public:
		return "no longer listed"
	case r.Missing:
		return "not on this hub"
	case r.State == core.Deprecated && r.Replacement != "":
		parts = append(parts, "deprecated: use "+r.Replacement)
	case r.State != "":
		parts = append(parts, phrase.State(r.State)+phrase.Prefixed(": ", r.Message))
	case r.Locked == "":
		parts = append(parts, "not installed")
	}

	if r.Wanted == "" && r.Range != "" {
		parts = append(parts, "no version matches "+r.Range)
	}

	news := r.securityNews()

	for _, class := range []string{changes.Risky, changes.Breaking} {
		if len(r.Changes.Of(class)) > 0 {
			news = append(news, class)
		}
	}

	if r.Publisher != "" {
		news = append(news, "new publisher")
	}

	if n := len(r.Removed); n > 0 {
		news = append(news, core.Plural(n, "tool")+" removed")
	}

	if n := len(r.Added); n > 0 {
		news = append(news, core.Plural(n, "tool")+" added")
	}

	if n := len(r.Permissions); n > 0 {
		news = append(news, "+"+core.Plural(n, "permission"))
	}

	if leap := r.Change + phrase.Prefixed(": ", strings.Join(news, ", ")); leap != "" {
		parts = append(parts, strings.TrimPrefix(leap, ": "))
	}

	return strings.Join(parts, "; ")
}

// atOnce is the number of concurrent requests to the hub.
const atOnce = 8

// Result is the result of mcpm outdated for one scope.
type Result struct {
	*deptree.View
	All      []Server
	Outdated []Server // Outdated has the outdated servers.
	Remote   []wire.ChangeRecord
	Public   string // Public names the sources that were asked instead of a hub.
}

// Compare compares some servers of a scope with their registries.
func (cp *Comparer) Compare(ctx context.Context, v *deptree.View, names []core.Name) (*Result, error) {
	c := &Result{View: v, All: make([]Server, len(names)), Outdated: []Server{}}
	errs := make([]error, len(names))

	var wg sync.WaitGroup

	turn := make(chan struct{}, atOnce)

	for i, name := range names {
		wg.Go(func() {
			turn <- struct{}{}
			defer func() { <-turn }()

			c.All[i], errs[i] = cp.compareServer(ctx, v, name)
			c.All[i].remote = cp.changedRemotely(ctx, v, name)
		})
	}

	wg.Wait()

	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}

	cp.addVerdicts(ctx, v, c.All)

	for _, r := range c.All {
		c.Remote = append(c.Remote, r.remote...)
		if r.old {
			c.Outdated = append(c.Outdated, r)
		}
	}

	if slices.ContainsFunc(names, func(id core.Name) bool { return cp.Source.IsPublic(v.ServerOf(id), v.Locked.Servers[id]) }) {
		c.Public = cp.Source.Public().Sources()
	}

	return c, nil
}

// compareServer returns the row for one server, by comparing its locked version with the registry.
func (cp *Comparer) compareServer(ctx context.Context, v *deptree.View, name core.Name) (Server, error) {
	r := Server{
		ID:      name,
		Of:      v.ServerOf(name),
		Spelled: name.String(),
		Server:  v.AliasOf(name),
		Range:   strings.Join(v.RequestedRanges(name), ", "),
	}
	r.Members, r.RequiredBy = v.RequiredBy(name)
	id := name

	name = r.Of
	if e := v.Locked.Servers[id]; e != nil {
		r.Locked = e.Version
	}

	offer, err := cp.Source.Offer(ctx, name)
	if core.KindOf(err) == core.NotFound {
		r.Missing = true
		r.old = true
		r.public = name.Unlisted() || cp.Source.IsPublic(name, v.Locked.Servers[id])
		return r, nil
	}

	if err != nil {
		return r, err
	}

	if r.Wanted, err = cp.Source.Best(ctx, name, v.Ranges(id)...); err != nil {
		return r, err
	}

	if r.Latest, err = cp.Source.Best(ctx, name, "latest"); err != nil {
		return r, err
	}

	if err := r.setLockedState(ctx, cp.Source, offer); err != nil {
		return r, err
	}

	r.Unapproved = newestUnapproved(ctx, cp.Source, offer, r.Latest)

	_, direct := v.Direct[id]
	newer := cp.Source.Newer(ctx, name, r.Latest, r.Locked)
	canUpdate := r.Wanted != "" && r.Wanted != r.Locked
	rangeIsBehind := direct && (r.Wanted == "" || newer)
	r.old = r.State != "" || canUpdate || rangeIsBehind

	r.BeyondRange = direct && v.Overrides[id] == "" && cp.Source.Newer(ctx, name, r.Latest, r.Wanted)
	if r.Locked != "" && newer {
		r.Change = versions.Leap(r.Locked, r.Latest)
		if !name.Unlisted() { // To see the tools of a package that no hub lists, mcpm would have to start it.
			err = r.compare(ctx, cp.Source, v.Locked.Servers[id])
		}
	}

	return r, err
}

// newestUnapproved returns the highest release above a version that only lacks an approval, or "".
func newestUnapproved(ctx context.Context, source *versions.Source, offer *resolve.Offer, above string) (newest string) {
	for _, v := range offer.Versions {
		if v.Avoid && v.State.Resolvable() && !strings.Contains(v.Version, "-") && source.Newer(ctx, offer.Name, v.Version, above) {
			newest = v.Version
			above = v.Version
		}
	}

	return newest
}

// setLockedState sets the state of the locked version.
func (r *Server) setLockedState(ctx context.Context, source *versions.Source, offer *resolve.Offer) error {
	for _, v := range offer.Versions {
		if v.Version != r.Locked || v.State == core.Published {
			continue
		}

		r.State = v.State
		r.Message = v.Message
		if v.State != core.Deprecated {
			return nil
		}

		f, err := source.Fetch(ctx, r.Of, r.Locked) // Only the version itself names its replacement.
		if err != nil {
			return err
		}

		r.Replacement = f.Detail.Replacement
	}

	return nil
}

// compare sets the publisher of the latest version, and what it adds, if the manifest of the locked version is stored.
func (r *Server) compare(ctx context.Context, source *versions.Source, locked *store.Locked) error {
	h, err := source.Home()
	if err != nil {
		return err
	}

	f, err := source.Fetch(ctx, r.Of, r.Latest)
	if err != nil {
		return err
	}

	r.latestRegistry = f.Registry
	r.latestManifest = digest.SHA256(f.Canonical)

	if by := versions.Publisher(f.Detail); locked.Publisher != "" && by != locked.Publisher {
		r.Publisher = cmp.Or(by, "unknown")
	}

	old, err := h.Manifest(locked.Manifest)
	if err != nil {
		return nil
	}

	seen := source.SeenTools(ctx, r.Of, r.Locked, old, f)
	r.Changes = seen.Changes(old, f.Manifest)
	r.Class = r.Changes.Class()

	for _, d := range seen.CapabilityChanges(old, f.Manifest) {
		switch {
		case d.Label == "tools" && d.Mark == "+":
			r.Added = append(r.Added, d.Text)
		case d.Label == "tools" && d.Mark == "-":
			r.Removed = append(r.Removed, d.Text)
		}
	}

	for _, d := range declared.PermissionChanges(old, f.Manifest) {
		if d.Mark == "+" {
			r.Permissions = append(r.Permissions, strings.TrimSuffix(d.Text, "   NEW"))
		}
	}

	return nil
}

// changedRemotely returns the recent changes that a hub saw in a remote server without a new version. A lockfile cannot prevent
// such changes.
func (cp *Comparer) changedRemotely(ctx context.Context, v *deptree.View, id core.Name) []wire.ChangeRecord {
	name := v.ServerOf(id)
	locked := v.Locked.Servers[id]

	if locked == nil || cp.Source.Offline {
		return nil
	}

	if name.Unlisted() || cp.Source.IsPublic(name, locked) { // Only a hub keeps a history.
		return nil
	}

	h, err := cp.Source.Home()
	if err != nil {
		return nil
	}

	if m, err := h.Manifest(locked.Manifest); err != nil || len(declared.RemoteHosts(m)) == 0 {
		return nil
	}

	c, err := cp.Source.Client(name)
	if err != nil {
		return nil
	}

	list, err := c.Changes(ctx, string(name))
	if err != nil { // Older hubs have no history.
		cp.Source.Report.Debugf("mcpm: no history of %s: %v\n", name, err)
		return nil
	}

	return slices.DeleteFunc(list.Records, func(r wire.ChangeRecord) bool {
		return r.From != "" || r.At.Before(cp.Now().AddDate(0, 0, -recentDays))
	})
}
