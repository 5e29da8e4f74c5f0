package opensearch

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/cluster"
)

// schema changes whenever documents are made differently. Hubs with different schemas use different indexes.
const schema = "12"

// fillSuffix is the end of the alias through which a new index is filled.
const fillSuffix = "-filling"

// Index is a core.Index.
type Index struct {
	c      *cluster.Client
	alias  string
	shards int

	mu    sync.Mutex // mu is held while checking whether the index exists.
	there bool
}

var _ core.Index = (*Index)(nil)

const urlForm = "opensearch://[USER:PASSWORD@]HOST:PORT[,HOST:PORT]/NAME, or opensearchs:// for TLS; elasticsearch(s):// too"

// Open opens an address such as opensearch://10.0.0.1:9200,10.0.0.2:9200/mcphub; opensearchs:// uses TLS,
// elasticsearch(s):// is the same, and "?shards=3" sets the shards of a new index. It does not connect yet, so that a
// hub starts without the engine. It returns an Invalid error for other addresses.
func Open(address string) (*Index, error) {
	t, err := cluster.ParseTarget(address, "9200", urlForm)
	if err != nil {
		return nil, err
	}

	x := &Index{alias: t.Name + "-v" + schema, shards: 1}
	for key, v := range t.Query {
		n, err := strconv.Atoi(v[0])
		if key != "shards" || err != nil || n < 1 || n > 64 {
			return nil, core.Errorf(core.Invalid, "invalid setting %s=%s in the search URL", key, v[0]).WithHint("the only setting is shards, from 1 to 64")
		}

		x.shards = n
	}

	x.c = cluster.New(t, func(r *http.Request) {
		if t.User != nil {
			password, _ := t.User.Password()
			r.SetBasicAuth(t.User.Username(), password)
		}
	})

	return x, nil
}

// Name returns the name of the index. Hubs with the same name share a cursor in the event log.
func (x *Index) Name() string { return "opensearch." + x.alias }

// Close closes idle connections.
func (x *Index) Close() error { return x.c.Close() }

// ensureIndex checks the engine, once, and creates the index if necessary.
func (x *Index) ensureIndex(ctx context.Context) error {
	x.mu.Lock()
	defer x.mu.Unlock()

	if x.there {
		return nil
	}

	if err := checkVersion(ctx, x.c); err != nil {
		return err
	}

	err := x.c.Read(ctx, http.MethodGet, "/_alias/"+x.alias, nil, nil)
	if cluster.Is(err, http.StatusNotFound) {
		// If several hubs start at the same time, one of them creates the index.
		err = x.create(ctx, x.alias+"-0", x.alias)
		if made := (*cluster.ResponseError)(nil); errors.As(err, &made) && made.Kind == "resource_already_exists_exception" {
			err = nil
		}
	}

	x.there = err == nil

	return err
}

// checkVersion returns an error if the engine is neither OpenSearch nor Elasticsearch, or too old.
func checkVersion(ctx context.Context, c *cluster.Client) error {
	var about struct {
		Version struct {
			Number       string
			Distribution string
		}
		Tagline string
	}
	if err := c.Read(ctx, http.MethodGet, "/", nil, &about); err != nil {
		return err
	}

	first, _, _ := strings.Cut(about.Version.Number, ".")
	major, err := strconv.Atoi(first)

	product := "Elasticsearch"
	oldest := 8
	if about.Version.Distribution == "opensearch" {
		product = "OpenSearch"
		oldest = 2
	} else if !strings.Contains(about.Tagline, "You Know, for Search") {
		err = strconv.ErrSyntax
	}

	if err != nil {
		return core.Errorf(core.Unavailable, "the server at --search is not OpenSearch or Elasticsearch").WithHint("use %s", urlForm)
	}

	if major < oldest {
		return core.Errorf(core.Unavailable, "unsupported search engine: %s %s", product, about.Version.Number).
			WithHint("use OpenSearch 2 or later, or Elasticsearch 8 or later")
	}

	return nil
}

