package analysis

import (
	"strings"
	"testing"
)

// TestLanguages: all phrases in the file can be found, because none is too long, and none has two meanings.
func TestLanguages(t *testing.T) {
	seen := map[string]bool{}

	for line := range strings.Lines(languageText) {
		line, _, _ = strings.Cut(line, "#")
		if strings.TrimSpace(line) == "" {
			continue
		}

		english, others, ok := strings.Cut(line, ":")
		if english == "-" {
			continue
		}

		if !ok || len(termsOf(english)) == 0 {
			t.Errorf("no \"english: word, word\": %q", line)
		}

		for from := range strings.SplitSeq(others, ",") {
			from = strings.ToLower(strings.TrimSpace(from))
			if n := len(Tokenize(from, 16)); n == 0 || (n > maxPhrase && !strings.ContainsFunc(from, isUnspaced)) {
				t.Errorf("%q for %q has %d words, want 1 to %d", from, english, n, maxPhrase)
			}

			if strings.Contains(from, ":") || stopwords[from] || seen[english+":"+from] {
				t.Errorf("%q for %q is there twice, has a colon or says nothing in English", from, english)
			}

			seen[english+":"+from] = true
		}
	}
}
