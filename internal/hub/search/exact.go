package search

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Named returns the server whose current or former full name is a text, or nil. It leaves out withdrawn servers, as all searches do.
func (s *Service) Named(ctx context.Context, text string) (*core.Server, error) {
	name, invalid := core.ParseMirrorName(strings.TrimPrefix(strings.Trim(text, " \t\"'"), "@"))
	if invalid != nil {
		return nil, nil //nolint:nilerr // Other texts are words.
	}

	srv, err := s.store.Server(ctx, string(name))
	if core.KindOf(err) == core.NotFound || (err == nil && srv.Withdrawn()) {
		return nil, nil
	}

	return srv, err
}

// namedFirst puts the server with exactly the name that was searched for before all other hits, even if the index does not have
// it yet. With filters, it must be among the hits.
func namedFirst(p *Page, q Query, named *core.Server, hits []core.Hit) []core.Hit {
	if named == nil {
		return hits
	}

	at := slices.IndexFunc(hits, func(h core.Hit) bool { return h.ID == named.ID })

	switch {
	case at >= 0:
		return slices.Concat(hits[at:at+1], hits[:at], hits[at+1:])
	case len(p.Filter) > 0 || q.Among != nil:
		return hits
	}

	p.Total = max(p.Total, int64(len(hits)+1))

	return slices.Concat([]core.Hit{{ID: named.ID}}, hits)
}

// withCurrentNames returns a filter in which publishers have the names that they have today.
func (s *Service) withCurrentNames(ctx context.Context, filter core.Labels) (core.Labels, error) {
	if len(filter[core.FacetPublisher]) == 0 {
		return filter, nil
	}

	publishers := slices.Clone(filter[core.FacetPublisher])

	current, err := s.store.CurrentNames(ctx, publishers...)
	if err != nil {
		return nil, err
	}

	for i, name := range publishers {
		if !strings.Contains(name, "/") { // The new name of a server may be private.
			publishers[i] = current[i]
		}
	}

	filter = maps.Clone(filter)
	filter[core.FacetPublisher] = publishers

	return filter, nil
}

// originalsFirst moves the starter catalog's server whose name is the search text ahead of public servers that were published
// here, which anyone could name alike. servers has the server of each hit.
func originalsFirst(hits []core.Hit, servers []*core.Server, text string) {
	wanted := core.Name(strings.Join(strings.Fields(text), "-")).Stem()
	copyAt := -1

	for i, srv := range servers {
		switch {
		case srv == nil || strings.Contains(text, "/"):
		case copyAt < 0 && !srv.Mirrored() && srv.Restriction == "":
			copyAt = i
		case copyAt >= 0 && srv.Origin == "starter" && srv.Latest.State == core.Published && srv.Name.Stem() == wanted:
			original := hits[i]
			copy(hits[copyAt+1:i+1], hits[copyAt:i])
			hits[copyAt] = original
			copyAt++
		}
	}
}
