package bleveindex

import (
	"cmp"
	"math"
	"strings"

	"github.com/mcphub/mcphub/internal/hub/search/topk"
)

// candidate is a document with what it is sorted by.
type candidate struct {
	doc   uint32
	score float64
	key   key
}

// collectorBatch is the number of documents whose keys are read at once.
const collectorBatch = 64

// collector keeps the best documents. Between two calls of flush, they have to be added in ascending order.
type collector struct {
	*snapshotIDs

	top     *topk.Heap[candidate]
	batch   [collectorBatch]candidate
	waiting int
}

func (r *collector) add(doc uint32, score float64) {
	if r.top.Full() && score < r.top.Worst().score {
		return
	}

	r.batch[r.waiting] = candidate{doc: doc, score: score}
	r.waiting++

	if r.waiting == collectorBatch {
		r.flush()
	}
}

// flush ranks the waiting documents. Keys are rarely in the CPU cache. In a loop of their own, the CPU fetches many at once.
func (r *collector) flush() {
	batch := r.batch[:r.waiting]
	segment := 0

	for i := range batch {
		doc := batch[i].doc
		for doc >= r.parts[segment].end {
			segment++
		}

		batch[i].key = r.segments[segment].keys[doc-r.parts[segment].base]
	}

	for _, c := range batch {
		r.top.Add(c)
	}

	r.waiting = 0
}

// best returns the k best documents in order, in the memory of buffer.
func (n *snapshotIDs) best(a *textMatches, k int, buffer []candidate) []candidate {
	r := collector{snapshotIDs: n, top: topk.NewIn(buffer, k, n.compare)}

	scores := a.newScorer()
	for doc := range a.nameOrAlso.each() {
		if a.all.has(doc) {
			if score := scores.score(doc); score > 0 || a.also == nil { // Only the IDs of also have the score 0.
				r.add(doc, score)
			}
		}
	}

	r.flush()

	minScore := a.minScore(k)
	for _, m := range a.words {
		if m.score >= minScore && a.all.has(m.doc) && !a.nameOrAlso.has(m.doc) { // Few documents pass this test.
			r.add(m.doc, wordsScore(m.score))
		}
	}

	r.flush()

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
func (n *snapshotIDs) compare(a, b candidate) int {
	switch {
	case a.score != b.score:
		return cmp.Compare(b.score, a.score)
	case a.key == (key{}) || b.key == (key{}):
		return strings.Compare(n.id(a.doc), n.id(b.doc))
	case a.key.high != b.key.high:
		return cmp.Compare(a.key.high, b.key.high)
	}

	return cmp.Compare(a.key.low, b.key.low)
}
