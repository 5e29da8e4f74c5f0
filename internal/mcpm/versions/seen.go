package versions

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
)

// SeenTools returns the tools of an update and of the version before it, which has the manifest m, if the hub has seen the update run.
// Without an answer of the hub, only the manifests are compared, and the guard compares the tools at the start.
func (p *Source) SeenTools(ctx context.Context, name core.Name, before string, m *manifest.Manifest, update *Fetched) declared.Seen {
	if update.Detail == nil || update.Detail.Seen.By == "" || update.Detail.Version.Version == before {
		return declared.Seen{}
	}

	// Both versions reach the same server, so staying with the old one would not avoid its changes.
	isLive := update.Detail.Seen.By == core.SeenByProbe || update.Detail.Runtime == core.RemotePackage
	if m == nil || (isLive && slices.Equal(addressesOf(m), addressesOf(update.Manifest))) {
		return declared.Seen{}
	}

	c, err := p.Client(name)
	if err != nil {
		return declared.Seen{}
	}

	old, err := c.Capabilities(ctx, name.String(), before)
	if err != nil {
		return declared.Seen{}
	}

	return declared.Seen{Old: old.Capabilities, New: update.Detail.Capabilities}
}

func addressesOf(m *manifest.Manifest) (all []string) {
	for _, spec := range m.Servers {
		if spec.Remote != nil {
			all = append(all, spec.Remote.URL)
		} else if spec.URL != "" {
			all = append(all, spec.URL)
		}
	}

	slices.Sort(all)

	return all
}
