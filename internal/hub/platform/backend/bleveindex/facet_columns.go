package bleveindex

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/blevesearch/bleve/v2/index/scorch"
	index "github.com/blevesearch/bleve_index_api"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/lib/strtable"
)

// facetColumns keeps the labels of all documents in memory, as numbers. The engine stores them compressed, and
// decompressing them for every search takes longer than the rest of it. Segments never change, so each is read once.
type facetColumns struct {
	mu           sync.Mutex
	labelNumbers strtable.Table
	labels       labelTable
	segments     map[uint64]*segmentLabels
}

// labelTable has the values and facets of all labels, by number.
type labelTable struct {
	texts   strtable.List // texts has the facet, labelSeparator, and the value of each label.
	facetOf []uint8       // facetOf has the index in facets for each label.
	ranks   []int32       // ranks has the alphabetical position of each value, and may lack the latest labels.
	facets  []core.Facet
}

func (k *labelTable) value(label int) string {
	facet := k.facets[k.facetOf[label]]
	return k.texts.At(label)[len(facet)+len(labelSeparator):]
}

// compare sorts labels by value. Thousands of publishers have one server each, so it is called often.
func (k *labelTable) compare(a, b int) int {
	if a < len(k.ranks) && b < len(k.ranks) {
		return int(k.ranks[a]) - int(k.ranks[b])
	}

	return strings.Compare(k.value(a), k.value(b))
}

// segmentLabels has the labels of one segment. Rare labels are listed by document: those of document i are
// ids[starts[i]:starts[i+1]]. Common labels have a set of documents each, which is counted 64 documents at a time.
type segmentLabels struct {
	starts []uint32
	ids    []uint32
	common []commonLabel
}

type commonLabel struct {
	number uint32
	docs   docSet // The documents are numbered within the segment.
}

// A label is common if more than one in commonFraction documents has it.
const commonFraction = 32

// maxLabels is the number of labels after which all are read again, to drop those that no document has any more.
const maxLabels = 4 << 20

// numberedSegment is a segment whose documents have the numbers from base to end in the snapshot.
type numberedSegment struct {
	base, end uint64
	*segmentLabels
}

// has reports whether a document has one of some labels.
func (p numberedSegment) has(doc uint32, labels []uint32) bool {
	i := doc - uint32(p.base)
	if slices.ContainsFunc(p.ids[p.starts[i]:p.starts[i+1]], func(n uint32) bool { return slices.Contains(labels, n) }) {
		return true
	}

	return slices.ContainsFunc(p.common, func(l commonLabel) bool { return l.docs.has(i) && slices.Contains(labels, l.number) })
}

// snapshot returns the labels of all segments, and the table of labels.
func (c *facetColumns) snapshot(r *scorch.IndexSnapshot) ([]numberedSegment, labelTable, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	return c.load(r)
}

// filter returns the labels of all segments, and for each facet of a filter the numbers of its values.
func (c *facetColumns) filter(r *scorch.IndexSnapshot, filter core.Labels) ([]numberedSegment, [][]uint32, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	parts, _, err := c.load(r)

	var wanted [][]uint32

	for f, values := range filter {
		if len(values) == 0 {
			continue
		}

		var numbers []uint32

		for _, v := range values {
			if n, ok := c.labelNumbers.Find(string(f) + labelSeparator + analysis.Label(v)); ok {
				numbers = append(numbers, uint32(n))
			}
		}

		wanted = append(wanted, numbers)
	}

	return parts, wanted, err
}

// load reads new segments. The caller must hold mu.
func (c *facetColumns) load(r *scorch.IndexSnapshot) ([]numberedSegment, labelTable, error) {
	if c.segments == nil || c.labels.texts.Len() > maxLabels {
		c.labelNumbers = strtable.Table{}
		c.labels = labelTable{}
		c.segments = map[uint64]*segmentLabels{}
	}

	var parts []numberedSegment

	base := uint64(0)
	live := map[uint64]*segmentLabels{}
	for _, s := range r.Segments() {
		end := base + uint64(s.FullSize())

		col := c.segments[s.Id()]
		if col == nil || len(col.starts) != int(s.FullSize())+1 {
			var err error
			if col, err = c.readSegment(r, base, end); err != nil {
				return nil, labelTable{}, err
			}
		}

		live[s.Id()] = col
		parts = append(parts, numberedSegment{base, end, col})
		base = end
	}

	c.segments = live
	if ranked := len(c.labels.ranks); c.labels.texts.Len() > ranked+ranked/8+maxUnranked {
		c.labels.sortLabels()
	}

	return parts, c.labels, nil
}

