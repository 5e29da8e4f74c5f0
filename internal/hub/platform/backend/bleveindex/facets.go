package bleveindex

import (
	"math/bits"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/hub/search/topk"
)

// fieldLabels holds the labels of all facets, each as facet, labelSeparator and value: reading one column is much
// faster than reading one for each facet.
const (
	fieldLabels    = "labels"
	labelSeparator = "\x01"
)

// labelsOf returns the terms of fieldLabels.
func labelsOf(fields []analysis.Field) []byte {
	var b []byte

	for _, f := range fields {
		facet := f.Facet()
		if facet == "" {
			continue
		}

		for _, label := range f.Split() {
			b = append(append(append(append(b, facet...), labelSeparator...), label...), 0)
		}
	}

	return b
}

// countFacets returns the most frequent values of facets among documents.
func (x *Index) countFacets(r *reader, docs docSet, facets []core.Facet) (map[core.Facet][]core.FacetCount, error) {
	if len(facets) == 0 {
		return nil, nil
	}

	parts, all, err := x.facetColumns.snapshot(r.snapshot)
	if err != nil {
		return nil, err
	}
	defer r.resetCounts()

	if err := r.countLabels(parts, all.texts.Len(), docs); err != nil {
		return nil, err
	}

	counts := r.labels
	order := func(a, b int32) int {
		if counts[a] != counts[b] {
			return int(counts[b]) - int(counts[a])
		}

		return all.compare(int(a), int(b))
	}

	heaps := make([]*topk.Heap[int32], len(all.facets)) // Facets that are not needed have no heap.
	for i, f := range all.facets {
		if slices.Contains(facets, f) {
			heaps[i] = topk.New(core.MaxFacetValues, order)
		}
	}

	worst := make([]int32, len(heaps))

	for _, i := range r.counted {
		facet := all.facetOf[i]
		n := counts[i]

		heap := heaps[facet]
		if heap == nil || (heap.Full() && (n < counts[worst[facet]] || (n == counts[worst[facet]] && all.compare(int(i), int(worst[facet])) > 0))) {
			continue // Most values have only one server.
		}

		heap.Add(i)

		if heap.Full() {
			worst[facet] = heap.Worst()
		}
	}

	out := make(map[core.Facet][]core.FacetCount, len(facets))
	for _, f := range facets {
		out[f] = nil
		if at := slices.Index(all.facets, f); at >= 0 {
			top := heaps[at].Sorted()

			list := make([]core.FacetCount, len(top))
			for j, i := range top {
				list[j] = core.FacetCount{Value: all.value(int(i)), Count: int(counts[i])}
			}

			out[f] = list
		}
	}

	return out, nil
}

// countLabels counts in r.labels how many of the documents have each label. r.counted lists the labels that occur,
// which are few in most searches.
func (r *reader) countLabels(parts []numberedSegment, labels int, docs docSet) error {
	if len(r.labels) < labels {
		r.labels = make([]int32, labels+labels/8)
	}

	counts := r.labels
	counted := r.counted[:0]
	defer func() { r.counted = counted }()

	count := func(label uint32, n int32) {
		if counts[label] == 0 {
			counted = append(counted, int32(label))
		}

		counts[label] += n
	}

	room := r.set()
	for _, p := range parts {
		if err := r.ctx.Err(); err != nil {
			return err
		}

		here := docs.slice(room, uint32(p.base), uint32(p.end))
		for _, l := range p.common {
			if n := here.countCommon(l.docs); n > 0 {
				count(l.number, n)
			}
		}

		for i, word := range here {
			for ; word != 0; word &= word - 1 {
				doc := i*64 + bits.TrailingZeros64(word)
				for _, label := range p.ids[p.starts[doc]:p.starts[doc+1]] {
					count(label, 1)
				}
			}
		}
	}

	return nil
}

// resetCounts sets all counts to zero.
func (r *reader) resetCounts() {
	for _, i := range r.counted {
		r.labels[i] = 0
	}

	r.counted = r.counted[:0]
}
