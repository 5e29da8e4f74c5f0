package search

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/format/catalogs"
)

const (
	maxSuggestServers = 6
	maxSuggestTools   = 4
	suggestCandidates = 20 // Some of the candidates are copies, or have nothing to install.
)

// Suggest returns completions for a text that is being typed, best first: servers whose name, title or publisher begins
// with it, and tools, resources, and prompts. After "@scope/" it returns servers of that scope. A text with filters has
// no suggestions.
func (s *Service) Suggest(ctx context.Context, text string) ([]core.Suggestion, error) {
	text = strings.TrimSpace(norm.NFKC.String(text))
	if strings.Contains(text, ":") || !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) }) {
		return nil, nil
	}

	servers, err := s.suggestServers(ctx, text)
	if err != nil {
		return nil, err
	}

	var out []core.Suggestion
	for _, srv := range servers {
		out = append(out, core.Suggestion{Kind: "server", Value: srv.Name.String(), Title: srv.Title, Maker: srv.Maker()})
	}

	tools, err := s.capabilitiesWith(ctx, strings.ReplaceAll(strings.TrimPrefix(text, "@"), " ", "_"))
	if err != nil {
		return nil, err
	}

	for _, c := range tools {
		out = append(out, core.Suggestion{Kind: string(c.Type), Value: c.Name, Servers: c.Servers})
	}

	return out, nil
}

// suggestServers returns one entry for each package: a full name first, then what can be installed, then the makers' own.
func (s *Service) suggestServers(ctx context.Context, text string) ([]*core.Server, error) {
	res, err := s.index.Search(ctx, suggestQuery(text))
	if err != nil {
		return nil, err
	}

	named, err := s.Named(ctx, text)
	if err != nil {
		return nil, err
	}

	hits, _, err := s.merge(ctx, namedFirst(&Page{}, Query{}, named, res.Hits), text, suggestCandidates)
	if err != nil {
		return nil, err
	}

	servers, err := s.serversByID(ctx, idsOf(hits))
	if err != nil {
		return nil, err
	}

	isNamed := func(srv *core.Server) bool { return named != nil && srv.ID == named.ID }

	slices.SortStableFunc(servers, func(a, b *core.Server) int {
		return cmp.Or(
			core.TrueFirst(isNamed(a), isNamed(b)),
			core.TrueFirst(a.Latest.Installable(), b.Latest.Installable()),
			core.TrueFirst(catalogs.Official(a), catalogs.Official(b)),
		)
	})

	return servers[:min(len(servers), maxSuggestServers)], nil
}

// capabilitiesWith returns the most common capabilities that begin with a prefix. The cache only has those of public servers.
func (s *Service) capabilitiesWith(ctx context.Context, prefix string) ([]core.CapabilityCount, error) {
	if !core.ViewerOf(ctx).Public() && s.audiences.mayHideServers(core.SeeingPublic(ctx)) {
		return s.store.CountCapabilities(ctx, core.CapabilityQuery{Prefix: prefix, Limit: maxSuggestTools})
	}

	found, err := s.capabilities.get(ctx, []string{prefix})
	if err != nil {
		return nil, err
	}

	return found[0], nil
}

// readCapabilities returns the most common capabilities that begin with each of some prefixes. They are cached, since
// the shortest prefixes take longest to count and are typed most.
func (s *Service) readCapabilities(ctx context.Context, beginnings []string) (map[string][]core.CapabilityCount, error) {
	out := make(map[string][]core.CapabilityCount, len(beginnings))
	for _, b := range beginnings {
		var err error
		if out[b], err = s.store.CountCapabilities(ctx, core.CapabilityQuery{Prefix: b, Limit: maxSuggestTools}); err != nil {
			return nil, err
		}
	}

	return out, nil
}

// extraRelated is how many more servers Related requests than it returns. One hit is the server itself, and the embedded index
// searches more thoroughly when asked for more.
const extraRelated = 10

// suggestQuery returns the query for a text that is being typed. For a beginning of a reverse domain name, such as
// io.github.ac, it searches for publishers that begin with the last part.
func suggestQuery(text string) core.SearchQuery {
	q := core.SearchQuery{Text: text, Typing: true, Limit: suggestCandidates}
	if scope, base, ok := strings.Cut(strings.TrimPrefix(text, "@"), "/"); ok {
		q.Text = base
		q.Filter = core.Labels{core.FacetPublisher: {analysis.NormalizeValue(core.FacetPublisher, scope)}}
		return q
	}

	if i := strings.LastIndexByte(text, '.'); i >= 0 && i+1 < len(text) && !strings.Contains(text, " ") {
		q.Text = "@" + text[i+1:]
	}

	return q
}

// Related returns at most limit similar servers, best first.
func (s *Service) Related(ctx context.Context, srv *core.Server, limit int) ([]*core.Server, error) {
	text := describe(Document(srv, new(core.Version))) // The capabilities of the version would dominate the text.

	near, err := s.searchVectors(ctx, text, nil, limit+extraRelated, false)
	if err != nil {
		return nil, err
	}

	if len(near) == 0 {
		res, err := s.index.Search(ctx, core.SearchQuery{Text: text, Limit: limit + 1})
		if err != nil {
			return nil, err
		}

		near = res.Hits
	}

	same, err := s.Listings(ctx, srv)
	if err != nil {
		return nil, err
	}

	near = slices.DeleteFunc(near, func(h core.Hit) bool {
		return h.ID == srv.ID || slices.ContainsFunc(same, func(other *core.Server) bool { return other.ID == h.ID })
	})
	if near, _, err = s.merge(ctx, near, "", limit); err != nil {
		return nil, err
	}

	return s.serversByID(ctx, idsOf(near[:min(len(near), limit)]))
}

// Similar returns a few servers with a name like ref, which does not exist.
func (s *Service) Similar(ctx context.Context, ref string, limit int) ([]*core.Server, error) {
	var out []*core.Server

	for _, text := range []string{core.Name(ref).Base(), ref} {
		page, err := s.Find(ctx, Query{Text: nameToWords(strings.TrimPrefix(text, "@")), Limit: limit})
		if err != nil {
			return nil, err
		}

		for _, r := range page.Results {
			if len(out) < limit && !slices.ContainsFunc(out, func(o *core.Server) bool { return o.ID == r.Server.ID }) {
				out = append(out, r.Server)
			}
		}
	}

	return out, nil
}
