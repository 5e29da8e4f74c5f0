package bleveindex

import (
	"cmp"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/google/uuid"
	"github.com/mcphub/mcphub/internal/lib/strtable"
)

// docIDs maps document numbers to server IDs and back. Bleve reads IDs from a tree in every segment, which takes longer
// than a whole search. Segments never change, so their IDs are read once. A server takes about 40 bytes and its ID.
type docIDs struct {
	mu       sync.Mutex
	segments map[uint64]*segmentIDs
}

// segmentIDs has the ID and the key of each document of a segment. A segment has each ID once.
type segmentIDs struct {
	ids  strtable.Table
	keys []key
}

// snapshotIDs has the IDs of all segments of a snapshot.
type snapshotIDs struct {
	parts    []segmentReader
	segments []*segmentIDs
}

// snapshot returns the IDs of the segments that a reader reads.
func (n *docIDs) snapshot(r *reader) (snapshotIDs, error) {
	out := snapshotIDs{parts: r.parts, segments: make([]*segmentIDs, 0, len(r.parts))}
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
func (n *snapshotIDs) segmentOf(doc uint32) int {
	i := 0
	for doc >= n.parts[i].end {
		i++
	}

	return i
}

// id returns the server ID of a document.
func (n *snapshotIDs) id(doc uint32) string {
	i := n.segmentOf(doc)
	return n.segments[i].ids.At(int(doc - n.parts[i].base))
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
	return &docIDs{segments: map[uint64]*segmentIDs{}}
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

	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(len(all.segments[b].keys), len(all.segments[a].keys)) })

	for _, id := range ids {
		for _, i := range order {
			if doc, ok := all.segments[i].find(id, &r.parts[i]); ok {
				set.add(r.parts[i].base + doc)
				break // Other documents with this ID are deleted.
			}
		}
	}

	return nil
}

// find returns the document with an ID, if it is not deleted.
func (n *segmentIDs) find(id string, in *segmentReader) (uint32, bool) {
	doc, ok := n.ids.Find(id)
	if !ok {
		return 0, false
	}

	gone := in.Deleted()

	return uint32(doc), gone == nil || !gone.Contains(uint32(doc))
}

func (n *docIDs) load(r *reader, p *segmentReader) (*segmentIDs, error) {
	n.mu.Lock()
	defer n.mu.Unlock()

	count := int(p.end - p.base)
	if have := n.segments[p.Id()]; have != nil && len(have.keys) == count {
		return have, nil
	}

	for id := range n.segments { // Segments that were merged are removed.
		if !slices.ContainsFunc(r.parts, func(p segmentReader) bool { return p.Id() == id }) {
			delete(n.segments, id)
		}
	}

	loaded := &segmentIDs{keys: make([]key, count)}

	for i := range count {
		id, err := p.DocID(uint64(i))
		if err != nil {
			return nil, err
		}

		loaded.ids.Append(string(id))
		loaded.keys[i] = keyOfID(id)

		if i%ctxCheckInterval == 0 && r.ctx.Err() != nil {
			return nil, r.ctx.Err()
		}
	}

	n.segments[p.Id()] = loaded

	return loaded, nil
}
