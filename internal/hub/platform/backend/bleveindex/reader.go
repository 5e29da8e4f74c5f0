package bleveindex

import (
	"context"
	"fmt"

	"github.com/blevesearch/bleve/v2"
	"github.com/blevesearch/bleve/v2/index/scorch"
	segment "github.com/blevesearch/scorch_segment_api/v2"
)

// reader reads one snapshot of the index for one search. See the package comment for why it does not use Bleve's
// searchers.
type reader struct {
	ctx      context.Context
	snapshot *scorch.IndexSnapshot
	docs     uint64 // docs is the number of documents in the index.
	size     uint32 // size counts the document numbers, including those of deleted documents.
	state    state
	*scratch
}

// segmentReader reads one segment, whose documents have the numbers from base to end.
type segmentReader struct {
	*scorch.SegmentSnapshot
	base, end uint32
	terms     map[string]segment.TermDictionary
	list      segment.PostingsList // list is the postings of the last term.
	iter      segment.PostingsIterator
}

const ctxCheckInterval = 4096 // ctxCheckInterval is the number of documents between two checks whether the search was canceled.

// snapshot returns the current state of the index. The caller must hold x.mu until it has closed the snapshot.
func (x *Index) snapshot() (*scorch.IndexSnapshot, error) {
	advanced, err := x.index.Advanced()
	if err != nil {
		return nil, err
	}

	opened, err := advanced.Reader()
	if err != nil {
		return nil, err
	}

	snapshot, ok := opened.(*scorch.IndexSnapshot)
	if !ok {
		return nil, fmt.Errorf("the index is a %T", opened)
	}

	if snapshot == nil { // A rebuild has failed after it closed the index.
		return nil, bleve.ErrorIndexClosed
	}

	return snapshot, nil
}

// open returns a reader. The caller must hold x.mu until it has closed the reader.
func (x *Index) open(ctx context.Context) (*reader, error) {
	snapshot, err := x.snapshot()
	if err != nil {
		return nil, err
	}

	segments := snapshot.Segments()

	r := &reader{ctx: ctx, snapshot: snapshot, state: stateOf(segments)}
	for _, s := range segments {
		r.size += uint32(s.FullSize())
	}

	if r.docs, err = snapshot.DocCount(); err == nil {
		r.scratch, err = x.scratch.take(ctx, int(r.size))
	}

	if err != nil {
		_ = snapshot.Close()
		return nil, err
	}

	r.setSegments(segments)

	return r, nil
}

// setSegments sets the segments to read, and keeps what the previous search opened of them.
func (s *scratch) setSegments(segments []*scorch.SegmentSnapshot) {
	if extra := len(segments) - len(s.parts); extra > 0 {
		s.parts = append(s.parts, make([]segmentReader, extra)...)
	}

	clear(s.parts[len(segments):])
	s.parts = s.parts[:len(segments)]
	base := uint32(0)

	for i, segment := range segments {
		p := &s.parts[i]
		if p.SegmentSnapshot == nil || p.Segment() != segment.Segment() {
			*p = segmentReader{}
		}

		p.SegmentSnapshot = segment
		p.base = base
		p.end = base + uint32(segment.FullSize())
		base = p.end
	}
}

func (x *Index) close(r *reader) {
	x.scratch.give(r.scratch)
	_ = r.snapshot.Close()
}

// lookUp finds the postings of a term for readPostings, and returns how many documents have it.
func (r *reader) lookUp(field, value string) (n uint64, err error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}

	for i := range r.parts {
		p := &r.parts[i]

		terms := p.terms[field]
		if terms == nil {
			if terms, err = p.Segment().Dictionary(field); err != nil {
				return 0, err
			}

			if p.terms == nil {
				p.terms = map[string]segment.TermDictionary{}
			}

			p.terms[field] = terms
		}

		if p.list, err = terms.PostingsList([]byte(value), p.Deleted(), p.list); err != nil {
			return 0, err
		}

		n += p.list.Count()
	}

	return n, nil
}

// readPostings calls each for the n documents that lookUp found, in ascending order. With freqs, it passes the
// frequency of the term and the length of the field, otherwise zeros. If only is not nil, it may skip documents that
// are not in it.
func (r *reader) readPostings(n uint64, freqs bool, only []match, each func(doc uint32, freq, length float64)) error {
	skip := shouldSkipAhead(n, only)
	seen := 0

	visit := func(p *segmentReader, posting segment.Posting) error {
		freq := 0.0
		length := 0.0

		if freqs {
			norm := posting.Norm()
			freq = float64(posting.Frequency())
			length = 1 / (norm * norm)
		}

		each(p.base+uint32(posting.Number()), freq, length)

		seen++

		if seen%ctxCheckInterval == 0 {
			return r.ctx.Err()
		}

		return nil
	}
	for i := range r.parts {
		p := &r.parts[i]
		if p.list.Count() == 0 {
			continue
		}

		p.iter = p.list.Iterator(freqs, freqs, false, p.iter)
		if skip {
			for len(only) > 0 && only[0].doc < p.base {
				only = only[1:]
			}

			for next := uint32(0); len(only) > 0 && only[0].doc < p.end; only = only[1:] {
				doc := only[0].doc
				if doc < next {
					continue
				}

				posting, err := p.iter.Advance(uint64(doc - p.base))
				if err != nil {
					return err
				}

				if posting == nil {
					break
				}

				if err := visit(p, posting); err != nil {
					return err
				}

				next = p.base + uint32(posting.Number()) + 1
			}

			continue
		}

		for {
			posting, err := p.iter.Next()
			if err != nil {
				return err
			}

			if posting == nil {
				break
			}

			if err := visit(p, posting); err != nil {
				return err
			}
		}
	}

	return nil
}

// shouldSkipAhead reports whether it is faster to skip from one document of only to the next than to read all n postings.
func shouldSkipAhead(n uint64, only []match) bool { return only != nil && uint64(len(only))*8 < n }

// allDocs returns all documents that are not deleted.
func (r *reader) allDocs() docSet {
	set := r.set()
	for i := range r.parts {
		p := &r.parts[i]
		for it := p.DocNumbersLive().Iterator(); it.HasNext(); {
			set.add(p.base + it.Next())
		}
	}

	return set
}
