package analysis

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
)

// The package comment describes these fields.
const (
	ExactName        = "exact"
	NamePrefix       = "prefix"
	WordPrefix       = "begin"
	Publisher        = "owner"
	Name             = "name"
	Tools            = "tools"
	Input            = "input"
	Text             = "text"
	Readme           = "readme"
	Spell            = "spell"
	FacetFieldPrefix = "f."
)

const (
	// MinCorrect is the length in characters of the shortest word that is corrected.
	MinCorrect = 4
	// MaxCorrect is the length of the longest.
	MaxCorrect = 32

	maxNamePrefix = 32 // maxNamePrefix is the length of the longest prefix of a name.
	maxWordPrefix = 12 // maxWordPrefix is the length of the longest prefix of a word.
	maxLabel      = 200
	maxLabels     = 200
	// maxTextWords is the number of words of one field that are indexed, so that a text of megabytes cannot slow down the index.
	maxTextWords   = 2000
	maxReadmeWords = 1000
)

// Field is one field of a document and its terms.
type Field struct {
	Name  string
	Terms []byte // Each term is followed by a zero byte.
}

// Facet returns the facet whose labels the field holds, or "" for other fields.
func (f Field) Facet() core.Facet {
	facet, ok := strings.CutPrefix(f.Name, FacetFieldPrefix)
	if !ok {
		return ""
	}

	return core.Facet(facet)
}

// Split returns the terms as a list.
func (f Field) Split() []string {
	return strings.Split(strings.TrimSuffix(string(f.Terms), "\x00"), "\x00")
}

// Fields returns the fields of a document, without empty ones.
func Fields(d core.Document) []Field {
	var out []Field

	field := func(name string, limit int, fill func(*fieldBuilder)) {
		f := fieldBuilder{remaining: limit}
		fill(&f)

		if len(f.terms) > 0 {
			out = append(out, Field{name, f.terms})
		}
	}
	base := NormalizeName(d.Name.Base())

	field(ExactName, 0, func(f *fieldBuilder) { f.add(d.Name.Claim()); f.add(base) })
	field(NamePrefix, 0, func(f *fieldBuilder) {
		f.addPrefixes(base, maxNamePrefix)

		aliases := []string{NormalizeName(d.Title), NormalizeName(publisherName(d.Name.Scope())), NormalizeName(d.Name.Scope())}
		slices.Sort(aliases)

		for _, c := range slices.Compact(aliases) { // Duplicates would count twice.
			if !strings.HasPrefix(base, c) {
				f.add(c)
			}
		}
	})
	field(WordPrefix, 0, func(f *fieldBuilder) {
		for _, w := range Tokenize(d.Name.Base()+" "+d.Title, 40) {
			f.addPrefixes(w.Lower, maxWordPrefix)
		}
	})
	field(Publisher, 0, func(f *fieldBuilder) {
		for _, w := range Tokenize(publisherName(d.Name.Scope()), 10) {
			f.addPrefixes(w.Lower, maxWordPrefix)
		}
	})
	field(Name, maxTextWords, func(f *fieldBuilder) {
		f.addWords(d.Name.Base(), d.Name.Base(), publisherName(d.Name.Scope()), d.Title) // The base counts twice.
		f.addWords(d.Keywords...)
		f.addWords(d.Labels[core.FacetCategory]...)
	})
	field(Tools, maxTextWords, func(f *fieldBuilder) {
		for _, c := range d.Capabilities {
			f.addWords(c.Name, c.Title, c.Description)
		}
	})
	field(Input, maxTextWords, func(f *fieldBuilder) {
		for _, c := range d.Capabilities {
			f.addWords(c.Inputs()...)
		}
	})
	field(Text, maxTextWords, func(f *fieldBuilder) { f.addWords(d.Description) })
	field(Readme, maxReadmeWords, func(f *fieldBuilder) { f.addWords(d.Readme) })
	field(Spell, maxTextWords, func(f *fieldBuilder) {
		f.addUnstemmed(d.Name.Base(), d.Name.Scope(), d.Title, d.Description)
		f.addUnstemmed(d.Keywords...)

		for _, c := range d.Capabilities {
			f.addUnstemmed(strings.ReplaceAll(c.Name, "_", " "))
		}
	})

	for facet, values := range d.Labels {
		field(FacetFieldPrefix+string(facet), 0, func(f *fieldBuilder) {
			for _, v := range values[:min(len(values), maxLabels)] {
				f.add(Label(v))
			}
		})
	}

	return out
}

// publisherName returns the part of a scope that identifies the publisher: "acme" for io.github.acme.
func publisherName(scope string) string {
	labels := strings.Split(scope, ".")
	if len(labels) > 1 {
		labels = labels[1:]
	}

	if len(labels) > 1 && slices.Contains([]string{"github", "gitlab", "bitbucket", "codeberg"}, labels[0]) {
		labels = labels[1:]
	}

	return strings.Join(labels, " ")
}

// Label truncates a facet value and removes zero bytes, in documents and filters alike.
func Label(v string) string {
	v = strings.ReplaceAll(v, "\x00", "")
	if len(v) > maxLabel {
		v = strings.ToValidUTF8(v[:maxLabel], "")
	}

	return v
}

// fieldBuilder collects the terms of one field.
type fieldBuilder struct {
	terms     []byte
	remaining int // remaining is the number of words that may still be added.
}

func (f *fieldBuilder) add(term string) {
	if term != "" {
		f.terms = append(append(f.terms, term...), 0)
	}
}

// addWords adds the stemmed words of texts, and the parts of each word.
func (f *fieldBuilder) addWords(texts ...string) {
	for _, text := range texts {
		found := Tokenize(text, f.remaining)

		f.remaining -= len(found)
		for _, w := range found {
			if w.IsStopword() {
				continue
			}

			f.add(w.Term)

			for _, p := range w.Parts {
				f.add(p)
			}
		}
	}
}

// addUnstemmed adds words as they are written.
func (f *fieldBuilder) addUnstemmed(texts ...string) {
	for _, text := range texts {
		found := Tokenize(text, f.remaining)

		f.remaining -= len(found)
		for _, w := range found {
			if len(w.Lower) >= MinCorrect {
				f.add(w.Lower)
			}
		}
	}
}

// addPrefixes adds every prefix of a word, up to limit characters.
func (f *fieldBuilder) addPrefixes(word string, limit int) {
	n := 0
	for i, r := range word {
		n++

		if n > limit {
			return
		}

		f.add(word[:i+utf8.RuneLen(r)])
	}
}
