package catalog

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/wire"
	"golang.org/x/sync/errgroup"
)

const (
	usualLimit = 20

	// The official registry looks for one text in names, so each word needs its own requests.
	maxWords  = 4
	minLength = 3
	pageSize  = 100

	testedBoost = 2    // testedBoost favors the starter catalog, since anyone can publish any name in the official registry.
	namedBoost  = 2    // namedBoost favors a server whose short name or title is the whole text.
	makerBoost  = 2    // makerBoost favors the maker's own server for a product that the text mentions.
	weakest     = 0.15 // weakest is the share of the best score below which a match is left out.
)

// Incomplete starts the notice of a search for which the official registry failed.
const Incomplete = "the results may be incomplete: "

// position is the cursor of a page.
type position struct {
	Query  wire.SearchQuery
	Offset int
}

// Search implements Source. If the official registry fails, the result has a notice.
func (p *Public) Search(ctx context.Context, q wire.SearchQuery) (*wire.SearchResult, error) {
	at, err := positionOf(q)
	if err != nil {
		return nil, err
	}

	text, filter := filtersOf(at.Query)
	if err := analysis.CheckFilter(filter); err != nil {
		return nil, err
	}

	if slices.Contains(core.RankedSorts, core.SearchSort(at.Query.Sort)) {
		return nil, core.Errorf(core.Invalid, "sorting by %s needs a hub", at.Query.Sort).WithHint("sort by updated, score, or name")
	}

	tested, err := starterIndex()
	if err != nil {
		return nil, err
	}

	others, notice := p.searchOfficial(ctx, text, filter, tested)
	if err := ctx.Err(); errors.Is(err, context.Canceled) {
		return nil, err
	}

	res := &wire.SearchResult{Query: text, Notice: notice, Servers: []wire.SearchHit{}}
	for _, facet := range slices.Sorted(maps.Keys(filter)) {
		res.Filters = append(res.Filters, wire.Filter{Name: string(facet), Values: filter[facet]})
	}

	found, corrected := match(text, filter, tested, others)
	sortBy(found, core.SearchSort(at.Query.Sort))

	res.Total = int64(len(found))
	res.Corrected = corrected

	for _, l := range found[min(at.Offset, len(found)):] {
		if len(res.Servers) == cmp.Or(q.Limit, usualLimit) {
			res.NextCursor = base64.RawURLEncoding.EncodeToString(core.JSON(position{at.Query, at.Offset + len(res.Servers)}))
			break
		}

		res.Servers = append(res.Servers, wire.SearchHit{Server: l.Server})
	}

	return res, nil
}

func positionOf(q wire.SearchQuery) (at position, err error) {
	if q.Cursor == "" {
		return position{Query: q}, nil
	}

	data, err := base64.RawURLEncoding.DecodeString(q.Cursor)
	if err != nil || json.Unmarshal(data, &at) != nil || at.Offset <= 0 {
		return at, core.Errorf(core.Invalid, "the cursor %.40q is invalid", q.Cursor).WithHint("search again without --cursor")
	}

	return at, nil
}

// filtersOf returns the words of a search, and the filters in its text and its fields.
func filtersOf(q wire.SearchQuery) (string, core.Labels) {
	text, filter := analysis.ParseFilters(q.Text)

	for facet, value := range map[core.Facet]string{
		core.FacetPackage: q.Package, core.FacetTransport: q.Transport, core.FacetRuntime: q.Runtime,
		core.FacetLicense: q.License, core.FacetCategory: q.Category, core.FacetPublisher: q.Scope,
	} {
		analysis.AddFilter(filter, facet, value)
	}

	return analysis.Truncate(text), filter
}

// match returns the servers that match, best first, and the text that was searched for if it was corrected.
func match(text string, filter core.Labels, tested, others []*listing) (found []*listing, corrected string) {
	all := slices.Concat(tested, others)
	r := newRanker(tested)

	phrases := analysis.PhraseQueries(text, false)
	if len(r.unmatchedPhrases(phrases, all)) > 0 {
		phrases = analysis.PhraseQueries(text, true)

		corrected = r.correctSpelling(text, r.unmatchedPhrases(phrases, all))
		if corrected != "" {
			text = corrected
			phrases = analysis.PhraseQueries(corrected, true)
		}
	}

	found = slices.DeleteFunc(all, func(l *listing) bool { return !l.matchesFilter(filter) })
	if strings.TrimSpace(text) == "" {
		return found, ""
	}

	scores := map[*listing]float64{}
	best := 0.0

	for _, l := range found {
		scores[l] = r.total(l, phrases) * boost(l, text)
		best = max(best, scores[l])
	}

	found = slices.DeleteFunc(found, func(l *listing) bool { return scores[l] <= best*weakest && placeOf(l, text) != first })
	slices.SortStableFunc(found, func(a, b *listing) int {
		return cmp.Or(cmp.Compare(placeOf(a, text), placeOf(b, text)), cmp.Compare(scores[b], scores[a]))
	})

	return found, corrected
}

// place orders results before their scores do.
type place int

const (
	first place = iota
	byScore
	last
	uninstallable
)

