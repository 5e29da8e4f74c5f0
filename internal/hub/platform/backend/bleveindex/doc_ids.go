package bleveindex

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"math"
	"math/bits"
	"slices"
	"strings"
	"sync"

	"github.com/google/uuid"

	"github.com/mcphub/mcphub/internal/hub/search/topk"
)

// docIDs maps document numbers to server IDs and back. Bleve reads IDs from a tree in every segment, which takes longer
// than a whole search. Segments never change, so their IDs are read once. A server takes 33 bytes and its ID.
type docIDs struct {
	mu       sync.Mutex
	seed     maphash.Seed
	segments map[uint64]*segmentIDs
}

// segmentIDs has the IDs of one segment by document, and the documents sorted by the hash of their ID.
type segmentIDs struct {
	hashes []uint64
	docs   []uint32
	ids    string   // ids has all IDs, joined.
	ends   []uint32 // ends has the end of each ID in ids.
	keys   []key    // keys has the key of each document.
	starts []uint32 // starts has the index of the first hash with each prefix, which is hash>>shift.
	shift  int
}

func (n *segmentIDs) id(doc uint32) string {
	start := uint32(0)
	if doc > 0 {
		start = n.ends[doc-1]
	}

	return n.ids[start:n.ends[doc]]
}

// hashesPerPrefix is the average number of hashes with the same prefix.
const hashesPerPrefix = 4

// firstIndex returns the index of the first hash that is not lower than the given one.
func (n *segmentIDs) firstIndex(hash uint64) int {
	at := int(n.starts[hash>>n.shift])
	for at < len(n.hashes) && n.hashes[at] < hash {
		at++
	}

	return at
}

// indexPrefixes fills starts.
func (n *segmentIDs) indexPrefixes() {
	width := bits.Len(uint(len(n.hashes) / hashesPerPrefix))
	n.shift = 64 - width
	n.starts = make([]uint32, 1<<width)

	at := 0
	for i := range n.starts {
		for at < len(n.hashes) && n.hashes[at]>>n.shift < uint64(i) {
			at++
		}

		n.starts[i] = uint32(at)
	}
}

// snapshotIDs has the IDs of all segments of a snapshot.
type snapshotIDs struct {
	parts    []segmentReader
	segments []*segmentIDs
}

// snapshot returns the IDs of the segments that a reader reads.
func (n *docIDs) snapshot(r *reader) (snapshotIDs, error) {
	out := snapshotIDs{parts: r.parts}
	for i := range r.parts {
		of, err := n.load(r, &r.parts[i])
		if err != nil {
			return snapshotIDs{}, err
		}

		out.segments = append(out.segments, of)
	}

	return out, nil
}

// segmentOf returns the index of the segment with a document.
func (n snapshotIDs) segmentOf(doc uint32) int {
	i := 0
	for doc >= n.parts[i].end {
		i++
	}

	return i
}

// id returns the server ID of a document.
func (n snapshotIDs) id(doc uint32) string {
	i := n.segmentOf(doc)
	return n.segments[i].id(doc - n.parts[i].base)
}

// candidate is a document with what it is sorted by.
type candidate struct {
	doc   uint32
	score float64
	key   key
}

// collector keeps the best documents. They have to be added in ascending order.
type collector struct {
	snapshotIDs
	top     *topk.Heap[candidate]
	segment int
}

func (r *collector) add(doc uint32, score float64) {
	if r.top.Full() && score < r.top.Worst().score { // This saves reading the key, which is rarely in the CPU cache.
		return
	}

	for doc >= r.parts[r.segment].end {
		r.segment++
	}

	r.top.Add(candidate{doc, score, r.segments[r.segment].keys[doc-r.parts[r.segment].base]})
}

// best returns the k best documents in order.
func (n snapshotIDs) best(a *textMatches, k int) []candidate {
	r := collector{snapshotIDs: n, top: topk.New(k, n.compare)}

	scores := a.newScorer()
	for doc := range a.nameOrAlso.each() {
		if a.all.has(doc) {
			if score := scores.score(doc); score > 0 || a.also == nil { // Only the IDs of also have the score 0.
				r.add(doc, score)
			}
		}
	}

	r.segment = 0

	minScore := a.minScore(k)
	for _, m := range a.words {
		if m.score >= minScore && a.all.has(m.doc) && !a.nameOrAlso.has(m.doc) { // Few documents pass this test.
			r.add(m.doc, wordsScore(m.score))
		}
	}

	return r.top.Sorted()
}

// A histogram of scores has logarithmic steps of about 2 %, from 2^-12 to 2^20.
const (
	scoreSteps = 1024
	stepBits   = 18
	firstStep  = (127 - 12) << 23 >> stepBits // The bits of positive floats sort like the floats.
)

