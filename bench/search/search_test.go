package main

import (
	"path/filepath"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

// recorded are the last accepted figures (nDCG@10 by class) of both engines together. Update them here if a change
// makes search worse on purpose.
var recorded = map[string]float64{
	"keyword": 0.956, "paraphrase": 0.822, "typo": 0.956, "capability": 0.856, "non-english": 0.862, "filter": 0.902, "all": 0.878,
}

// slack allows for different rounding on other machines.
const slack = 0.005

// TestFigures: search is as good as recorded, and both engines together are better than words alone.
func TestFigures(t *testing.T) {
	engines, closeAll, err := embedded()
	must(t, err)

	defer closeAll()

	b, err := open(t.Context(), ".", engines)
	must(t, err)

	defer b.close()

	queries, err := readQueries(".", "all")
	must(t, err)
	both, err := b.measure(t.Context(), hybrid, queries)
	must(t, err)
	alone, err := b.measure(t.Context(), words, queries)
	must(t, err)

	both.classes["all"], alone.classes["all"] = &both.all, &alone.all
	for class, want := range recorded {
		if got := both.classes[class].mean().ndcg; got < want-slack {
			t.Errorf("%s: nDCG@10 is %.3f, recorded %.3f", class, got, want)
		} else if got > want+slack {
			t.Logf("%s: nDCG@10 is %.3f, better than the %.3f recorded: record it", class, got, want)
		}
	}

	if b, a := both.classes["paraphrase"].mean().ndcg, alone.classes["paraphrase"].mean().ndcg; b < 1.25*a {
		t.Errorf("paraphrases: %.3f together, %.3f by words alone: less than a quarter better", b, a)
	}
}

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// TestGrade checks the formulas with known results.
func TestGrade(t *testing.T) {
	relevant := map[core.Name]int{"a/a": 3, "b/b": 2, "c/c": 1}
	for _, c := range []struct {
		found             []core.Name
		ndcg, recall, mrr float64
	}{
		{[]core.Name{"a/a", "b/b", "c/c"}, 1, 1, 1},
		{[]core.Name{"x/x", "a/a"}, (7 / 1.5849625) / (7 + 3/1.5849625 + 0.5), 0.5, 0.5},
		{[]core.Name{"c/c"}, 1 / (7 + 3/1.5849625 + 0.5), 0, 0},
		{nil, 0, 0, 0},
	} {
		g := grade(c.found, relevant)
		for name, pair := range map[string][2]float64{"nDCG": {g.ndcg, c.ndcg}, "recall": {g.recall, c.recall}, "MRR": {g.mrr, c.mrr}} {
			if d := pair[0] - pair[1]; d > 1e-6 || d < -1e-6 {
				t.Errorf("%v: %s is %f, want %f", c.found, name, pair[0], pair[1])
			}
		}
	}
}

// TestCorpus: the corpus contains each graded server.
func TestCorpus(t *testing.T) {
	corpus, err := readLines[entry]("corpus.jsonl")
	must(t, err)

	known := map[core.Name]bool{}
	for _, e := range corpus {
		known[e.Name] = true
	}

	queries, err := readQueries(".", "all")
	must(t, err)

	if len(queries) < 150 {
		t.Errorf("%d queries in %s", len(queries), filepath.Join("bench", "search"))
	}

	for _, q := range queries {
		for name := range q.Relevant {
			if !known[name] {
				t.Errorf("%s: %s is not in the corpus", q.ID, name)
			}
		}
	}
}
