// Package search finds servers by words, by meaning, and by facts such as their license or package type.
//
// A text index finds words, and a vector index finds texts with a similar meaning. Find searches both at the same time
// and combines their rankings by reciprocal rank fusion. Among good matches, popular and sound servers move up, and
// each result gets the reasons for which it matches.
//
// Both indexes follow the event log of the store, each with its own cursor. If one of them is down, only that one falls
// behind; while the text index is down, Find searches the names in the store.
package search

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/platform/limiter"
)

// Store is the part of the store that search reads, and in which it keeps its cursors.
type Store interface {
	core.Servers
	core.Matches
	core.Catalog
	core.Capabilities
	core.Events
	core.Settings
	core.Renames
}

// Config configures a Service.
type Config struct {
	Store      Store
	Index      core.Index
	Vectors    core.Vectors           // Without Vectors, only the text index is searched.
	Embedder   core.Embedder          // Embedder is nil if Vectors is nil.
	Hosts      []string               // Hosts has the IDs of the host applications that can use every server, through mcpm.
	IsWord     func(word string) bool // IsWord reports whether a word is in the language, so that it is never corrected. It may be nil.
	HasMeaning func(word string) bool // HasMeaning reports whether the embedder knows a word. If it is nil, all words are known.
	Log        *slog.Logger
	Worker     string           // Worker is the name of this process, unique among the hubs on one database.
	OnChange   func()           // OnChange is called when results may have changed.
	Limiter    *limiter.Limiter // Limiter bounds how many searches run at once. It may be nil.

	// WithTools returns a version with the tools that it really offers. It may be nil.
	WithTools func(context.Context, *core.Version) (*core.Version, error)

	// Sleep waits until d has passed or ctx is done, in which case it returns an error. The default uses the clock.
	Sleep func(ctx context.Context, d time.Duration) error

	// IndexName and VectorsName name engines that several hubs share, in which case one of the hubs updates it for all.
	// "" for an engine that belongs to this process.
	IndexName, VectorsName string
}

// Service finds servers. Its methods are safe for concurrent use.
type Service struct {
	withTools func(context.Context, *core.Version) (*core.Version, error)

	store           Store
	index           core.Index
	audiences       *audiences
	vectors         core.Vectors
	embedder        core.Embedder
	hosts           []string
	isWord          func(string) bool
	hasMeaning      func(string) bool // If hasMeaning is nil, every word has a meaning.
	log             *slog.Logger
	onChange        func()
	limiter         *limiter.Limiter
	sleep           func(context.Context, time.Duration) error
	markUsed        func()        // markUsed closes inUse.
	inUse           chan struct{} // inUse is closed at the first search.
	concepts        conceptLoader
	servers         recordCache[*core.Server]
	texts           recordCache[versionTexts]           // The key is a version ID.
	capabilities    recordCache[[]core.CapabilityCount] // The key is a prefix.
	alikes          recordCache[string]                 // The key is a misspelled word; see readAlikes.
	repositories    recordCache[[]*core.Server]         // repositories has the listable servers of repositories with several, see merge.
	products        recordCache[[]*core.Server]         // The key is a server ID; see addByPackage.
	productsChanged atomic.Bool                         // Set when products must be cleared again once the index has the change.
	textFollower    *follower
	vectorFollower  *follower // vectorFollower is nil without vectors.
}

// New returns a Service. It does not update the indexes without AddJobs.
func New(c Config) *Service {
	s := &Service{
		store:      c.Store,
		vectors:    c.Vectors,
		embedder:   c.Embedder,
		hosts:      c.Hosts,
		isWord:     c.IsWord,
		hasMeaning: c.HasMeaning,
		log:        c.Log,
		limiter:    c.Limiter,
	}
	s.audiences = &audiences{store: c.Store, ownEngines: c.IndexName == "" && c.VectorsName == ""}
	s.index = audienceIndex{c.Index, s.audiences}

	s.sleep = c.Sleep
	if s.sleep == nil {
		s.sleep = core.Sleep //nolint:forbidigo // Tests replace the pause.
	}

	s.withTools = c.WithTools
	if s.withTools == nil {
		s.withTools = func(_ context.Context, v *core.Version) (*core.Version, error) { return v, nil }
	}

	s.inUse = make(chan struct{})

	s.markUsed = sync.OnceFunc(func() { close(s.inUse) })
	if s.isWord == nil {
		s.isWord = func(string) bool { return false }
	}

	s.servers = newRecordCache(s.readServers, sizeOfServer)
	s.texts = newRecordCache(s.readTexts, sizeOfTexts)
	s.capabilities = newRecordCache(s.readCapabilities, func(list []core.CapabilityCount) int { return capabilitySize * (3 + len(list)) })
	s.alikes = newRecordCache(s.readAlikes, func(w string) int { return entrySize + len(w) })
	s.repositories = newRecordCache(s.readShared, sizeOfServers)
	s.products = newRecordCache(s.readProducts, sizeOfServers)
	s.onChange = func() {
		s.capabilities.cache.Clear()
		s.alikes.cache.Clear()

		if s.productsChanged.Swap(false) {
			s.products.cache.Clear()
		}

		if c.OnChange != nil {
			c.OnChange()
		}
	}

	s.textFollower = &follower{
		s:             s,
		name:          "index",
		shared:        c.IndexName != "",
		cursor:        "index." + cmp.Or(c.IndexName, c.Worker),
		count:         c.Index.Count,
		prepareUpdate: s.updateText,
		rebuildEngine: s.rebuildText,
	}
	if s.vectors != nil {
		s.vectorFollower = &follower{
			s:             s,
			name:          "vectors",
			shared:        c.VectorsName != "",
			count:         c.Vectors.Count,
			prepareUpdate: s.updateVectors,
			cursor:        "vectors." + cmp.Or(c.VectorsName, c.Worker) + "." + c.Embedder.Model() + vectorFormat,
			rebuildEngine: s.rebuildVectors,
		}
	}

	return s
}

