package bleveindex

import (
	"context"
	"iter"
	"math/bits"
	"runtime"
)

// docSet is a bitmap of document numbers.
type docSet []uint64

func newSet(size uint32) docSet { return make(docSet, (size+63)/64) }

func (s docSet) add(doc uint32)      { s[doc/64] |= 1 << (doc % 64) }
func (s docSet) remove(doc uint32)   { s[doc/64] &^= 1 << (doc % 64) }
func (s docSet) has(doc uint32) bool { return s[doc/64]&(1<<(doc%64)) != 0 }

func (s docSet) intersect(other docSet) {
	for i := range s {
		s[i] &= other[i]
	}
}

func (s docSet) addMatches(list []match) {
	for _, m := range list {
		s.add(m.doc)
	}
}

func (s docSet) union(other docSet) {
	for i := range s {
		s[i] |= other[i]
	}
}

// slice fills to with the documents from base to end, numbered from 0.
func (s docSet) slice(to docSet, base, end uint32) docSet {
	to = to[:(end-base+63)/64]

	from := s[base/64:]
	shift := base % 64
	for i := range to {
		to[i] = from[i] >> shift
		if shift > 0 && i+1 < len(from) {
			to[i] |= from[i+1] << (64 - shift)
		}
	}

	if over := (end - base) % 64; over > 0 {
		to[len(to)-1] &= 1<<over - 1
	}

	return to
}

// countCommon returns how many documents are in both sets.
func (s docSet) countCommon(other docSet) (n int32) {
	other = other[:len(s)]
	for i, w := range s {
		n += int32(bits.OnesCount64(w & other[i]))
	}

	return n
}

func (s docSet) count() (n int64) {
	for _, w := range s {
		n += int64(bits.OnesCount64(w))
	}

	return n
}

// each returns the documents in ascending order.
func (s docSet) each() iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for i, w := range s {
			for ; w != 0; w &= w - 1 {
				if !yield(uint32(i*64 + bits.TrailingZeros64(w))) {
					return
				}
			}
		}
	}
}

// scratch is memory that searches reuse. sums, counts, seen and labels are zero between two uses.
type scratch struct {
	sums    []float32 // sums has the score of each document.
	counts  []uint16  // counts has the number of matching lists of each document.
	seen    docSet
	labels  []int32 // labels has the count of each label.
	counted []int32 // counted has the labels whose count is not zero.
	parts   []segmentReader
	best    []candidate
	key     []byte  // key is the memory for a key of the phrase cache.
	buffer  []match // buffer is the memory for the lists of one search.
	used    int     // used is the number of matches of buffer that are in use.
	sets    []docSet
	inUse   int // inUse is the number of sets in use.
}

// maxBuffer is the size of the buffer that is kept between searches, in matches of 8 bytes. Larger searches allocate
// memory of their own.
const maxBuffer = 1 << 17

// newList returns an empty list with capacity n, valid until the search ends.
func (s *scratch) newList(n int) []match {
	if s.used+n > len(s.buffer) {
		if n > maxBuffer {
			return make([]match, 0, n)
		}

		s.buffer = make([]match, min(max(2*len(s.buffer), n, 1024), maxBuffer))
		s.used = 0 // Earlier lists keep the old buffer.
	}

	s.used += n

	return s.buffer[s.used-n : s.used-n : s.used]
}

// set returns an empty set, valid until the search ends.
func (r *reader) set() docSet {
	if r.inUse == len(r.sets) {
		r.sets = append(r.sets, nil)
	}

	s := &r.sets[r.inUse]

	r.inUse++
	if words := int(r.size+63) / 64; cap(*s) < words {
		*s = newSet(r.size + r.size/8)[:words]
	} else {
		*s = (*s)[:words]
		clear(*s)
	}

	return *s
}

// bufferPosition marks how much of the buffer was in use.
type bufferPosition struct {
	used, room int
}

func (s *scratch) position() bufferPosition { return bufferPosition{s.used, len(s.buffer)} }

// release frees the lists that were made since a position, except list, which must be the last one. It returns that
// list at its new place.
func (s *scratch) release(since bufferPosition, list []match) []match {
	if len(s.buffer) != since.room || s.used < since.used {
		return list // The buffer was replaced after the list was made.
	}

	s.used = since.used

	return append(s.newList(len(list)), list...) // The copy moves forward, over the released lists.
}

// scratchPool has one scratch for each processor, since more concurrent searches would only use more memory.
type scratchPool chan *scratch

func newScratchPool() scratchPool {
	c := make(scratchPool, runtime.GOMAXPROCS(0))
	for range cap(c) {
		c <- new(scratch)
	}

	return c
}

// take waits for a scratch and makes it large enough.
func (c scratchPool) take(ctx context.Context, size int) (*scratch, error) {
	select {
	case s := <-c:
		if len(s.sums) < size {
			*s = scratch{sums: make([]float32, size), counts: make([]uint16, size), seen: newSet(uint32(size))}
		}

		s.used = 0
		s.inUse = 0

		return s, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (c scratchPool) give(s *scratch) { c <- s }