func (x *Index) create(ctx context.Context, name, alias string) error {
	return x.c.Write(ctx, http.MethodPut, "/"+name, object{"aliases": object{alias: object{}}, "mappings": mappings(),
		"settings": object{"index": object{"number_of_shards": x.shards, "auto_expand_replicas": "0-1"}}}, nil)
}

// Put implements core.Index.
func (x *Index) Put(ctx context.Context, docs []core.Document) error {
	if err := x.ensureIndex(ctx); err != nil {
		return indexError("changed", err)
	}

	if err := x.put(ctx, x.alias, docs, "refresh=true"); err != nil {
		return indexError("changed", err)
	}

	return nil
}

func (x *Index) put(ctx context.Context, index string, docs []core.Document, options string) error {
	var b bulk
	for _, d := range docs {
		if err := b.index(d); err != nil {
			return err
		}

		if b.full() {
			if err := b.send(ctx, x.c, index, options); err != nil {
				return err
			}
		}
	}

	return b.send(ctx, x.c, index, options)
}

// Delete implements core.Index.
func (x *Index) Delete(ctx context.Context, ids []string) error {
	if err := x.ensureIndex(ctx); err != nil {
		return indexError("changed", err)
	}

	const options = "refresh=true"

	var b bulk
	for _, id := range ids {
		b.remove(id)

		if b.full() {
			if err := b.send(ctx, x.c, x.alias, options); err != nil {
				return indexError("changed", err)
			}
		}
	}

	if err := b.send(ctx, x.c, x.alias, options); err != nil {
		return indexError("changed", err)
	}

	return nil
}

// Count implements core.Index.
func (x *Index) Count(ctx context.Context) (int64, error) {
	if err := x.ensureIndex(ctx); err != nil {
		return 0, indexError("counted", err)
	}

	var out struct{ Count int64 }
	if err := x.c.Read(ctx, http.MethodGet, "/"+x.alias+"/_count", nil, &out); err != nil {
		return 0, indexError("counted", err)
	}

	return out.Count, nil
}

// Rebuild implements core.Index. It also removes the remains of an interrupted Rebuild, so only one may run at a time.
func (x *Index) Rebuild(ctx context.Context, fill func(put func(context.Context, []core.Document) error) error) error {
	if err := checkVersion(ctx, x.c); err != nil {
		return indexError("rebuilt", err)
	}

	fresh := fmt.Sprintf("%s-%d", x.alias, time.Now().UnixNano())
	if err := x.create(ctx, fresh, fresh+fillSuffix); err != nil {
		return indexError("rebuilt", err)
	}

	err := fill(func(ctx context.Context, docs []core.Document) error {
		if err := x.put(ctx, fresh+fillSuffix, docs, "refresh=false"); err != nil {
			return indexError("rebuilt", err)
		}

		return nil
	})
	if err == nil {
		if err = x.switchAlias(ctx, fresh); err != nil {
			err = indexError("rebuilt", err)
		}
	}

	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
		defer cancel()

		_ = x.c.Write(ctx, http.MethodDelete, "/"+fresh, nil, nil) // If this fails, the next Rebuild removes the index.
	}

	return err
}

// switchAlias points the alias to a new index and removes the hub's other indexes.
func (x *Index) switchAlias(ctx context.Context, fresh string) error {
	if err := x.c.Write(ctx, http.MethodPost, "/"+fresh+"/_refresh", nil, nil); err != nil {
		return err
	}

	var all map[string]any
	if err := x.c.Read(ctx, http.MethodGet, "/_alias?filter_path=*.aliases", nil, &all); err != nil {
		return err
	}

	actions := []object{{"add": object{"index": fresh, "alias": x.alias}}, {"remove": object{"index": fresh, "alias": fresh + fillSuffix}}}
	for name := range all {
		made, ours := strings.CutPrefix(name, x.alias+"-")
		if _, err := strconv.ParseUint(made, 10, 64); ours && err == nil && name != fresh {
			actions = append(actions, object{"remove_index": object{"index": name}})
		}
	}

	return x.c.Write(ctx, http.MethodPost, "/_aliases", object{"actions": actions}, nil)
}

func indexError(what string, err error) error {
	return cluster.Failed("the search index cannot be "+what, "--search", err)
}