// invalidate drops the cached records of changed and of removed servers.
func (s *Service) invalidate(found []*core.Server, gone []string) {
	for _, srv := range found {
		gone = append(gone, srv.ID)
		s.texts.invalidate(srv.Latest.VersionID)
		s.invalidateListings(srv)
	}

	for _, id := range gone {
		if srv, ok := s.servers.cache.Get(id); ok && srv != nil { // The cache has the server from before the change.
			s.invalidateListings(srv)
		}

		s.servers.invalidate(id)
	}
}

// invalidateAll drops all cached records.
func (s *Service) invalidateAll() {
	s.servers.cache.Clear()
	s.texts.cache.Clear()
	s.repositories.cache.Clear()
	s.products.cache.Clear()
	s.onChange()
}

func (s *Service) readServers(ctx context.Context, ids []string) (map[string]*core.Server, error) {
	rows, err := s.store.ServersByID(core.SeeingAll(ctx), ids)
	if err != nil {
		return nil, err
	}

	out := make(map[string]*core.Server, len(rows))
	for _, srv := range rows {
		out[srv.ID] = compact(srv)
	}

	return out, nil
}

// versionTexts are the texts of a version as searches use them: schemas are replaced by the names of their inputs, and
// lower has all texts in lower case.
type versionTexts struct {
	core.VersionTexts
	inputs [][]string
	lower  string
}

func (s *Service) readTexts(ctx context.Context, ids []string) (map[string]versionTexts, error) {
	rows, err := s.store.Texts(ctx, ids, maxHighlighted)
	if err != nil {
		return nil, err
	}

	out := make(map[string]versionTexts, len(rows))
	for id, t := range rows {
		v, err := s.withTools(ctx, &core.Version{ID: id, Capabilities: t.Capabilities})
		if err != nil {
			return nil, err
		}

		t.Capabilities = v.Capabilities
		all := []string{t.Readme}
		inputs := make([][]string, len(t.Capabilities))
		for i := range t.Capabilities {
			c := &t.Capabilities[i]
			inputs[i] = c.Inputs()
			c.Schema = nil
			all = append(append(all, c.Name, c.Description), inputs[i]...)
		}

		out[id] = versionTexts{t, inputs, strings.ToLower(strings.Join(all, "\n"))}
	}

	return out, nil
}

func (s *Service) followers() []*follower {
	if s.vectorFollower == nil {
		return []*follower{s.textFollower}
	}

	return []*follower{s.textFollower, s.vectorFollower}
}

// AddJobs registers the tasks that update the engines, and those that fill caches ahead of the first searches.
func (s *Service) AddJobs(r *jobs.Runner) {
	for _, f := range s.followers() {
		if f.shared {
			f.lock = r.Lock(f.cursor)
		}

		r.AddTask(jobs.Task{
			Name:    "search-" + f.name,
			Run:     f.poll,
			Every:   pollInterval,
			Retry:   retryAfter,
			Delay:   startDelay,
			EachHub: true,
			OnWeb:   true,
			Quiet:   true,
		})
	}

	if s.vectors != nil {
		r.AddTask(jobs.Task{Name: "search-concepts", Run: s.embedConcepts, OnWeb: true, Quiet: true})
	}

	r.AddTask(jobs.Task{Name: "search-preload", Run: s.preload, OnWeb: true, Quiet: true})
}

// embedConcepts embeds the concepts, and waits as long as the model asks it to.
func (s *Service) embedConcepts(ctx context.Context) error {
	for {
		_, err := s.concepts.load(ctx, s.embedder, true)
		if wait := core.RetryAfter(err); wait > 0 && s.sleep(ctx, wait) == nil {
			continue
		}

		if err != nil && ctx.Err() == nil {
			s.log.WarnContext(ctx, "cannot embed the concepts; the next search tries again", "error", err)
		}

		return err
	}
}

// preload reads all records into the cache after the first search.
func (s *Service) preload(ctx context.Context) error {
	select {
	case <-s.inUse:
	case <-ctx.Done():
		return nil
	}

	err := s.preloadRecords(ctx)
	if err != nil && ctx.Err() == nil {
		s.log.WarnContext(ctx, "cannot preload records; each search reads the records that it needs", "error", err)
	}

	return err
}

// Lag returns how many events each engine is behind, by "index" and "vectors".
func (s *Service) Lag() map[string]int64 {
	out := map[string]int64{}
	for _, f := range s.followers() {
		out[f.name] = f.lag()
	}

	return out
}

// Reindex rebuilds every engine from the store. Searches use the old index until the new one is complete.
func (s *Service) Reindex(ctx context.Context) error {
	for _, f := range s.followers() {
		if err := f.rebuildIndex(ctx); err != nil {
			return err
		}
	}

	return nil
}

// reindexKey is the setting through which a command asks the running hubs to rebuild their engines.
const reindexKey = "index.asked"

// RequestReindex makes every hub on this store rebuild its engines, now or at its next start.
func RequestReindex(ctx context.Context, settings core.Settings) error {
	return settings.SetSetting(ctx, reindexKey, []byte(core.NewID()))
}
