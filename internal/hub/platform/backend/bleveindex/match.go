package bleveindex

import (
	"cmp"
	"math"
	"slices"

	"github.com/mcphub/mcphub/internal/format/analysis"
)

// match is a document that matches a query. Lists of matches are sorted by document.
type match struct {
	doc   uint32
	score float32
}

// Parameters of BM25: how quickly further occurrences of a word stop to count, and how much the length of a field does.
const (
	bm25K1 = 1.2
	bm25B  = 0.75
)

// find returns the matches of a query. If only is not nil, the caller needs only these documents, but the result may
// contain others.
func (r *reader) find(q analysis.Query, only []match) ([]match, error) {
	switch {
	case q.Field != "":
		return r.matchTerm(q, only)
	case len(q.All) > 0:
		return r.matchAll(q.All, only)
	}

	return r.matchAny(q.Any, q.Min, only)
}

func (r *reader) matchTerm(q analysis.Query, only []match) ([]match, error) {
	n, err := r.lookUp(q.Field, q.Value)
	if err != nil {
		return nil, err
	}

	if n == 0 {
		return nil, nil
	}

	terms, err := r.snapshot.FieldCardinality(q.Field)
	if err != nil {
		return nil, err
	}

	average := math.Ceil(float64(terms) / float64(r.docs))
	idf := math.Log(1 + (float64(r.docs)-float64(n)+0.5)/(float64(n)+0.5))
	weight := cmp.Or(q.Boost, 1) * idf * idf * bm25K1

	size := int(n)
	if shouldSkipAhead(n, only) {
		size = len(only)
	}

	out := r.newList(size)
	err = r.readPostings(n, true, only, func(doc uint32, freq, length float64) {
		frequency := math.Sqrt(freq)
		out = append(out, match{doc, float32(weight * frequency / (frequency + bm25K1*(1-bm25B+bm25B*length/average)))})
	})

	return out, err
}

// matchAll returns the documents that match all queries, with the sum of their scores.
func (r *reader) matchAll(qs []analysis.Query, only []match) ([]match, error) {
	for i, q := range qs {
		found, err := r.find(q, only)
		if err != nil {
			return nil, err
		}

		if len(found) == 0 {
			return nil, nil
		}

		if i > 0 {
			found = r.intersectSum(only, found)
		}

		only = found
	}

	return only, nil
}

// intersectSum returns the documents that are in both lists, with the sum of their scores.
func (r *reader) intersectSum(a, b []match) []match {
	if len(a) > len(b) {
		a, b = b, a
	}

	out := r.newList(len(a))
	if len(b) > 8*len(a) {
		b = intersect(r.newList(len(a)), b, a)
	}

	for len(a) > 0 && len(b) > 0 {
		switch {
		case a[0].doc < b[0].doc:
			a = a[1:]
		case a[0].doc > b[0].doc:
			b = b[1:]
		default:
			out = append(out, match{a[0].doc, a[0].score + b[0].score})
			a = a[1:]
			b = b[1:]
		}
	}

	return out
}

// matchAny returns the documents that match at least minMatches of the queries. The sum of the scores is multiplied by the share
// of queries that match.
func (r *reader) matchAny(qs []analysis.Query, minMatches int, only []match) ([]match, error) {
	if len(qs) == 1 {
		return r.find(qs[0], only)
	}

	before := r.position()

	lists := make([][]match, 0, len(qs))
	for _, q := range qs {
		found, err := r.find(q, only)
		if err != nil {
			return nil, err
		}

		if len(found) > 0 {
			lists = append(lists, found)
		}
	}

	return r.release(before, r.union(lists, len(qs), minMatches)), nil
}

// maxMergedLists is the number of lists up to which merging them is faster than adding up scores by document number, in a
// large index. Merging slows down with the number of lists, adding up with the number of documents.
const maxMergedLists = 6

// union combines lists of matches. queries is the total number of queries, including those without matches.
func (r *reader) union(lists [][]match, queries, minMatches int) []match {
	if len(lists) <= 1 || (len(lists) <= maxMergedLists && r.size >= largeIndexDocs) {
		return r.merge(slices.Clone(lists), queries, minMatches)
	}

	n := 0
	for _, list := range lists {
		n += len(list)
		for _, m := range list {
			r.sums[m.doc] += m.score
			r.counts[m.doc]++
			r.seen.add(m.doc)
		}
	}

	out := r.newList(n)
	for doc := range r.seen.each() {
		if count := r.counts[doc]; int(count) >= minMatches {
			out = append(out, match{doc, r.sums[doc] * float32(count) / float32(queries)})
		}

		r.sums[doc] = 0
		r.counts[doc] = 0
	}

	clear(r.seen)

	return out
}

// merge is union for few lists. It changes lists.
func (r *reader) merge(lists [][]match, queries, minMatches int) []match {
	lists = slices.DeleteFunc(lists, func(list []match) bool { return len(list) == 0 })
	if len(lists) < max(1, minMatches) {
		return nil
	}

	n := 0
	for _, list := range lists {
		n += len(list)
	}

	out := r.newList(n)

	if len(lists) == 1 {
		for _, m := range lists[0] {
			out = append(out, match{m.doc, m.score / float32(queries)})
		}

		return out
	}

	for {
		next := uint32(math.MaxUint32)

		for _, list := range lists {
			if len(list) > 0 {
				next = min(next, list[0].doc)
			}
		}

		if next == math.MaxUint32 {
			return out
		}

		sum := float32(0)
		count := 0

		for i, list := range lists {
			if len(list) > 0 && list[0].doc == next {
				sum = sum + list[0].score
				count++
				lists[i] = list[1:]
			}
		}

		if count >= minMatches {
			out = append(out, match{next, sum * float32(count) / float32(queries)})
		}
	}
}
