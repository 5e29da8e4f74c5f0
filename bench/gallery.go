package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"

	"github.com/mcphub/mcphub/bench/synthetic"
)

// gallerySearches returns requests as the gallery of VS Code sends them, with 2,000 different words.
func gallerySearches() []string {
	var out []string
	for i := range 2000 {
		out = append(out, gallerySearch(synthetic.Subjects[i%len(synthetic.Subjects)]+"-"+synthetic.Verbs[(i/len(synthetic.Subjects))%len(synthetic.Verbs)]))
	}

	return out
}

func gallerySearch(text string) string {
	return "/v0.1/servers?limit=30&version=latest&search=" + url.QueryEscape(text)
}

// gallery compares the search of the gallery with the plain list of the same length. Both take turns, so that the ratio
// does not depend on what else the machine does.
func (b *bench) gallery(ctx context.Context) error {
	if err := b.settled(ctx); err != nil {
		return err
	}

	var fresh []string

	for _, whose := range synthetic.Subjects {
		for _, what := range synthetic.Subjects {
			for _, verb := range synthetic.Verbs {
				fresh = append(fresh, gallerySearch(fmt.Sprintf("%s %s for %s", verb, what, whose)))
			}
		}
	}

	repeated := gallerySearches()

	for _, t := range b.targets {
		fmt.Printf("\n## Gallery, %s, %d connections, %s\n\n| request | requests/s | of the list | p50 | p95 | p99 | "+
			"CPU time | bytes | RSS (own) MiB, at most |\n|---|---|---|---|---|---|---|---|---|\n", t.name, b.connections, b.duration)

		if err := t.fillCache(ctx, repeated); err != nil {
			return err
		}

		if err := t.idle(ctx); err != nil { // The first search starts to preload records.
			return err
		}

		if err := b.compareRequests(ctx, t, []requests{
			{"list of 30", func(int) []string { return []string{listPath} }},
			{"search=, 2,000 words", func(int) []string { return repeated }},
			{"search=, new texts", func(round int) []string {
				n := len(fresh) / (rounds + 1)
				return fresh[round*n : (round+1)*n]
			}},
		}); err != nil {
			return err
		}
	}

	return nil
}

// fillCache sends each request twice, because a busy hub only caches searches that are repeated.
func (t *target) fillCache(ctx context.Context, paths []string) error {
	for _, p := range slices.Repeat(paths, 2) {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+t.addr+p, nil)
		if err != nil {
			return err
		}

		req.Header.Set("Accept-Encoding", "identity") // Compressed responses are cached separately, and the load asks for plain ones.

		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}

		_, err = io.Copy(io.Discard, resp.Body)
		resp.Body.Close()

		if err != nil {
			return err
		}
	}

	return nil
}

// requests are what a round of a load sends.
type requests struct {
	name  string
	paths func(round int) []string
}

// compareRequests sends several kinds of requests to one program in turn, and compares them with the first kind.
func (b *bench) compareRequests(ctx context.Context, t *target, kinds []requests) error {
	results := make([]result, len(kinds))
	most := make([]int, len(kinds))
	mostOwn := make([]int, len(kinds))

	for round := range rounds + 1 { // The first round only warms up.
		for i, k := range kinds {
			r, err := b.loadRound(ctx, t, k.paths(round))
			if err != nil {
				return err
			}

			if round == 0 {
				continue
			}

			results[i].add(r)

			total, own := t.rss()
			most[i] = max(most[i], total)
			mostOwn[i] = max(mostOwn[i], own)
		}
	}

	for i, k := range kinds {
		r := &results[i]
		fmt.Printf("| %s | %.0f | %.2f | %s | %s | %s | %s | %d | %d (%d) |\n", k.name, r.perSecond(), r.perSecond()/results[0].perSecond(),
			short(r.at(.5)), short(r.at(.95)), short(r.at(.99)), r.cost(), r.bytes(), most[i], mostOwn[i])

		if r.errors > 0 {
			return fmt.Errorf("%s: %d of %d responses were errors", k.name, r.errors, r.asked)
		}
	}

	return nil
}
