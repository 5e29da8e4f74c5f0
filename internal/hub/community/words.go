package community

import (
	"context"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

const (
	maxQueryWords = 10

	// maxQueryTerms bounds a search in a script without spaces, which has a term for each character.
	maxQueryTerms = 40

	// maxPostTerms is enough for a post in such a script, whose characters and pairs of characters are terms.
	maxPostTerms = 2 * (MaxTitle + MaxPost)

	// wordsVersion changes whenever wordsOf returns other words, so that existing posts are indexed again.
	wordsVersion = 2
)

// wordsOf returns the terms of a post, and the English terms for its words of other languages.
func wordsOf(text string) map[string]bool {
	found := map[string]bool{}

	for _, reading := range []string{text, analysis.Translate(text, maxPostTerms)} {
		for _, w := range analysis.Tokenize(reading, maxPostTerms) {
			found[w.Term] = true

			for _, part := range w.Parts {
				found[part] = true
			}
		}
	}

	return found
}

// readingsOf returns the terms of a search as it was typed, and then in English if that differs.
func readingsOf(query string) ([][]string, error) {
	const hint = "keep the most specific ones"

	if n := len(strings.Fields(query)); n > maxQueryWords {
		return nil, core.Errorf(core.Invalid, "the search has %d words; the maximum is %d", n, maxQueryWords).WithHint(hint)
	}

	typed := termsOf(query)
	if len(typed) > maxQueryTerms {
		return nil, core.Errorf(core.Invalid, "the search has too many words").WithHint(hint)
	}

	english := termsOf(analysis.Translate(query, maxPostTerms))
	if slices.Equal(typed, english) || len(english) > maxQueryTerms {
		return [][]string{typed}, nil
	}

	return [][]string{typed, english}, nil
}

// termsOf returns the sorted terms that a post must have. Stopwords only count if there are no other words.
func termsOf(query string) []string {
	var terms, stopwords []string

	words := analysis.Tokenize(query, maxPostTerms)
	paired := map[string]bool{}

	for _, w := range words {
		if utf8.RuneCountInString(w.Term) == 2 && len(w.Term) >= 6 { // The scripts without spaces have three bytes for a character.
			for _, r := range w.Term {
				paired[string(r)] = true
			}
		}
	}

	for _, w := range words {
		if w.IsStopword() {
			stopwords = append(stopwords, w.Term)
		} else if !paired[w.Term] {
			terms = append(terms, w.Term)
		}
	}

	if len(terms) == 0 {
		terms = stopwords
	}

	slices.Sort(terms)

	return slices.Compact(terms)
}

func wordsVersionTable(s *Service) core.Table[int] {
	return core.Table[int]{Store: s.Store, Kind: "version of words"}
}

// reindex updates the words of the posts that an earlier release has indexed.
func (s *Service) reindex(ctx context.Context) error {
	version, err := wordsVersionTable(s).GetOrNew(ctx, "posts")
	if err != nil {
		return err
	}

	if version.Value >= wordsVersion {
		return nil
	}

	for _, listed := range []int{1, 0} {
		for row, err := range postTable(s).All(ctx, core.Query{Where: core.Columns{"listed": listed}, OrderBy: "recent"}) {
			if err != nil {
				return err
			}

			if err := retry(func() error { return s.reindexPost(ctx, row.Key) }); err != nil {
				return err
			}
		}
	}

	version.Value = wordsVersion

	err = wordsVersionTable(s).Save(ctx, version, core.Event{})
	if core.LostRace(err) { // Another hub has done the same.
		return nil
	}

	return err
}

// reindexPost also writes the post, so that it loses the race against an edit.
func (s *Service) reindexPost(ctx context.Context, id string) error {
	row, err := postTable(s).GetOrNew(ctx, id)
	if err != nil {
		return err
	}

	if row.Revision == 0 {
		return nil
	}

	return s.savePost(ctx, row)
}
