package bleveindex

import (
	"fmt"
	"math"

	bleveanalysis "github.com/blevesearch/bleve/v2/analysis"
	"github.com/blevesearch/bleve/v2/document"
	index "github.com/blevesearch/bleve_index_api"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

// Fields for sorting. The others are those of package analysis.
const (
	fieldRank     = "rank"
	fieldInstalls = "by.installs"
	fieldUpdated  = "by.updated"
	fieldOrder    = "by.name"
)

const (
	plain = index.IndexField | index.SkipFreqNorm // A plain field has no score, so it can only be a filter.
	freq  = index.IndexField                      // A freq field is scored by the frequency of a term and the length of the text.
	order = plain | index.DocValues               // An order field can be sorted and counted, which Bleve allows only for indexed fields.
)

// terms is an analyzer for text that already consists of terms, separated by zero bytes.
type terms struct{}

func (terms) Analyze(b []byte) bleveanalysis.TokenStream {
	var out bleveanalysis.TokenStream

	start := 0

	for i := 0; i <= len(b); i++ {
		if i == len(b) || b[i] == 0 {
			if i > start {
				out = append(out, &bleveanalysis.Token{Term: b[start:i:i], Start: start, End: i, Position: len(out) + 1})
			}

			start = i + 1
		}
	}

	return out
}

// optionsOf returns how a field is indexed.
func optionsOf(f analysis.Field) index.FieldIndexingOptions {
	if f.Facet() != "" {
		return plain
	}

	return freq
}

func newDocument(d core.Document) *document.Document {
	doc := document.NewDocument(d.ID)

	fields := analysis.Fields(d)
	for _, f := range fields {
		doc.AddField(document.NewTextFieldCustom(f.Name, nil, f.Terms, optionsOf(f), terms{}))
	}

	doc.AddField(document.NewTextFieldCustom(fieldLabels, nil, labelsOf(fields), order, terms{}))

	value := func(name, v string) {
		doc.AddField(document.NewTextFieldCustom(name, nil, []byte(v), order, terms{}))
	}
	value(fieldRank, rank(d))
	value(fieldInstalls, descending(d.Installs)+" "+d.ID)
	value(fieldUpdated, descending(d.UpdatedAt.UnixMicro())+" "+d.ID)
	value(fieldOrder, string(d.Name))
	value(sortField(core.ByTitle), analysis.TitleKey(d.Title, d.Name))

	for _, sort := range core.IndexedRanks {
		value(sortField(sort), descending(d.Ranks[sort])+" "+descending(d.Installs)+" "+d.ID)
	}

	return doc
}

// rank returns a value that sorts by score, then by installs, then by ID.
func rank(d core.Document) string {
	return fmt.Sprintf("%03d %s %s", 100-max(0, min(d.Score, 100)), descending(d.Installs), d.ID)
}

// descending returns a value that sorts higher numbers first.
func descending(n int64) string { return fmt.Sprintf("%019d", math.MaxInt64-max(0, n)) }

// sortField returns the field with the values for an order.
func sortField(sort core.SearchSort) string {
	if sort == core.ByRelevance || sort == core.ByScore {
		return fieldRank
	}

	return "by." + string(sort)
}
