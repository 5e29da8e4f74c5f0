package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

// How results are ranked. The values were chosen with the evaluation in bench/search.
const (
	fusionConstant     = 4    // fusionConstant is k in reciprocal rank fusion. The higher it is, the less the first ranks differ.
	textWeight         = 0.7  // textWeight is the weight of a rank in the text index.
	vectorWeight       = 2.0  // vectorWeight is the weight of a rank among the vectors.
	minSimilarity      = 0.30 // minSimilarity is the similarity below which two servers are unrelated.
	minQuerySimilarity = 0.02 // minQuerySimilarity is the similarity below which a query and a server are unrelated, see hubness.
	vectorLimit        = 60   // vectorLimit is the number of nearest servers that are ranked.
	textLimit          = 100  // textLimit is the number of text matches that are ranked, at least.
	rerankLimit        = 60   // rerankLimit is the number of best results that are ranked by quality, too.
	maxWords           = 32   // maxWords is the number of words of a text that are read.
)

// MaxValues is how many values of each facet a page of results has.
const MaxValues = 12

// Result is one server that matches.
type Result struct {
	Server *core.Server
	Why    []core.Reason  // Why has the best reason first, and is empty if the query has no text.
	Also   []*core.Server // Also has the other entries for the same package.
}

// Page is one page of results.
type Page struct {
	Text      string // Text is the query without its filters.
	Filter    core.Labels
	Corrected string // Corrected is the corrected text, if it was searched for instead of Text.
	Results   []Result
	Total     int64
	Facets    map[core.Facet][]core.FacetCount // Each facet is counted without its own filter.
	Next      bool                             // Next reports whether there are more results.
	Notice    string                           // Notice is why the results may be incomplete.

	named *core.Server // named is the server whose full name is Text, or nil.
}

// Find answers a query. If the text index is down, it searches names in the store; if the vectors are down, it searches
// only the text index. Page.Notice says so.
func (s *Service) Find(ctx context.Context, q Query) (*Page, error) {
	if q.Limit < 1 || q.Limit > 100 || q.Offset < 0 || q.Offset > core.MaxSearch {
		return nil, core.Errorf(core.Invalid, "a page has 1 to 100 results and starts at 0 to %d, not %d results from %d", core.MaxSearch, q.Limit, q.Offset).
			WithHint("narrow the search with filters or more words")
	}

	q.Limit = min(q.Limit, core.MaxSearch-q.Offset)

	ctx, release, err := s.limiter.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer release()

	s.markUsed()

	ctx = s.audiences.withRestrictionCheck(ctx)
	text, filter := analysis.ParseFilters(q.Text)

	p := &Page{Text: text, Filter: mergeFilters(filter, q.Filter)}
	if err := analysis.CheckFilter(p.Filter); err != nil {
		return nil, err
	}

	if q.Limit == 0 {
		return p, nil
	}

	if p.Filter, err = s.withCurrentNames(ctx, p.Filter); err != nil {
		return nil, err
	}

	if p.named, err = s.Named(ctx, text); err != nil {
		return nil, err
	}

	if !q.Exact && p.named == nil {
		p.Corrected = s.correct(ctx, text)
		text = cmp.Or(p.Corrected, text)
	}

	var hinted core.Labels
	if q.Sort == core.ByRelevance && !q.Exact {
		text, hinted = extractHints(text)
	}

	nearest := sync.OnceValues(func() ([]core.Hit, error) {
		if q.Sort != core.ByRelevance {
			return nil, nil
		}

		return s.searchVectors(ctx, text, s.withWildcard(p.Filter), vectorLimit, true)
	})
	if !s.limiter.Busy() { // A processor is free to search both indexes at the same time.
		nearest = async(nearest)
	}

	hits, err := s.rank(ctx, q, p, text, hinted, nearest)
	_, vectorErr := nearest()

	if core.KindOf(err) == core.Unavailable {
		s.log.WarnContext(ctx, "search engine failed; searching names", "error", err)
		return p, s.searchNames(ctx, p, q, "the search engine is unavailable; only names were searched")
	}

	if err != nil {
		return nil, err
	}

	if errors.Is(vectorErr, context.Canceled) {
		return nil, vectorErr
	}

	own, err := s.makersOwn(ctx, q, cmp.Or(p.Corrected, p.Text))
	if err != nil {
		return nil, err
	}

	hits = namedFirst(p, q, cmp.Or(p.named, own), hits)
	p.Notice = s.notice(ctx, q, p, len(hits) == 0, vectorErr)

	return p, s.fillPage(ctx, p, q, text, hits)
}

// notice says why the results of a page may be incomplete, or "".
func (s *Service) notice(ctx context.Context, q Query, p *Page, empty bool, vectorErr error) string {
	if vectorErr != nil {
		s.log.WarnContext(ctx, "semantic search failed; using keywords", "error", vectorErr)
		return "semantic search is unavailable; results match keywords only"
	}

	switch {
	case empty && !s.textFollower.filled.Load():
		return "the search index is being built; some servers may be missing"
	case s.vectorFollower != nil && !s.vectorFollower.filled.Load() && p.Text != "" && q.Sort == core.ByRelevance:
		return "semantic search is not ready yet; results match keywords only"
	case empty && len(p.Filter) > 0:
		return s.explainEmptyFilter(ctx, p.Filter)
	}

	return ""
}