func placeOf(l *listing, text string) place {
	switch {
	case strings.EqualFold(l.Server.Name, strings.TrimSpace(text)), l.Server.Name == catalogs.MakersOwn(text):
		return first
	case !(core.LatestFacts{PackageTypes: l.Server.Packages}).Installable():
		return uninstallable
	case l.Server.State == core.Deprecated, strings.HasSuffix(l.Server.Title, "(archived)"):
		return last
	}

	return byScore
}

func boost(l *listing, text string) float64 {
	factor := 1.0
	if l.Server.Origin == store.Starter {
		factor *= testedBoost
	}

	name := analysis.NormalizeName(text)
	if name == analysis.NormalizeName(core.Nickname(l.Server.Name)) || name == analysis.NormalizeName(l.Server.Title) {
		factor *= namedBoost
	}

	if isMakersOwnFor(text, l) {
		factor *= makerBoost
	}

	return factor
}

// isMakersOwnFor reports whether a word of a text is a product for which a server is the maker's own.
func isMakersOwnFor(text string, l *listing) bool {
	return slices.ContainsFunc(strings.Fields(text), func(word string) bool { return catalogs.MakersOwn(word) == l.Server.Name })
}

// sortBy orders results. Installs are only counted by hubs, so that order changes nothing.
func sortBy(found []*listing, order core.SearchSort) {
	slices.SortStableFunc(found, func(a, b *listing) int {
		switch order {
		case core.ByName:
			return strings.Compare(strings.ToLower(a.Server.Name), strings.ToLower(b.Server.Name))
		case core.ByUpdated:
			return b.Server.UpdatedAt.Compare(a.Server.UpdatedAt)
		case core.ByScore:
			return b.Server.Score - a.Server.Score
		}

		return 0
	})
}

// searchOfficial returns the servers of the official registry whose names have a word of the text, without those in tested.
func (p *Public) searchOfficial(ctx context.Context, text string, filter core.Labels, tested []*listing) (found []*listing, notice string) {
	if p.Official == nil {
		return nil, ""
	}

	wait := shortWait
	if known, _ := match(text, filter, tested, nil); len(known) == 0 {
		wait = longWait
	}

	words := searchWords(text, filter, newRanker(tested))
	pages := make([]page, len(words))

	var group errgroup.Group

	for i, word := range words {
		group.Go(func() error {
			path := fmt.Sprintf("?version=latest&limit=%d&search=%s", pageSize, url.QueryEscape(word))

			answer, err := p.get(ctx, request{path: path, wait: wait, recent: recentSearch})
			if err != nil {
				return err
			}

			pages[i] = *answer

			return nil
		})
	}

	if err := group.Wait(); err != nil {
		notice = Incomplete + err.Error()
	} else if i := slices.IndexFunc(pages, func(p page) bool { return p.more }); i >= 0 {
		notice = fmt.Sprintf("the official MCP Registry has more names with %q than the %d that were compared; use a more specific word", words[i], pageSize)
	}

	seen := map[string]bool{}
	for _, l := range tested {
		seen[l.Server.Name] = true
	}

	for _, answer := range pages {
		for _, e := range answer.entries {
			if name := e.Server.Name.String(); !seen[name] && e.Version.State.Resolvable() {
				seen[name] = true
				found = append(found, listingOf(&e))
			}
		}
	}

	return found, notice
}

// searchWords returns what to look for in names: a full name, or else the rarest words.
func searchWords(text string, filter core.Labels, r *ranker) []string {
	if name, err := core.ParseMirrorName(strings.TrimSpace(text)); err == nil && name.ReverseDNS() {
		return []string{string(name)}
	}

	var words []string

	for _, w := range analysis.Tokenize(text, pageSize) {
		if w.IsStopword() {
			continue
		}

		// The registry matches substrings, so the stem also finds other forms of the word.
		if strings.HasPrefix(w.Lower, w.Term) && len(w.Term) > minLength {
			w.Lower = w.Term
		}

		if len([]rune(w.Lower)) >= minLength && !slices.Contains(words, w.Lower) {
			words = append(words, w.Lower)
		}
	}

	slices.SortStableFunc(words, func(a, b string) int { return cmp.Compare(r.rarityOf(b), r.rarityOf(a)) })

	if len(words) == 0 {
		for _, scope := range filter[core.FacetPublisher] {
			if strings.Contains(scope, ".") {
				words = append(words, scope+"/")
			}
		}
	}

	return words[:min(len(words), maxWords)]
}

// Suggest returns the servers of the starter catalog that begin with a text. It asks no registry, because the user is typing.
func (*Public) Suggest(_ context.Context, text string) (*wire.SuggestResult, error) {
	tested, err := starterIndex()
	if err != nil {
		return nil, err
	}

	res := &wire.SuggestResult{}

	for _, l := range tested {
		begins := func(s string) bool { return strings.HasPrefix(strings.ToLower(s), strings.ToLower(text)) }
		if s := l.Server; begins(s.Name) || begins(core.Name(s.Name).Base()) || begins(s.Title) {
			res.Suggestions = append(res.Suggestions, core.Suggestion{Kind: "server", Value: s.Name, Title: s.Title})
		}
	}

	return res, nil
}