// maxUnranked is how many labels may have no rank, in addition to an eighth of all.
const maxUnranked = 1000

// sortLabels sets the ranks. Labels with the same value belong to different facets and are never compared.
func (k *labelTable) sortLabels() {
	order := make([]int32, k.texts.Len())
	ranks := make([]int32, k.texts.Len())
	for i := range order {
		order[i] = int32(i)
	}

	slices.SortFunc(order, func(a, b int32) int { return strings.Compare(k.value(int(a)), k.value(int(b))) })

	for rank, i := range order {
		ranks[i] = int32(rank)
	}

	k.ranks = ranks
}

// readSegment reads the labels of the documents from base to end.
func (c *facetColumns) readSegment(r index.IndexReader, base, end uint64) (*segmentLabels, error) {
	values, err := r.DocValueReader([]string{fieldLabels})
	if err != nil {
		return nil, err
	}

	col := &segmentLabels{starts: make([]uint32, 0, end-base+1)}
	visit := func(_ string, term []byte) {
		col.ids = append(col.ids, c.numberOf(string(term)))
	}

	var id index.IndexInternalID

	for doc := base; doc < end; doc++ {
		col.starts = append(col.starts, uint32(len(col.ids)))

		id = index.NewIndexInternalID(id, doc)
		if err := values.VisitDocValues(id, visit); err != nil {
			return nil, fmt.Errorf("labels of document %d: %w", doc, err)
		}
	}

	col.starts = append(col.starts, uint32(len(col.ids)))

	return col.splitCommon(c.labels.texts.Len()), nil
}

// numberOf returns the number of a label, which it adds if necessary.
func (c *facetColumns) numberOf(label string) uint32 {
	if n, ok := c.labelNumbers.Find(label); ok {
		return uint32(n)
	}

	n := c.labelNumbers.Append(label)
	facet, _, _ := strings.Cut(c.labelNumbers.At(n), labelSeparator)
	c.labels.texts = c.labelNumbers.Snapshot()
	c.labels.facetOf = append(c.labels.facetOf, c.labels.facetNumber(core.Facet(facet)))

	return uint32(n)
}

// splitCommon returns the labels with the common ones separated.
func (c *segmentLabels) splitCommon(labels int) *segmentLabels {
	docs := len(c.starts) - 1
	counts := make([]int32, labels)
	at := make([]int32, labels)
	for _, n := range c.ids {
		counts[n]++
	}

	out := &segmentLabels{starts: make([]uint32, 0, len(c.starts))}

	for n, count := range counts {
		if int(count)*commonFraction > docs {
			out.common = append(out.common, commonLabel{uint32(n), newSet(uint32(docs))})
			at[n] = int32(len(out.common))
		}
	}

	for doc := range docs {
		out.starts = append(out.starts, uint32(len(out.ids)))
		for _, n := range c.ids[c.starts[doc]:c.starts[doc+1]] {
			if i := at[n]; i > 0 {
				out.common[i-1].docs.add(uint32(doc))
			} else {
				out.ids = append(out.ids, n)
			}
		}
	}

	out.starts = append(out.starts, uint32(len(out.ids)))
	out.ids = slices.Clip(out.ids)

	return out
}

// facetNumber returns the index of a facet, which it adds if necessary.
func (k *labelTable) facetNumber(f core.Facet) uint8 {
	i := slices.Index(k.facets, f)
	if i < 0 {
		i = len(k.facets)
		k.facets = append(k.facets, f)
	}

	return uint8(i)
}