// minScore returns a score threshold that at least k, and not many more, of the documents that match only by words reach.
func (a *textMatches) minScore(k int) float32 {
	var histogram [scoreSteps]int32

	for _, m := range a.words {
		if a.all.has(m.doc) && !a.nameOrAlso.has(m.doc) {
			histogram[min(max(int(math.Float32bits(m.score)>>stepBits)-firstStep, 0), scoreSteps-1)]++
		}
	}

	for step := scoreSteps - 1; step > 0; step-- {
		k -= int(histogram[step])
		if k <= 0 {
			return math.Float32frombits(uint32(step+firstStep) << stepBits)
		}
	}

	return 0
}

// compare sorts by score, then by ID. Thousands of documents can have the same score, so it compares numeric keys if it can.
func (n snapshotIDs) compare(a, b candidate) int {
	switch {
	case a.score != b.score:
		return cmp.Compare(b.score, a.score)
	case a.key == (key{}) || b.key == (key{}):
		return strings.Compare(n.id(a.doc), n.id(b.doc))
	}

	return cmp.Or(cmp.Compare(a.key.high, b.key.high), cmp.Compare(a.key.low, b.key.low))
}

// key is an ID that is a UUID, as a number that sorts like the text; zero for other IDs.
type key struct {
	high, low uint64
}

func keyOfID(id []byte) key {
	u, err := uuid.ParseBytes(id)
	if err != nil || u.String() != string(id) { // Other spellings of a UUID sort differently.
		return key{}
	}

	return key{binary.BigEndian.Uint64(u[:8]), binary.BigEndian.Uint64(u[8:])}
}

func newDocIDs() *docIDs {
	return &docIDs{seed: maphash.MakeSeed(), segments: map[uint64]*segmentIDs{}}
}

// add adds the documents with these IDs to set.
func (n *docIDs) add(r *reader, ids []string, set docSet) error {
	all, err := n.snapshot(r)
	if err != nil {
		return err
	}

	order := make([]int, len(r.parts)) // Large segments are searched first, since they have most documents.
	for i := range order {
		order[i] = i
	}

	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(len(all.segments[b].docs), len(all.segments[a].docs)) })

	for _, id := range ids {
		hash := maphash.String(n.seed, id)
		for _, i := range order {
			if doc, ok := all.segments[i].find(id, hash, &r.parts[i]); ok {
				set.add(r.parts[i].base + doc)
				break // Other documents with this ID are deleted.
			}
		}
	}

	return nil
}

// find returns the document with an ID, if it is not deleted.
func (n *segmentIDs) find(id string, hash uint64, in *segmentReader) (uint32, bool) {
	gone := in.Deleted()
	for at := n.firstIndex(hash); at < len(n.hashes) && n.hashes[at] == hash; at++ {
		if doc := n.docs[at]; n.id(doc) == id && (gone == nil || !gone.Contains(doc)) {
			return doc, true
		}
	}

	return 0, false
}

func (n *docIDs) load(r *reader, p *segmentReader) (*segmentIDs, error) {
	n.mu.Lock()
	defer n.mu.Unlock()

	count := int(p.end - p.base)
	if have := n.segments[p.Id()]; have != nil && len(have.docs) == count {
		return have, nil
	}

	for id := range n.segments { // Segments that were merged are removed.
		if !slices.ContainsFunc(r.parts, func(p segmentReader) bool { return p.Id() == id }) {
			delete(n.segments, id)
		}
	}

	hashes, ids := make([]uint64, count), &segmentIDs{
		hashes: make([]uint64, count),
		docs:   make([]uint32, count),
		ends:   make([]uint32, count),
		keys:   make([]key, count),
	}

	var text strings.Builder

	for i := range ids.docs {
		id, err := p.DocID(uint64(i))
		if err != nil {
			return nil, err
		}

		text.Write(id)

		hashes[i] = maphash.Bytes(n.seed, id)
		ids.docs[i] = uint32(i)
		ids.ends[i] = uint32(text.Len())
		ids.keys[i] = keyOfID(id)
		if i%ctxCheckInterval == 0 && r.ctx.Err() != nil {
			return nil, r.ctx.Err()
		}
	}

	slices.SortFunc(ids.docs, func(a, b uint32) int {
		switch {
		case hashes[a] < hashes[b]:
			return -1
		case hashes[a] > hashes[b]:
			return 1
		}

		return 0
	})

	for i, doc := range ids.docs {
		ids.hashes[i] = hashes[doc]
	}

	ids.indexPrefixes()
	ids.ids = text.String()
	n.segments[p.Id()] = ids

	return ids, nil
}
