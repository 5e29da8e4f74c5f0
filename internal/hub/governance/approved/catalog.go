package approved

import (
	"bytes"
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// Catalog reads the official list with only the versions that a person may run. If the latest version of a server is refused, the
// newest one that is allowed takes its place.
type Catalog struct {
	service *Service
	judges  Judges
}

// CatalogFor returns the catalog of an account under the rules of the hub and of the owners of namespaces. It returns nil if those
// refuse nothing.
func (s *Service) CatalogFor(ctx context.Context, namespaces []string, accountID string) (*Catalog, error) {
	authorities, err := s.Notary.AuthoritiesOf(ctx, namespaces)
	if err != nil {
		return nil, err
	}

	judges, err := s.JudgesOf(ctx, authorities, accountID, "")
	if err != nil {
		return nil, err
	}

	judges = judges.Enforcing()
	if len(judges) == 0 {
		return nil, nil
	}

	return &Catalog{s, judges}, nil
}

// Page is like that of the registry.
func (c *Catalog) Page(ctx context.Context, q core.CatalogQuery) (allowed []core.CatalogRow, _ error) {
	const rowsAtOnce = 100

	limit := q.Limit
	q.Limit = rowsAtOnce

	for len(allowed) < limit {
		rows, err := c.service.Registry.PageWithout(ctx, q, c.judges.RefuseAll)
		if err != nil {
			return nil, err
		}

		if len(rows) == 0 {
			break
		}

		last := rows[len(rows)-1]

		kept, err := c.keep(ctx, rows, q.Version == "latest")
		if err != nil {
			return nil, err
		}

		// A cursor with a stand-in for the latest version leads to the same server again.
		if q.Version == "latest" {
			kept = slices.DeleteFunc(kept, func(row core.CatalogRow) bool { return row.Name == q.AfterName })
		}

		allowed = append(allowed, kept...)
		q.AfterName = last.Name
		q.AfterVersion = last.Version

		if len(rows) < rowsAtOnce {
			break
		}
	}

	allowed, _ = core.First(allowed, limit) // The next page begins after the last row.

	return allowed, nil
}

// LatestOf is like that of the registry.
func (c *Catalog) LatestOf(ctx context.Context, serverIDs []string) ([]core.CatalogRow, error) {
	rows, err := c.service.Registry.LatestOf(ctx, serverIDs)
	if err != nil {
		return nil, err
	}

	return c.keep(ctx, rows, true)
}

// PageByDate is like that of the registry.
func (c *Catalog) PageByDate(ctx context.Context, name core.Name, includeDeleted bool) ([]core.CatalogRow, error) {
	rows, err := c.service.Registry.PageByDate(ctx, name, includeDeleted)
	if err != nil {
		return nil, err
	}

	return c.keep(ctx, rows, false)
}

func (c *Catalog) keep(ctx context.Context, rows []core.CatalogRow, latest bool) (kept []core.CatalogRow, _ error) {
	for _, row := range rows {
		if c.judges.RefuseAll(row.Name) {
			continue
		}

		allowed, err := c.allows(ctx, row)
		if err != nil {
			return nil, err
		}

		if allowed {
			kept = append(kept, row)
			continue
		}

		if latest {
			older, err := c.newestAllowed(ctx, row.Name)
			if err != nil {
				return nil, err
			}

			kept = append(kept, older...)
		}
	}

	return kept, nil
}

func (c *Catalog) allows(ctx context.Context, row core.CatalogRow) (bool, error) {
	t, err := c.service.Named(ctx, row.Name.String(), row.Version)
	if err != nil {
		return false, err
	}

	d, err := c.judges.Decide(ctx, t)
	if err != nil {
		return false, err
	}

	return d.Allowed(), nil
}

// newestAllowed returns one row or none. Galleries only show rows that are marked as the latest.
func (c *Catalog) newestAllowed(ctx context.Context, name core.Name) ([]core.CatalogRow, error) {
	const maxTried = 200

	rows, err := c.service.Registry.PageByDate(ctx, name, false)
	if err != nil {
		return nil, err
	}

	rows, _ = core.First(rows, maxTried) // An approval covers at most half as many.

	for _, row := range rows {
		allowed, err := c.allows(ctx, row)
		if err != nil {
			return nil, err
		}

		if allowed {
			row.Meta = bytes.Replace(row.Meta, []byte(`"isLatest":false`), []byte(`"isLatest":true`), 1)
			return []core.CatalogRow{row}, nil
		}
	}

	return nil, nil
}
