package opensearch

import (
	"context"
	"fmt"
	"hash/fnv"
	"net/http"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

// Boosts of name matches. The engine scores with 32-bit floats, so higher boosts would leave fewer digits for the
// words, whose scores add up to a few thousand.
const (
	boostExact  = 20_000
	boostPrefix = 10_000
)

// Search implements core.Index.
func (x *Index) Search(ctx context.Context, q core.SearchQuery) (core.SearchResult, error) {
	if err := analysis.CheckQuery(q); err != nil {
		return core.SearchResult{}, err
	}

	if err := x.ensureIndex(ctx); err != nil {
		return core.SearchResult{}, indexError("searched", err)
	}

	ask := analysis.NewQuery(analysis.Truncate(q.Text), q.Typing)
	ranked := ask != nil && q.Sort == core.ByRelevance

	body := object{"size": q.Limit, "from": q.Offset, "track_total_hits": true, "query": addFilters(ask, q), "sort": sortClause(q.Sort, ranked)}
	if len(q.Facets) > 0 {
		body["aggs"] = facetAggregations(q.Facets)
	}

	var out struct {
		Hits struct {
			Total struct{ Value int64 }
			Hits  []struct {
				ID      string   `json:"_id"`
				Score   float64  `json:"_score"`
				Matched []string `json:"matched_queries"`
			}
		}
		Aggregations map[string]struct {
			Buckets []struct {
				Key   string
				Count int `json:"doc_count"`
			}
		}
	}
	if err := x.c.Read(ctx, http.MethodPost, "/"+x.alias+"/_search?"+searchOptions(q.Text), body, &out); err != nil {
		return core.SearchResult{}, indexError("searched", err)
	}

	res := core.SearchResult{Total: out.Hits.Total.Value, Hits: make([]core.Hit, 0, len(out.Hits.Hits))}
	for _, h := range out.Hits.Hits {
		hit := core.Hit{ID: h.ID, Score: h.Score}
		switch {
		case ranked && h.Score == 0: // The text does not match this hit.
			continue
		case ranked && slices.Contains(h.Matched, analysis.ExactName):
			hit.Tier = core.TierExact
		case ranked && slices.Contains(h.Matched, analysis.NamePrefix):
			hit.Tier = core.TierPrefix
		}

		res.Hits = append(res.Hits, hit)
	}

	for name, a := range out.Aggregations {
		if res.Facets == nil {
			res.Facets = map[core.Facet][]core.FacetCount{}
		}

		var list []core.FacetCount
		for _, b := range a.Buckets {
			list = append(list, core.FacetCount{Value: b.Key, Count: b.Count})
		}

		res.Facets[core.Facet(name)] = list
	}

	return res, nil
}

// searchOptions makes the engine use word frequencies of all shards, use the same replicas for all pages of a text, and
// return no partial results.
func searchOptions(text string) string {
	h := fnv.New32a()
	_, _ = h.Write([]byte(text))

	return fmt.Sprintf("search_type=dfs_query_then_fetch&allow_partial_search_results=false&preference=q%x"+
		"&filter_path=hits.total.value,hits.hits._id,hits.hits._score,hits.hits.matched_queries,aggregations.*.buckets,suggest", h.Sum32())
}

func sortClause(sort core.SearchSort, ranked bool) []object {
	var out []object
	if ranked {
		out = append(out, object{"_score": "desc"})
	} else if sort == core.ByName {
		out = append(out, object{"order": "asc"})
	} else if sort == core.ByTitle {
		out = append(out, object{"title": "asc"})
	} else if slices.Contains(core.IndexedRanks, sort) {
		out = append(out, object{"by." + string(sort): "desc"}, object{"installs": "desc"})
	} else {
		for _, field := range sorts[sort] {
			out = append(out, object{field: "desc"})
		}
	}

	return append(out, object{"id": "asc"})
}

func facetAggregations(facets []core.Facet) object {
	out := object{}
	for _, f := range facets {
		out[string(f)] = object{"terms": object{"field": analysis.FacetFieldPrefix + string(f), "size": core.MaxFacetValues, "shard_size": 1000,
			"order": []object{{"_count": "desc"}, {"_key": "asc"}}}}
	}

	return out
}

// addFilters adds the filters of a search, which do not affect the score.
func addFilters(ask *analysis.Query, q core.SearchQuery) object {
	var must, filter []object

	if ask != nil {
		main := translate(*ask)

		if q.Also != nil {
			if also := q.Also(); len(also) > 0 {
				main = object{"bool": object{"should": []object{main, {"constant_score": object{"filter": ids(also), "boost": 0}}}}}
			}
		}

		must = append(must, main)
	}

	for facet, values := range q.Filter {
		if len(values) == 0 {
			continue
		}

		labels := make([]string, len(values))
		for i, v := range values {
			labels[i] = analysis.Label(v)
		}

		filter = append(filter, object{"terms": object{analysis.FacetFieldPrefix + string(facet): labels}})
	}

	if q.Among != nil {
		filter = append(filter, ids(q.Among))
	}

	if len(must)+len(filter) == 0 {
		return object{"match_all": object{}}
	}

	return object{"bool": object{"must": must, "filter": filter}}
}

func ids(list []string) object { return object{"terms": object{"id": list}} }

// translate returns the engine's form of a query.
func translate(q analysis.Query) object {
	switch {
	case q.Field == analysis.ExactName:
		return nameTerm(q, boostExact)
	case q.Field == analysis.NamePrefix:
		return nameTerm(q, boostPrefix)
	case q.Field != "":
		return object{"term": object{q.Field: object{"value": q.Value, "boost": q.Boost}}}
	case len(q.All) == 1:
		return translate(q.All[0])
	case len(q.All) > 1:
		return object{"bool": object{"must": translateAll(q.All)}}
	case len(q.Any) == 1:
		return translate(q.Any[0])
	}

	return object{"bool": object{"should": translateAll(q.Any), "minimum_should_match": q.Min}}
}

func translateAll(list []analysis.Query) []object {
	out := make([]object, len(list))
	for i, q := range list {
		out[i] = translate(q)
	}

	return out
}

// nameTerm returns a query for a name, which ranks first and is reported with the hit.
func nameTerm(q analysis.Query, boost float64) object {
	return object{"constant_score": object{"filter": object{"term": object{q.Field: q.Value}}, "boost": boost, "_name": q.Field}}
}
