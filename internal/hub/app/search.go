package app

import (
	"context"
	"io"
	"runtime"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/bleveindex"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/localvec"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/opensearch"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/weaviate"
	"github.com/mcphub/mcphub/internal/hub/platform/limiter"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/search/embed"
	"github.com/prometheus/client_golang/prometheus"
)

// openSearch opens both engines, and the search over them.
func (h *Hub) openSearch(context.Context) error {
	index, name, err := openIndex(h.Config)
	if err != nil {
		return err
	}

	h.closers = append(h.closers, index)
	if name == "" { // Only an embedded index is required for readiness, so that a shared engine's failure does not take all hubs out of service.
		h.required["search"] = countPing{index.Count}
	}

	c := search.Config{
		Store:     h.Store,
		Index:     index,
		IndexName: name,
		Log:       h.Log,
		Worker:    h.Instance,
		OnChange:  h.Registry.Changed,
	}
	if h.progress != nil {
		c.Store = indexStore{h.Store, h.progress}
	}

	for _, host := range hosts.All() {
		c.Hosts = append(c.Hosts, host.ID)
	}

	model, err := embed.New()
	if err != nil {
		return err
	}

	c.IsWord = model.Knows
	if h.Config.Embedding == "" {
		c.HasMeaning = model.Knows
	}

	vectors, name, err := openVectors(h.Config)
	if err != nil {
		return err
	}

	if vectors != nil {
		h.closers = append(h.closers, vectors)

		c.Vectors = vectors
		c.VectorsName = name
		if c.Embedder, err = openEmbedder(h.Config, model); err != nil {
			return err
		}
	}

	h.rendering = limiter.New(concurrencyLimit(h.Config))
	c.Limiter = h.rendering
	c.WithTools = h.Registry.WithTools
	h.Search = search.New(c)
	h.Search.AddJobs(h.Jobs)

	for engine := range h.Search.Lag() {
		h.Metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        "mcphub_index_lag_events",
			Help:        "Events that the search engine has not indexed yet.",
			ConstLabels: prometheus.Labels{"engine": engine},
		}, func() float64 { return float64(h.Search.Lag()[engine]) }))
	}

	return nil
}

type countPing struct {
	count func(context.Context) (int64, error)
}

// Ping fails when the search engine does not answer.
func (p countPing) Ping(ctx context.Context) error {
	_, err := p.count(ctx)
	return err
}

// concurrencyLimit returns how many searches and pages a hub processes concurrently. Embedded backends are CPU-bound, so the limit is one
// per processor. With external backends, requests mostly wait, so it returns 0 for no limit.
func concurrencyLimit(c *config.Config) int {
	b := c.Backends()
	for _, target := range []string{b.Database, b.Search, b.Vectors} {
		scheme, _, _ := strings.Cut(target, ":")
		switch scheme {
		case "sqlite", "bleve", "local", "none":
		default:
			return 0
		}
	}

	if c.Embedding != "" {
		return 0
	}

	return runtime.GOMAXPROCS(0)
}

type textEngine interface {
	core.Index
	io.Closer
}

type vectorEngine interface {
	core.Vectors
	io.Closer
}

// openIndex opens the text index. The name is empty unless several hubs can share the engine.
func openIndex(c *config.Config) (engine textEngine, name string, err error) {
	target := c.Backends().Search
	scheme, dir, _ := strings.Cut(target, ":")
	switch scheme {
	case "bleve":
		x, err := bleveindex.Open(dir)
		if err != nil {
			return nil, "", err
		}

		return x, "", nil
	case "opensearch", "opensearchs", "elasticsearch", "elasticsearchs":
		x, err := opensearch.Open(c.Search)
		if err != nil {
			return nil, "", err
		}

		return x, x.Name(), nil
	}

	return nil, "", noBackend("search", c.Search, "bleve:DIR, opensearch://HOST:PORT[,HOST:PORT]/NAME, elasticsearch://HOST:PORT/NAME")
}

// openVectors opens the vector index, or returns nil if it is turned off. The name is as in openIndex.
func openVectors(c *config.Config) (engine vectorEngine, name string, err error) {
	target := c.Backends().Vectors
	scheme, dir, _ := strings.Cut(target, ":")
	switch scheme {
	case "none":
		return nil, "", nil
	case "local":
		x, err := localvec.Open(dir)
		if err != nil {
			return nil, "", err
		}

		return x, "", nil
	case "weaviate", "weaviates":
		x, err := weaviate.Open(c.Vectors)
		if err != nil {
			return nil, "", err
		}

		return x, x.Name(), nil
	}

	return nil, "", noBackend("vectors", c.Vectors, "local:DIR, weaviate://HOST:PORT/NAME, none")
}

// openEmbedder opens the model that turns texts into vectors: the built-in one unless a setting names another.
func openEmbedder(c *config.Config, builtIn *embed.Static) (core.Embedder, error) {
	if c.Embedding == "" {
		return builtIn, nil
	}

	base, model, ok := strings.Cut(c.Embedding, "#")
	if !ok || model == "" {
		return nil, core.Errorf(core.Invalid, "no model specified in embedding %q", c.Embedding).WithHint("use https://HOST/v1#MODEL")
	}

	return embed.NewRemote(embed.RemoteOptions{
		URL:    base,
		Model:  model,
		Key:    c.EmbeddingKey,
		Client: OperatorClient(c, time.Minute),
	})
}
