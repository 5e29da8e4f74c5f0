package bleveindex

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

// Search implements core.Index.
func (x *Index) Search(ctx context.Context, q core.SearchQuery) (core.SearchResult, error) {
	if err := analysis.CheckQuery(q); err != nil {
		return core.SearchResult{}, err
	}

	x.mu.RLock()
	defer x.mu.RUnlock()

	r, err := x.open(ctx)
	if err != nil {
		return core.SearchResult{}, indexError("searched", err)
	}
	defer x.close(r)

	out, err := x.search(r, q)
	if err != nil {
		return core.SearchResult{}, indexError("searched", err)
	}

	return out, nil
}

func (x *Index) search(r *reader, q core.SearchQuery) (out core.SearchResult, err error) {
	docs, err := x.applyFilters(r, q)
	if err != nil {
		return out, err
	}

	var a *textMatches

	query := analysis.NewQuery(analysis.Truncate(q.Text), q.Typing)
	switch {
	case query != nil:
		if a, err = x.matchText(r, *query, q.Also); err != nil {
			return out, err
		}

		if docs != nil {
			a.all.intersect(docs)
		}

		docs = a.all
	case docs == nil:
		docs = r.allDocs()
	}

	out.Total = docs.count()

	switch {
	case q.Limit == 0:
	case q.Sort == core.ByID:
		out.Hits, err = x.pageByScore(r, &textMatches{nameOrAlso: docs, all: docs}, q.Offset, q.Limit)
	case a != nil && q.Sort == core.ByRelevance:
		out.Hits, err = x.pageByScore(r, a, q.Offset, q.Limit)
	default:
		out.Hits, err = x.pageByField(r, docs, sortField(q.Sort), q.Offset, q.Limit)
	}

	if err == nil {
		out.Facets, err = x.countFacets(r, docs, q.Facets)
	}

	return out, err
}

// applyFilters returns the documents that match the filters of a query, or nil if it has none.
func (x *Index) applyFilters(r *reader, q core.SearchQuery) (docSet, error) {
	if q.Among != nil {
		return x.filterDocs(r, q.Among, q.Filter)
	}

	var docs docSet

	for facet, values := range q.Filter {
		if len(values) == 0 {
			continue
		}

		set := r.set()
		for _, v := range values {
			n, err := r.lookUp(analysis.FacetFieldPrefix+string(facet), analysis.Label(v))
			if err == nil && n > 0 {
				err = r.readPostings(n, false, nil, func(doc uint32, _, _ float64) { set.add(doc) })
			}

			if err != nil {
				return nil, err
			}
		}

		if docs == nil {
			docs = set
		} else {
			docs.intersect(set)
		}
	}

	return docs, nil
}

// filterDocs returns the documents with these IDs that match a filter. They are few, so it checks the labels of each
// instead of reading all documents with a label.
func (x *Index) filterDocs(r *reader, ids []string, filter core.Labels) (docSet, error) {
	docs := r.set()
	if err := x.docIDs.add(r, ids, docs); err != nil {
		return nil, err
	}

	parts, wanted, err := x.facetColumns.filter(r.snapshot, filter)
	if err != nil {
		return nil, err
	}

	for _, labels := range wanted {
		at := 0
		for doc := range docs.each() {
			for uint64(doc) >= parts[at].end {
				at++
			}

			if !parts[at].has(doc, labels) {
				docs.remove(doc)
			}
		}
	}

	return docs, nil
}

// pageByScore returns a page of hits by score. Equal scores are sorted by ID.
func (x *Index) pageByScore(r *reader, a *textMatches, offset, limit int) ([]core.Hit, error) {
	ids, err := x.docIDs.snapshot(r)
	if err != nil {
		return nil, err
	}

	r.best = ids.best(a, offset+limit, r.best)
	list := r.best[min(offset, len(r.best)):]

	hits := make([]core.Hit, len(list))
	for i, m := range list {
		hits[i] = core.Hit{ID: ids.id(m.doc), Score: m.score, Tier: a.tier(m.doc)}
	}

	return hits, nil
}
