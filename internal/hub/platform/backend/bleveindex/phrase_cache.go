package bleveindex

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/format/analysis"
)

// phraseCache caches the matches of words and phrases until the index changes, because different searches often share words.
type phraseCache struct {
	matches     resultCache[[]match]
	docFreqs    resultCache[uint64] // docFreqs has the approximate number of documents per phrase.
	corrections resultCache[string] // corrections has corrected words, and "" for correct ones.
}

const (
	minCachedMatches    = 2 << 20 // minCachedMatches is the minimum number of cached matches, each of 8 bytes.
	cachedMatchesPerDoc = 24      // cachedMatchesPerDoc is the number of additional cached matches for each document.
	maxCachedWords      = 1 << 20 // maxCachedWords is the number of entries in docFreqs and in corrections.
)

func newPhraseCache(documents uint64) *phraseCache {
	return &phraseCache{
		newCache(minCachedMatches+cachedMatchesPerDoc*documents, func(list []match) int { return len(list) }),
		newCache(maxCachedWords, func(uint64) int { return 1 }),
		newCache(maxCachedWords, func(string) int { return 1 }),
	}
}

// find returns the matches of each phrase. Callers must not change the lists.
func (c *phraseCache) find(r *reader, phrases []analysis.Query) ([][]match, error) {
	lists := make([][]match, len(phrases))
	for i, q := range phrases {
		key := r.keyOf(q)
		known := false
		lists[i], known = c.matches.get(r.state, key)
		if known {
			continue
		}

		before := r.position()

		list, err := r.find(q, nil)
		if err != nil {
			return nil, err
		}

		lists[i] = slices.Clone(list) // The buffer of the reader is reused.

		r.release(before, nil)
		c.matches.set(r.state, key, lists[i])
	}

	return lists, nil
}

// addScores adds the scores of phrases to those documents of list that match them.
func (c *phraseCache) addScores(r *reader, list []match, phrases []analysis.Query) error {
	if len(phrases) == 0 || len(list) == 0 {
		return nil
	}

	lists, err := c.find(r, phrases)
	if err != nil {
		return err
	}

	for i, all := range lists {
		lists[i] = intersect(r.newList(min(len(list), len(all))), all, list)
	}

	sums := r.union(lists, len(lists), 1)
	for i := 0; len(sums) > 0; i++ {
		if list[i].doc == sums[0].doc {
			list[i].score = list[i].score + sums[0].score
			sums = sums[1:]
		}
	}

	return nil
}

// docFreq returns approximately how many documents match a phrase.
func (c *phraseCache) docFreq(r *reader, q analysis.Query) (uint64, error) {
	key := r.keyOf(q)
	if n, ok := c.docFreqs.get(r.state, key); ok {
		return n, nil
	}

	n, err := r.docFreq(q)
	if err == nil {
		c.docFreqs.set(r.state, key, n)
	}

	return n, err
}

// intersect appends the matches of list whose documents are in only. It skips ahead exponentially, since list may be
// much longer.
func intersect(out, list, only []match) []match {
	for _, o := range only {
		step := 1
		for step < len(list) && list[step].doc < o.doc {
			step *= 2
		}

		i, ok := slices.BinarySearchFunc(list[:min(step+1, len(list))], o.doc, compareDoc)
		list = list[i:]

		if ok {
			out = append(out, list[0])
		}
	}

	return out
}

// keyOf returns the cache key of a query.
func (s *scratch) keyOf(q analysis.Query) string {
	s.key = appendKey(s.key[:0], q)
	return string(s.key)
}

// appendKey appends the cache key of a query.
func appendKey(b []byte, q analysis.Query) []byte {
	if q.Field != "" {
		b = append(append(append(append(b, q.Field...), 0), strings.ReplaceAll(q.Value, "\x00", " ")...), 0)
		return binary.LittleEndian.AppendUint64(b, math.Float64bits(q.Boost))
	}

	b = strconv.AppendInt(append(b, '('), int64(q.Min), 10)
	for _, list := range [][]analysis.Query{q.All, q.Any} {
		b = append(b, '|')
		for _, each := range list {
			b = append(appendKey(b, each), ',')
		}
	}

	return append(b, ')')
}
