package search

import (
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/hub/search/embed"
)

// conceptLines are the concepts in text form: their subject and typical queries.
func conceptLines(t *testing.T) (abouts []string, sayings [][]string) {
	t.Helper()

	for line := range strings.Lines(conceptText) {
		line = strings.TrimSuffix(line, "\n")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}

		about, list, ok := strings.Cut(line, ": ")
		if !ok || strings.Contains(about, ":") || strings.Contains(list, ":") {
			t.Errorf("no \"about: saying; saying\": %q", line)
		}

		abouts, sayings = append(abouts, about), append(sayings, strings.Split(list, "; "))
	}

	return abouts, sayings
}

// TestConceptForm: every concept has enough queries, each is a short phrase in ASCII, and there are no duplicates.
func TestConceptForm(t *testing.T) {
	t.Parallel()

	abouts, sayings := conceptLines(t)
	if n := len(abouts); n < 300 || n > 450 {
		t.Errorf("%d concepts, want 300 to 450", n)
	}

	seen := map[string]string{}
	for i, about := range abouts {
		if seen[about] != "" || len(about) > 100 || about != strings.TrimSpace(about) {
			t.Errorf("%q is there twice, has spaces around it or is longer than 100 letters", about)
		}

		seen[about] = about
		if n := len(sayings[i]); n < 8 || n > 15 {
			t.Errorf("%q has %d sayings, want 8 to 15", about, n)
		}

		for _, s := range sayings[i] {
			if n := len(strings.Fields(s)); n < 2 || n > 11 || s != strings.Join(strings.Fields(s), " ") {
				t.Errorf("%q of %q is no phrase of 2 to 11 words with one space between", s, about)
			}

			plain := strings.ToLower(s)
			if seen[plain] != "" {
				t.Errorf("%q stands for %q and for %q", s, seen[plain], about)
			}

			seen[plain] = about
		}
	}
}

// TestSayingsAreOtherWords: a query comes from someone who does not know the name of the subject, so it contains no
// word of it.
func TestSayingsAreOtherWords(t *testing.T) {
	t.Parallel()

	abouts, sayings := conceptLines(t)
	for i, about := range abouts {
		own := map[string]bool{}
		for _, w := range analysis.Tokenize(about, 50) {
			own[w.Term] = own[w.Term] || !w.IsStopword()
		}

		for _, s := range sayings[i] {
			if j := slices.IndexFunc(analysis.Tokenize(s, 50), func(w analysis.Word) bool { return own[w.Term] }); j >= 0 {
				t.Errorf("%q of %q uses its words", s, about)
			}
		}
	}
}

// TestSayingsPointToOneConcept: no query has the same meaning as one of another concept.
func TestSayingsPointToOneConcept(t *testing.T) {
	t.Parallel()

	model, err := embed.New()
	if err != nil {
		t.Fatal(err)
	}

	var c conceptLoader

	wants, err := c.load(t.Context(), model, false)
	if err != nil {
		t.Fatal(err)
	}

	all := wants.concepts
	abouts, sayings := conceptLines(t)

	for i := range all {
		for j := range i {
			for a, scale := range all[i].examples.Scales {
				size := len(all[i].examples.Bytes) / len(sayings[i])
				for b, near := range all[j].examples.Similarities(nil, all[i].examples.Bytes[a*size:(a+1)*size], 0, len(sayings[j])) {
					if near*scale >= 0.86 {
						t.Errorf("%q of %q means the same as %q of %q", sayings[i][a], abouts[i], sayings[j][b], abouts[j])
					}
				}
			}
		}
	}
}
