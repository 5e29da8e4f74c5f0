package versions

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
)

// SeenTools returns the tools of an update and of the version before it, if the hub has seen the update run. Without an answer of
// the hub, only the manifests are compared, and the guard compares the tools at the start.
func (p *Source) SeenTools(ctx context.Context, name core.Name, before string, update *Fetched) declared.Seen {
	if update.Detail == nil || update.Detail.Seen.By == "" || update.Detail.Version.Version == before {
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
