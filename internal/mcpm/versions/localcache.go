package versions

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Entry is a locked server that is complete in the store.
type Entry struct {
	*store.Locked
	Manifest *manifest.Manifest
	Place    string // Place is the project directory with the lockfile, or "all projects".
}

// Find returns the versions of a server from some registries that are locked on this machine, without duplicates. It skips
// unreadable lockfiles.
func Find(h store.Home, name core.Name, registries []string, platform string) ([]Entry, error) {
	projects, err := h.Projects()
	if err != nil {
		return nil, err
	}

	var out []Entry

	for _, p := range projects {
		lock, err := store.ReadLockfile(p.Lock())
		if err != nil {
			continue
		}

		for _, id := range lock.Names() {
			e := lock.Servers[id]

			known := slices.ContainsFunc(out, func(x Entry) bool { return x.Version == e.Version })
			if known || e.Of(id) != name || !slices.Contains(registries, e.Registry) || h.Lacking(e, platform) != "" {
				continue
			}

			m, err := h.ManifestOf(id, e)
			if err != nil || e.Check(id, m) != nil {
				continue
			}

			place := p.Dir
			if p.Global {
				place = "all projects"
			}

			out = append(out, Entry{e, m, place})
		}
	}

	return out, nil
}

// Offer returns the versions for the resolver.
func Offer(name core.Name, list []Entry) *resolve.Offer {
	o := &resolve.Offer{Name: name}
	for _, e := range list {
		o.Versions = append(o.Versions, resolve.Version{Version: e.Version, State: core.Published})
	}

	return o
}

// Detail returns an entry like a hub, as far as it is known.
func (e Entry) Detail(name core.Name) *wire.VersionDetail {
	d := &wire.VersionDetail{Version: wire.Version{
		Name:           name.String(),
		Version:        e.Version,
		State:          core.Published,
		ManifestDigest: e.Locked.Manifest,
	}}

	d.Mirrored = e.Publisher == store.Copied
	if account, ok := strings.CutPrefix(e.Publisher, "@"); ok {
		d.PublishedBy = account
	}

	if b := e.Bundle(); b != nil {
		d.Bundle = &wire.Bundle{Integrity: b.Integrity, Size: b.Size}
	}

	for _, c := range manifest.CapabilitiesOf(e.Manifest) {
		switch c.Type {
		case core.Tool:
			d.Tools++
		case core.Resource:
			d.Resources++
		case core.Prompt:
			d.Prompts++
		case core.Skill:
			d.Skills++
		}
	}

	return d
}
