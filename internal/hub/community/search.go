package community

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// maxCandidates bounds the work of a search.
const maxCandidates = 500

// word is an entry in the search index: one word in one post.
type word struct {
	Word string `json:"word"`
	Post string `json:"post"`
}

func (w word) key() string { return w.Post + " " + w.Word }

func wordTable(s *Service) core.Table[word] {
	return core.Table[word]{Store: s.Store, Kind: "word", Name: "post_words", Columns: func(w word) core.Columns {
		return core.Columns{"word": w.Word, "post": w.Post}
	}}
}

// indexChanges returns the changes that update the search index for a post. A hidden or deleted post is removed from the index.
func (s *Service) indexChanges(ctx context.Context, row *core.Row[post]) (changes []core.RecordChange, err error) {
	var missing map[string]bool
	if row.Value.shown() {
		missing = wordsOf(row.Value.Title + " " + row.Value.Text)
	}

	for stored, err := range wordTable(s).All(ctx, core.Query{Where: core.Columns{"post": row.Key}}) {
		if err != nil {
			return nil, err
		}

		if !missing[stored.Value.Word] {
			changes = append(changes, wordTable(s).Deleting(stored))
		}

		delete(missing, stored.Value.Word)
	}

	for text := range missing {
		w := word{Word: text, Post: row.Key}
		changes = append(changes, wordTable(s).Saving(&core.Row[word]{Key: w.key(), Owner: row.Owner, Value: w}))
	}

	return changes, nil
}

// candidates returns the newest posts with the rarest of some words, and whether there are older ones.
func (s *Service) candidates(ctx context.Context, owner string, wanted []string) (rarest []*core.Row[word], more bool, err error) {
	if owner == hub {
		owner = ""
	}

	for i, text := range wanted {
		rows, err := wordTable(s).Page(ctx, core.Query{
			Owner:      owner,
			Where:      core.Columns{"word": text},
			Visible:    true,
			Descending: true,
			Limit:      maxCandidates + 1,
		})
		if err != nil {
			return nil, false, err
		}

		if i == 0 || len(rows) < len(rarest) {
			rarest = rows
		}
	}

	rarest, older := core.First(rarest, maxCandidates)

	return rarest, older > 0, nil
}

func (s *Service) hasWords(ctx context.Context, candidate word, wanted []string) (bool, error) {
	for _, text := range wanted {
		if text == candidate.Word {
			continue
		}

		row, err := wordTable(s).GetOrNew(ctx, word{Word: text, Post: candidate.Post}.key())
		if err != nil {
			return false, err
		}

		if row.Revision == 0 {
			return false, nil
		}
	}

	return true, nil
}

// candidate is a post that has one of the wanted words.
type candidate struct {
	word   word
	wanted []string
}

// search returns the discussions in which one post has all words, and then those that have them in another language.
// Its cursor is the number of results so far.
func (s *Service) search(ctx context.Context, actor core.Actor, f Filter, q core.Query) (list wire.DiscussionList, last core.Cursor, err error) {
	readings, err := readingsOf(f.Text)
	if err != nil {
		return list, last, err
	}

	var candidates []candidate

	more := false

	for _, wanted := range readings {
		rows, older, err := s.candidates(ctx, q.Owner, wanted)
		if err != nil {
			return list, last, err
		}

		more = more || older

		for _, row := range rows {
			candidates = append(candidates, candidate{row.Value, wanted})
		}
	}

	if q.After != nil {
		q.Offset = int(q.After.Value)
	}

	r := s.readerFor(actor)
	seen := map[string]bool{}
	list.Discussions = []wire.Discussion{}

	for _, c := range candidates {
		t, err := s.match(ctx, c.word, c.wanted)
		if err != nil {
			return list, last, err
		}

		if t.Row == nil || seen[t.Key] || !t.Value.is(f.Kind) {
			continue
		}

		seen[t.Key] = true
		if len(seen) > q.Offset {
			list.Discussions = append(list.Discussions, r.discussion(ctx, t))
		}

		if len(list.Discussions) == q.Limit {
			break
		}
	}

	if more {
		list.Notice = "Only the newest " + core.Plural(maxCandidates, "post") + " with these words were searched. Add a more specific word to find older ones."
	}

	return list, core.Cursor{Value: int64(len(seen))}, r.err
}

// match returns the candidate's discussion if the post has all wanted words. Otherwise, the thread's Row is nil.
func (s *Service) match(ctx context.Context, candidate word, wanted []string) (thread, error) {
	found, err := s.hasWords(ctx, candidate, wanted)
	if !found || err != nil {
		return thread{}, err
	}

	_, t, err := s.visiblePost(ctx, core.Actor{}, candidate.Post)
	if core.KindOf(err) == core.NotFound {
		return thread{}, nil
	}

	return t, err
}