// async starts f and returns a function that waits for its result.
func async[T any](f func() (T, error)) func() (T, error) {
	var (
		out T
		err error
	)

	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if panicked := recover(); panicked != nil { // A panic in this goroutine would end the hub.
				err = fmt.Errorf("panic: %v\n%s", panicked, debug.Stack())
			}
		}()

		out, err = f()
	}()

	return func() (T, error) { <-done; return out, err }
}

// hasKnownWord reports whether the model has a meaning for at least one word of the text.
func (s *Service) hasKnownWord(text string) bool {
	words := analysis.Tokenize(text, maxWords)

	return s.hasMeaning == nil || len(words) == 0 ||
		slices.ContainsFunc(words, func(w analysis.Word) bool { return s.hasMeaning(w.Lower) || slices.ContainsFunc(w.Parts, s.hasMeaning) })
}

// searchVectors returns the servers whose meaning is nearest to that of a text. A text that a user typed is compared
// differently than the description of a server: see expandQuery and adjustQuery.
func (s *Service) searchVectors(ctx context.Context, text string, filter core.Labels, limit int, byUser bool) ([]core.Hit, error) {
	if s.vectorFollower == nil || strings.TrimSpace(text) == "" || !s.vectorFollower.filled.Load() {
		return nil, nil
	}

	english := analysis.Translate(text, maxWords)
	if byUser && !s.hasKnownWord(english) {
		return nil, nil // The vector of unknown words is near to arbitrary servers.
	}

	if byUser {
		english = s.withCompoundParts(english)
	}

	vectors, err := s.embedder.Embed(ctx, []string{english})
	if err != nil {
		return nil, err
	}

	v := vectors[0]
	threshold := minSimilarity

	if byUser {
		concepts, err := s.concepts.load(ctx, s.embedder, false)
		if err != nil {
			return nil, err
		}

		v = expandQuery(v, concepts, isRequest(text))
		threshold = minQuerySimilarity
	}

	hits, err := s.vectors.Nearest(ctx, core.VectorQuery{
		Vector: adjustQuery(v, byUser),
		Filter: s.audiences.filter(ctx, filter),
		Limit:  limit,
	})
	if err != nil {
		return nil, err
	}

	end := slices.IndexFunc(hits, func(h core.Hit) bool { return similarity(h.Score, byUser) < threshold })
	if end < 0 {
		end = len(hits)
	}

	return hits[:end], nil
}

// rank returns the hits of both indexes, best first, and sets the total and the facets of the page. nearest returns the
// hits of the vectors; if it fails, only the text index counts.
func (s *Service) rank(ctx context.Context, q Query, p *Page, text string, hinted core.Labels, nearest func() ([]core.Hit, error)) ([]core.Hit, error) {
	textQuery := core.SearchQuery{
		Text:   text,
		Filter: s.withWildcard(p.Filter),
		Among:  q.Among,
		Sort:   q.Sort,
		Facets: q.Facets,
		Limit:  min(core.MaxSearch, max(textLimit, q.Offset+q.Limit+1)),
	}
	if q.Sort != core.ByRelevance || strings.TrimSpace(text) == "" {
		textQuery.Limit = min(core.MaxSearch, q.Offset+q.Limit+1)
	}

	if q.Sort == core.ByRelevance && strings.TrimSpace(text) == "" {
		textQuery.Sort = core.ByPopular
	}

	textQuery.Also = func() []string {
		hits, _ := nearest() // Find reports the error.
		return idsOf(hits)
	}

	found, err := s.searchText(ctx, textQuery)
	if err != nil {
		return nil, err
	}

	p.Total = found.Total
	p.Facets = found.Facets
	if err := s.countFilteredFacets(ctx, q, p, textQuery); err != nil {
		return nil, err
	}

	s.trimFacets(p)

	if q.Sort != core.ByRelevance || strings.TrimSpace(text) == "" {
		return found.Hits, nil
	}

	vectorHits, _ := nearest()

	fused := fuse(found.Hits, vectorHits)
	p.Total = max(p.Total, int64(len(fused))) // The text index cannot count servers that only the vectors have so far.

	if len(vectorHits) == 0 {
		return fused, s.rerank(ctx, text, hinted, fused, found.Hits)
	}

	return fused, s.rerank(ctx, text, hinted, fused, vectorHits)
}

// minScoreShare is the share of the best score below which a match is left out if results are not sorted by relevance.
// Otherwise the first results would often be servers that contain only one of several words.
const minScoreShare = 0.025

