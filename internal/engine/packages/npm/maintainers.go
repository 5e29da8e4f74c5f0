package npm

import (
	"context"
	"net/url"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
)

// Maintainers returns the sorted accounts that could publish a package when a version was published.
func (e *Engine) Maintainers(ctx context.Context, name, version string) ([]string, error) {
	at := e.Config.For(name)

	raw, err := e.Fetch.Get(ctx, fetch.Request{URL: at.URL + "/" + escaped(name) + "/" + url.PathEscape(version), Accept: "application/json", Header: at.header()})
	if err != nil {
		return nil, err
	}

	var described struct{ Maintainers []struct{ Name string } }

	lenient(raw, &described)

	var names []string
	for _, m := range described.Maintainers {
		names = append(names, m.Name)
	}

	slices.Sort(names)

	return slices.Compact(names), nil
}
