package localvec

import (
	"iter"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search/vec"
	"github.com/mcphub/mcphub/internal/lib/strtable"
)

// entry is one change: a server's vectors, or its removal.
type entry struct {
	id      string
	removed bool
	labels  []string // A label has the form "facet:value".
	dims    int
	bytes   []int8    // bytes has all vectors, one after the other.
	scales  []float32 // scales has the value of a byte of 1 in each vector.
}

const (
	maxLabel = 200
	maxParts = 256 // maxParts is the number of vectors of one server.
)

// newEntry quantizes the vectors of a server. The first vector of an index sets dims.
func newEntry(d core.VectorDoc, dims *int) (entry, error) {
	e := entry{id: d.ID}
	for facet, values := range d.Labels {
		for _, v := range values {
			l := string(facet) + ":" + v
			e.labels = append(e.labels, l[:min(len(l), maxLabel)])
		}
	}

	if len(d.Parts) > maxParts {
		return e, core.Errorf(core.Invalid, "a server has %d vectors; at most %d are allowed", len(d.Parts), maxParts)
	}

	for _, p := range d.Parts {
		if *dims == 0 {
			*dims = len(p)
		}

		if len(p) != *dims || len(p) == 0 {
			return e, core.Errorf(core.Invalid, "a vector has %d dimensions, the index has %d", len(p), *dims).
				WithHint("rebuild the index: mcphub admin reindex")
		}

		b, scale := vec.Quantize(p)
		e.bytes = append(e.bytes, b...)
		e.scales = append(e.scales, scale)
	}

	e.dims = *dims

	return e, nil
}

// set is the index in memory. Servers have numbers.
type set struct {
	dims         int
	ids          strtable.Table // ids has the ID of each server. A server that is replaced gets a new number.
	removed      []bool
	labels       labelIndex
	firstPart    []int32 // firstPart has the index in places of the first vector of each server.
	removedCount int     // removedCount is the number of removed servers.

	places       []partRef // places has the location of each vector.
	groups       []group
	centroids    vec.List
	groupedParts int // groupedParts is the number of vectors at the last clustering.
}

// partRef is the location of a vector: the cluster, and the index in it.
type partRef struct{ group, index int32 }

// group is a cluster of similar vectors.
type group struct {
	vec.List
	owner []int32 // owner has the server number of each vector, or -1 if it was removed.
}

func (g *group) add(owner int32, bytes []int8, scale float32) {
	g.Add(bytes, scale)
	g.owner = append(g.owner, owner)
}

func newSet() *set {
	return &set{groups: make([]group, 1)}
}

// apply applies a change.
func (s *set) apply(e entry) {
	s.remove(e.id)

	if e.removed {
		return
	}

	if s.dims == 0 {
		s.dims = e.dims
	}

	n := int32(s.ids.Append(e.id))
	s.removed = append(s.removed, false)
	s.firstPart = append(s.firstPart, int32(len(s.places)))
	for _, l := range e.labels {
		s.labels.add(l, n)
	}

	var work []float32

	for i, scale := range e.scales {
		b := e.bytes[i*s.dims : (i+1)*s.dims]
		to := nearestGroup(&s.centroids, b, &work)
		s.places = append(s.places, partRef{to, int32(len(s.groups[to].owner))})
		s.groups[to].add(n, b, scale)
	}
}

// partsOf returns the locations of a server's vectors.
func (s *set) partsOf(n int32) []partRef {
	if int(n)+1 < len(s.firstPart) {
		return s.places[s.firstPart[n]:s.firstPart[n+1]]
	}

	return s.places[s.firstPart[n]:]
}

// numberOf returns the number of a server, and whether the index has it.
func (s *set) numberOf(id string) (int32, bool) {
	n, ok := s.ids.Find(id)
	return int32(n), ok && !s.removed[n]
}

// count returns the number of servers.
func (s *set) count() int { return s.ids.Len() - s.removedCount }

func (s *set) remove(id string) {
	n, ok := s.numberOf(id)
	if !ok {
		return
	}

	s.removed[n] = true
	for _, p := range s.partsOf(n) {
		s.groups[p.group].owner[p.index] = -1
	}

	s.removedCount++
}

// entries returns all servers, in the order in which they were added.
func (s *set) entries() iter.Seq[entry] {
	return func(yield func(entry) bool) {
		labels := s.labels.byServer(s.ids.Len())

		for n, removed := range s.removed {
			if removed {
				continue
			}

			e := entry{id: s.ids.At(n), labels: labels[n], dims: s.dims}
			for _, p := range s.partsOf(int32(n)) {
				g := s.groups[p.group]
				at := int(p.index)
				e.bytes = append(e.bytes, g.Bytes[at*s.dims:(at+1)*s.dims]...)
				e.scales = append(e.scales, g.Scales[at])
			}

			if !yield(e) {
				return
			}
		}
	}
}

// filter returns which servers match a filter, or nil for all.
func (s *set) filter(filter core.Labels) []bool {
	var out []bool

	for facet, values := range filter {
		if len(values) == 0 {
			continue
		}

		pass := make([]bool, s.ids.Len())

		for _, v := range slices.Compact(slices.Sorted(slices.Values(values))) {
			l := string(facet) + ":" + v
			for _, n := range s.labels.servers(l[:min(len(l), maxLabel)]) {
				pass[n] = out == nil || out[n]
			}
		}

		out = pass
	}

	return out
}
