package opensearch

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/cluster"
)

// object is JSON.
type object = map[string]any

const (
	bulkBytes = 4 << 20
	bulkItems = 1000
)

// mappings returns the field mappings. Results are sorted by the last five fields.
func mappings() object {
	keyword := object{"type": "keyword"}
	text := object{"type": "text", "analyzer": "whitespace", "index_options": "freqs"}

	facets := object{}
	for _, f := range core.IndexedFacets {
		facets[string(f)] = keyword
	}

	ranks := object{}
	for _, sort := range core.IndexedRanks {
		ranks[string(sort)] = object{"type": "long"}
	}

	return object{"dynamic": "strict", "_source": object{"enabled": false}, "properties": object{
		analysis.ExactName: object{"type": "keyword", "doc_values": false}, analysis.NamePrefix: object{"type": "keyword", "doc_values": false},
		analysis.WordPrefix: text, analysis.Publisher: text, analysis.Name: text, analysis.Tools: text, analysis.Input: text,
		analysis.Text: text, analysis.Readme: text, analysis.Spell: text,
		"f": object{"properties": facets}, "by": object{"properties": ranks},
		"id": keyword, "score": object{"type": "integer"}, "installs": object{"type": "long"}, "updated": object{"type": "long"}, "order": keyword,
		"title": keyword,
	}}
}

// sorts are the fields for each order without a score. The ID is always added.
var sorts = map[core.SearchSort][]string{core.ByRelevance: {"score", "installs"}, core.ByScore: {"score", "installs"}, core.ByInstalls: {"installs"},
	core.ByUpdated: {"updated"}, core.ByName: nil}

func newDocument(d core.Document) object {
	labels := object{}
	ranks := object{}
	for _, sort := range core.IndexedRanks {
		ranks[string(sort)] = max(0, d.Ranks[sort])
	}

	out := object{"f": labels, "by": ranks, "id": d.ID, "score": d.Score, "installs": max(0, d.Installs), "updated": d.UpdatedAt.UnixMicro(),
		"order": analysis.Label(string(d.Name)), "title": analysis.TitleKey(d.Title, d.Name)}
	for _, f := range analysis.Fields(d) {
		facet := f.Facet()
		switch {
		case facet != "":
			if analysis.CheckFacets([]core.Facet{facet}) == nil {
				labels[string(facet)] = f.Split()
			}
		case f.Name == analysis.ExactName || f.Name == analysis.NamePrefix:
			out[f.Name] = f.Split()
		default:
			out[f.Name] = string(bytes.ReplaceAll(f.Terms, []byte{0}, []byte{' '}))
		}
	}

	return out
}

// bulk collects changes for one request.
type bulk struct {
	b    bytes.Buffer
	ends []int
}

func (b *bulk) line(v any) error {
	enc := json.NewEncoder(&b.b) // The encoder adds the newline that the engine needs.
	enc.SetEscapeHTML(false)

	return enc.Encode(v)
}

func (b *bulk) index(d core.Document) error {
	if err := b.line(object{"index": object{"_id": d.ID}}); err != nil {
		return err
	}

	err := b.line(newDocument(d))
	b.ends = append(b.ends, b.b.Len())

	return err
}

func (b *bulk) remove(id string) {
	_ = b.line(object{"delete": object{"_id": id}}) // Encoding a string cannot fail.
	b.ends = append(b.ends, b.b.Len())
}

func (b *bulk) full() bool { return len(b.ends) >= bulkItems || b.b.Len() >= bulkBytes }

// send sends the collected changes and empties b. It repeats changes that a busy engine rejects.
func (b *bulk) send(ctx context.Context, c *cluster.Client, alias, options string) error {
	defer func() {
		b.b.Reset()
		b.ends = nil
	}()

	return c.Retry(ctx, func() error {
		if len(b.ends) == 0 {
			return nil
		}

		return b.sendOnce(ctx, c, alias, options)
	})
}

// item is the result of one change.
type item struct {
	Status int
	Error  struct{ Type, Reason string }
}

func (i item) err(action string) error {
	return fmt.Errorf("%s: %w", action, &cluster.ResponseError{Status: i.Status, Kind: i.Error.Type, Text: i.Error.Reason})
}

// sendOnce sends the changes and keeps those that were rejected. It requires an alias, so that the engine does not
// create a missing index without mappings.
func (b *bulk) sendOnce(ctx context.Context, c *cluster.Client, alias, options string) error {
	var out struct {
		Errors bool
		Items  []map[string]item
	}
	if err := c.WriteOnce(ctx, http.MethodPost, "/"+alias+"/_bulk?require_alias=true&filter_path=errors,items.*.error,items.*.status&"+options,
		cluster.Lines(b.b.Bytes()), &out); err != nil {
		return err
	}

	if !out.Errors {
		return nil
	}

	var (
		rejected error
		again    bulk
	)

	for i, answer := range out.Items {
		for action, res := range answer {
			if res.Error.Type == "" {
				continue
			}

			err := res.err(action)
			if !cluster.Rejected(err) || i >= len(b.ends) {
				return err
			}

			start := 0
			if i > 0 {
				start = b.ends[i-1]
			}

			again.b.Write(b.b.Bytes()[start:b.ends[i]])
			again.ends = append(again.ends, again.b.Len())
			rejected = err
		}
	}

	*b = again

	return rejected
}