// searchText searches the text index.
func (s *Service) searchText(ctx context.Context, q core.SearchQuery) (core.SearchResult, error) {
	if q.Sort == core.ByRelevance || q.Text == "" {
		return s.index.Search(ctx, q)
	}

	best, err := s.index.Search(ctx, core.SearchQuery{Text: q.Text, Filter: q.Filter, Among: q.Among, Limit: core.MaxSearch})
	if err != nil {
		return best, err
	}

	minScore := 0.0

	for _, h := range best.Hits {
		if h.Tier == core.TierWords { // Matches of the name score many times higher.
			minScore = max(minScore, minScoreShare*h.Score)
		}
	}

	good := slices.DeleteFunc(best.Hits, func(h core.Hit) bool { return h.Score < minScore && h.Tier == core.TierWords })
	q.Text = ""
	q.Among = idsOf(good)

	return s.index.Search(ctx, q)
}

// countFilteredFacets counts each facet that has a filter without that filter, so that users can choose another value.
func (s *Service) countFilteredFacets(ctx context.Context, q Query, p *Page, ask core.SearchQuery) error {
	for _, f := range q.Facets {
		if len(p.Filter[f]) == 0 {
			continue
		}

		ask.Filter = s.withWildcard(withoutFacet(p.Filter, f))
		ask.Facets = []core.Facet{f}
		ask.Limit = 0

		res, err := s.searchText(ctx, ask)
		if err != nil {
			return err
		}

		if p.Facets == nil {
			p.Facets = map[core.Facet][]core.FacetCount{}
		}

		p.Facets[f] = res.Facets[f]
	}

	return nil
}

// trimFacets keeps the first MaxValues values of each facet.
func (s *Service) trimFacets(p *Page) {
	for f, counts := range p.Facets {
		counts = s.expandWildcard(f, counts)
		p.Facets[f] = counts[:min(len(counts), MaxValues)]
	}
}

func idsOf(hits []core.Hit) []string {
	out := make([]string, len(hits))
	for i, h := range hits {
		out[i] = h.ID
	}

	return out
}

// serversByID returns servers in the order of ids, without those that were removed or can no longer be installed.
func (s *Service) serversByID(ctx context.Context, ids []string) ([]*core.Server, error) {
	out, err := s.servers.get(ctx, ids)
	viewer := core.ViewerOf(ctx)

	return slices.DeleteFunc(out, func(srv *core.Server) bool {
		return srv == nil || srv.Withdrawn() || !viewer.Sees(srv.Name, srv.Restriction)
	}), err
}

// fillPage adds the servers of this page, with the reasons why they match.
func (s *Service) fillPage(ctx context.Context, p *Page, q Query, text string, hits []core.Hit) error {
	var also map[string][]*core.Server

	if !q.Unmerged {
		var err error

		found := len(hits)

		words := p.Text
		if q.Sort != core.ByRelevance {
			words = "" // The query sets the order.
		}

		if p.named != nil { // No other entry for the same package may take its place.
			words = string(p.named.Name)
		}

		if hits, also, err = s.merge(ctx, hits, words, q.Offset+q.Limit+1); err != nil {
			return err
		}

		p.Total -= int64(found - len(hits))
	}

	start := min(q.Offset, len(hits))
	if q.After != "" {
		if i := slices.IndexFunc(hits, func(h core.Hit) bool { return h.ID == q.After }); i >= 0 {
			start = i + 1
		}
	}

	end := min(start+q.Limit, len(hits))
	p.Next = end < len(hits)

	servers, err := s.serversByID(ctx, idsOf(hits[start:end]))
	if err != nil {
		return err
	}

	p.Results = make([]Result, len(servers))
	for i, srv := range servers {
		p.Results[i] = Result{Server: srv, Also: also[srv.ID]}
	}

	if q.Unexplained {
		return nil
	}

	return s.explain(ctx, p, newMatcher(text))
}

// explain sets the reasons why each result matches.
func (s *Service) explain(ctx context.Context, p *Page, m matcher) error {
	if len(m.terms) == 0 || len(p.Results) == 0 {
		return nil
	}

	ids := make([]string, len(p.Results))
	for i, r := range p.Results {
		ids[i] = r.Server.Latest.VersionID
	}

	texts, err := s.texts.get(ctx, ids)
	if err != nil {
		return err
	}

	for i, r := range p.Results {
		p.Results[i].Why = m.explain(r.Server, texts[i])
	}

	return nil
}

// searchNames searches the names in the store instead of the text index.
func (s *Service) searchNames(ctx context.Context, p *Page, q Query, notice string) error {
	if len(p.Filter) > 0 {
		notice += ", and filters were ignored"
	}

	p.Corrected = ""
	p.Notice = notice

	rows, err := s.store.Page(ctx, core.CatalogQuery{
		Limit:   q.Limit,
		Version: "latest",
		Search:  strings.TrimPrefix(strings.TrimSpace(p.Text), "@"),
	})
	if err != nil {
		return err
	}

	if p.named != nil {
		rows = slices.DeleteFunc(rows, func(row core.CatalogRow) bool { return row.Name == p.named.Name })
		rows = slices.Insert(rows[:min(len(rows), q.Limit-1)], 0, core.CatalogRow{Name: p.named.Name})
	}

	p.Total = int64(len(rows))
	for _, row := range rows {
		srv, err := s.store.Server(ctx, string(row.Name))
		if core.KindOf(err) == core.NotFound {
			continue
		}

		if err != nil {
			return err
		}

		p.Results = append(p.Results, Result{Server: srv})
	}

	return nil
}
