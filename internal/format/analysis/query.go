package analysis

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	maxText  = 200 // maxText is the number of characters of a query that are read; the rest is ignored.
	maxTerms = 24  // maxTerms is the number of words of a query that are read.
	maxParts = 8   // maxParts is the number of parts of one word that are searched for.
	// maxClauses is the number of terms of a query beyond which parts and synonyms are left out; engines refuse more than 1024.
	maxClauses = 800

	boostSynonym   = 0.5
	boostPublisher = 0.1 // In suggestions, the name of a server counts more than that of its publisher.
)

// fieldWeights say how much a match in a field counts.
var fieldWeights = []struct {
	field string
	boost float64
}{{Name, 3}, {Tools, 1.5}, {Text, 1.5}, {Input, 0.7}, {Readme, 0.3}}

// Query is a tree of conditions. A node is a term in a field, or requires all queries in All, or at least Min of those
// in Any.
type Query struct {
	Field, Value string
	Boost        float64 // Boost is the weight of a term. It is unused for ExactName and NamePrefix, which the engine ranks first.
	All, Any     []Query
	Min          int
}

// NameTerm returns the term under which the ExactName field has a name.
func NameTerm(text string) string {
	if scope, base, ok := strings.Cut(strings.TrimPrefix(strings.TrimSpace(text), "@"), "/"); ok {
		return strings.ToLower(scope) + "/" + NormalizeName(base)
	}

	return NormalizeName(text)
}

// Truncate returns the part of a query text that is read, as valid UTF-8.
func Truncate(text string) string {
	text = strings.ToValidUTF8(text, " ")

	n := 0
	for i := range text {
		if n == maxText {
			return text[:i]
		}

		n++
	}

	return text
}

// NewQuery returns the query for a text that Truncate returned, or nil if the text has no words. If the text is still
// being typed, its words are searched for as prefixes of words in the name, the title and the publisher.
//
// The query has three alternatives, which engines rank in this order: the exact name, a prefix of the name, and the
// words.
func NewQuery(text string, typing bool) *Query {
	var words Query
	if typing {
		words.All = prefixQueries(text)
	} else {
		words.Any = phraseQueries(Phrases(text, maxTerms))
	}

	if len(words.All)+len(words.Any) == 0 {
		return nil
	}

	words.Min = 1 // Documents that match more phrases rank higher.

	name := NameTerm(text)
	if typing && isPublisherPrefix(text) {
		name = "@" // No name contains "@", so the name alternatives match nothing.
	}

	return &Query{Any: []Query{{Field: ExactName, Value: name}, {Field: NamePrefix, Value: name}, words}, Min: 1}
}

// AsWordPrefix returns a query for the term of q as a prefix of a word in the name or title. Its weight is so low that
// it only filters.
func AsWordPrefix(q Query) Query {
	runes := []rune(q.Value)
	return Query{Field: WordPrefix, Value: string(runes[:min(len(runes), maxWordPrefix)]), Boost: q.Boost / 100}
}

// isPublisherPrefix reports whether a text that is being typed is the beginning of a publisher's name.
func isPublisherPrefix(text string) bool { return strings.HasPrefix(strings.TrimSpace(text), "@") }

// prefixQueries returns a query for each word of a text that is being typed. After an @, the publisher counts more than
// the name of the server.
func prefixQueries(text string) []Query {
	nameBoost := 1.0
	publisherBoost := boostPublisher
	if isPublisherPrefix(text) {
		nameBoost, publisherBoost = publisherBoost, nameBoost
	}

	var out []Query

	for _, w := range Tokenize(text, maxTerms) {
		runes := []rune(w.Lower)
		term := string(runes[:min(len(runes), maxWordPrefix)])
		out = append(out, Query{Any: []Query{{Field: WordPrefix, Value: term, Boost: nameBoost},
			{Field: Publisher, Value: term, Boost: publisherBoost}}, Min: 1})
	}

	return out
}

// PhraseQueries returns a query for each phrase of a text. It loads only the needed part of the thesaurus, which suits a program
// that searches once. With foreign, it also knows the words of other languages.
func PhraseQueries(text string, foreign bool) []Query {
	if foreign {
		return phraseQueries(thesaurusFor(text).phrases(text, maxTerms))
	}

	return phraseQueries(newThesaurus().phrases(text, maxTerms))
}

