package search

import (
	"context"
	"maps"
	"strings"
	"sync/atomic"

	"github.com/mcphub/mcphub/internal/core"
)

// The engines have all servers, each with labels for those who can see it. Every query gets the labels of its viewer as a
// filter, so that totals and facets count nothing else.

// audienceOf returns the labels of a server.
func audienceOf(srv *core.Server) []string {
	if srv.Restriction == "" {
		return []string{string(core.Public)}
	}

	return []string{string(srv.Restriction), "in " + strings.ToLower(srv.Name.Scope()), "is " + srv.Name.Claim()}
}

// audiences filters queries.
type audiences struct {
	store core.Matches
	some  atomic.Bool // Whether any server is or was restricted.

	// If only this process fills the engines, it sees each restricted server before they do. Searches then ask the store only once.
	ownEngines bool
	checked    atomic.Bool
}

// noneRestricted marks the context of a search that has already found that no server is restricted.
type noneRestricted struct{}

// withRestrictionCheck checks once whether any server is restricted, and returns a context in which later queries skip that check.
func (a *audiences) withRestrictionCheck(ctx context.Context) context.Context {
	if core.ViewerOf(ctx).All {
		return ctx
	}

	if !a.checked.Load() {
		if a.mayHideServers(ctx) {
			return ctx
		}

		a.checked.Store(a.ownEngines)
	}

	return context.WithValue(ctx, noneRestricted{}, true)
}

// note must be called before a server is given to an engine.
func (a *audiences) note(srv *core.Server) {
	if srv.Restriction != "" {
		a.some.Store(true)
	}
}

// mayHideServers reports whether some servers may be hidden from the request's viewer. If none are, queries are faster without a filter.
func (a *audiences) mayHideServers(ctx context.Context) bool {
	if core.ViewerOf(ctx).All {
		return false
	}

	if a.some.Load() {
		return true
	}

	if ctx.Value(noneRestricted{}) != nil {
		return false
	}

	some, err := a.store.AnyRestricted(ctx)
	if some {
		a.some.Store(true)
	}

	return some || err != nil
}

func (a *audiences) filter(ctx context.Context, filter core.Labels) core.Labels {
	if !a.mayHideServers(ctx) {
		return filter
	}

	v := core.ViewerOf(ctx)
	labels := []string{string(core.Public)}
	if v.Internal {
		labels = append(labels, string(core.Internal))
	}

	for _, namespace := range v.Namespaces {
		labels = append(labels, "in "+namespace)
	}

	for _, claim := range v.Servers {
		labels = append(labels, "is "+claim)
	}

	with := core.Labels{}
	maps.Copy(with, filter)
	with[core.FacetAudience] = labels

	return with
}

// audienceIndex is a text index that only finds what the viewer can see.
type audienceIndex struct {
	core.Index
	audiences *audiences
}

// Search implements core.Index.
func (x audienceIndex) Search(ctx context.Context, q core.SearchQuery) (core.SearchResult, error) {
	q.Filter = x.audiences.filter(ctx, q.Filter)
	return x.Index.Search(ctx, q)
}

// Correct implements core.Index. The engines know the words of hidden servers too, so it drops corrections that match no visible
// server.
func (x audienceIndex) Correct(ctx context.Context, words []string) (map[string]string, error) {
	corrections, err := x.Index.Correct(ctx, words)
	if err != nil {
		return corrections, err
	}

	if len(corrections) == 0 || !x.audiences.mayHideServers(ctx) {
		return corrections, nil
	}

	for word, correction := range corrections {
		found, err := x.Search(ctx, core.SearchQuery{Text: correction})
		if err != nil {
			return nil, err
		}

		if found.Total == 0 {
			delete(corrections, word)
		}
	}

	return corrections, nil
}