// phraseQueries returns a query for each phrase, without those that consist of stopwords unless there are no others.
func phraseQueries(found []Phrase) []Query {
	b := queryBuilder{remaining: maxClauses}

	out := make([]Query, 0, len(found))
	for _, p := range found {
		if q, ok := b.phrase(p, false); ok {
			out = append(out, q)
		}
	}

	if len(out) > 0 {
		return out
	}

	for _, p := range found { // All words are stopwords.
		if q, ok := b.phrase(p, true); ok {
			out = append(out, q)
		}
	}

	return out
}

// queryBuilder builds queries until maxClauses terms are used.
type queryBuilder struct{ remaining int }

// phrase returns a query for the words of a phrase or one of its synonyms.
func (b *queryBuilder) phrase(p Phrase, withStopwords bool) (Query, bool) {
	words := make([]Query, 0, len(p.Words))
	for _, w := range p.Words {
		if withStopwords || !w.IsStopword() {
			words = append(words, b.word(w))
		}
	}

	if len(words) == 0 {
		return Query{}, false
	}

	alternatives := append(make([]Query, 0, 1+len(p.Synonyms)), Query{All: words})
	for _, s := range p.Synonyms {
		if b.remaining < len(s)*len(fieldWeights) {
			break
		}

		parts := make([]Query, 0, len(s))
		for _, t := range s {
			parts = append(parts, b.inEveryField(t, boostSynonym))
		}

		alternatives = append(alternatives, Query{All: parts})
	}

	return Query{Any: alternatives, Min: 1}, true
}

// word returns a query for a word as it is written, or for all of its parts in one field.
func (b *queryBuilder) word(w Word) Query {
	written := b.inEveryField(w.Term, 1)

	parts := w.Parts[:min(len(w.Parts), maxParts)]
	if len(parts) == 0 || b.remaining < len(parts)*len(fieldWeights) {
		return written
	}

	alternatives := append(make([]Query, 0, 1+len(fieldWeights)), written)
	for _, at := range fieldWeights {
		clauses := make([]Query, 0, len(parts))
		for _, p := range parts {
			clauses = append(clauses, Query{Field: at.field, Value: p, Boost: at.boost / 2})
		}

		alternatives = append(alternatives, Query{All: clauses})
	}

	b.remaining -= len(parts) * len(fieldWeights)

	return Query{Any: alternatives, Min: 1}
}

func (b *queryBuilder) inEveryField(value string, boost float64) Query {
	b.remaining -= len(fieldWeights)

	out := make([]Query, 0, len(fieldWeights))
	for _, at := range fieldWeights {
		out = append(out, Query{Field: at.field, Value: value, Boost: boost * at.boost})
	}

	return Query{Any: out, Min: 1}
}

// CheckQuery returns an error if a query asks for too many results or for an unknown order or facet.
func CheckQuery(q core.SearchQuery) error {
	if q.Limit < 0 || q.Offset < 0 || q.Limit > core.MaxSearch || q.Offset > core.MaxSearch || q.Offset+q.Limit > core.MaxSearch {
		return core.Errorf(core.Invalid, "a search shows results 0 to %d, not %d from %d", core.MaxSearch, q.Limit, q.Offset).
			WithHint("narrow the search with filters or more words")
	}

	unnamed := []core.SearchSort{core.ByRelevance, core.ByID, core.ByPopular, core.ByTitle}
	if !slices.Contains(unnamed, q.Sort) && !slices.Contains(Sorts(), q.Sort) {
		return core.Errorf(core.Invalid, "unknown sort order %q", q.Sort).WithHint("use one of %s", SortNames())
	}

	facets := slices.Clone(q.Facets)
	for f := range q.Filter {
		facets = append(facets, f)
	}

	return CheckFacets(facets)
}

// CheckFacets returns an error if one of the facets does not exist.
func CheckFacets(facets []core.Facet) error {
	for _, f := range facets {
		if slices.Contains(core.IndexedFacets, f) {
			continue
		}

		var all []string
		for _, f := range core.Facets {
			all = append(all, string(f))
		}

		return core.Errorf(core.Invalid, "unknown facet %q", f).WithHint("facets are %s", strings.Join(all, ", "))
	}

	return nil
}
