package recalls

import (
	"context"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/mcpm/webapi"
	"golang.org/x/sync/errgroup"
)

// OSV is used in place of a hub's URL for the answers of OSV. They are stored like a hub's extract: the records are in a database,
// and askedFile lists the packages that were queried.
const OSV = "osv"

const askedFile = "asked.json"

// Limits of an audit with OSV.
const (
	batchSize     = 1000 // batchSize is the limit of the API.
	maxPages      = 20
	maxAdvisories = 5000
	concurrency   = 16
	keepAnswers   = 90 * daily
)

// query asks for the advisories about a version, or about all versions if there is none.
type query struct {
	Package struct {
		Ecosystem string `json:"ecosystem"`
		Name      string `json:"name"`
	} `json:"package"`
	Version   string `json:"version,omitempty"`
	PageToken string `json:"page_token,omitempty"`
}

func queryOf(p *Package) (q query) {
	q.Package.Ecosystem = p.Ecosystem
	q.Package.Name = p.Name
	q.Version = p.Version
	return q
}

func askedKey(ecosystem, name, version string) string {
	return osv.Key(ecosystem, name) + " " + version
}

// asked returns when OSV last answered about each package.
func (k Cache) asked() map[string]time.Time {
	all := map[string]time.Time{}
	if text, err := store.ReadFile(k.path(askedFile), store.MaxLock); err != nil || json.Unmarshal(text, &all) != nil { // Only AskOSV writes it.
		return map[string]time.Time{}
	}

	return all
}

// AskOSV sends the names and versions of the servers' packages to OSV, and keeps its answers. It also gets the
// advisories about other versions of affected packages, which a fix must avoid. It keeps nothing unless all answers arrive.
func AskOSV(ctx context.Context, h store.Home, c *webapi.Client, servers map[core.Name]*store.Locked, now time.Time) error {
	queries := queriesFor(h, servers)
	if len(queries) == 0 {
		return nil
	}

	hits, err := queryAll(ctx, c, queries)
	if err != nil {
		return err
	}

	var wider []query

	for q := range hits {
		q.Version = ""
		if !slices.Contains(wider, q) {
			wider = append(wider, q)
		}
	}

	more, err := queryAll(ctx, c, wider)
	if err != nil {
		return err
	}

	maps.Copy(hits, more)

	entries, err := downloadAdvisories(ctx, c, hits)
	if err != nil {
		return err
	}

	k := Of(h, OSV)

	return k.Change(func(*State) error { return k.keepAnswers(queries, recordsOf(hits, entries), now) })
}

func queriesFor(h store.Home, servers map[core.Name]*store.Locked) (queries []query) {
	seen := map[query]bool{}

	for _, id := range slices.Sorted(maps.Keys(servers)) {
		locked, _ := PackagesOf(servers[id]) // Check reports packages that cannot be read.
		packed, _ := PackedIn(h, servers[id])

		for _, p := range append(locked, packed...) {
			if q := queryOf(&p); q.Version != "" && !seen[q] {
				seen[q] = true
				queries = append(queries, q)
			}
		}
	}

	return queries
}

// queryAll returns the IDs of the advisories for each query that has some.
func queryAll(ctx context.Context, c *webapi.Client, queries []query) (map[query][]string, error) {
	hits := map[query][]string{}

	for page := 0; len(queries) > 0; page++ {
		if page == maxPages {
			return nil, core.Errorf(core.Unavailable, "OSV has more than %d pages of advisories about %.80q", maxPages, queries[0].Package.Name)
		}

		var next []query

		for chunk := range slices.Chunk(queries, batchSize) {
			open, err := queryBatch(ctx, c, chunk, hits)
			if err != nil {
				return nil, err
			}

			next = append(next, open...)
		}

		queries = next
	}

	return hits, nil
}

// queryBatch makes one request, adds its results to hits, and returns the queries for further pages.
func queryBatch(ctx context.Context, c *webapi.Client, queries []query, hits map[query][]string) (open []query, err error) {
	data, err := c.Do(ctx, "/v1/querybatch", core.JSON(map[string]any{"queries": queries}))
	if err != nil {
		return nil, notFoundAsInvalid(c, err)
	}

	var answer struct {
		Results []struct {
			Vulns []struct{ ID string }
			Next  string `json:"next_page_token"`
		}
	}
	if err := json.Unmarshal(data, &answer); err != nil || len(answer.Results) != len(queries) {
		return nil, c.Invalid(err)
	}

	for i, result := range answer.Results {
		q := queries[i]
		q.PageToken = ""

		for _, v := range result.Vulns {
			if !osv.IsID(v.ID) {
				return nil, c.Invalid(nil)
			}

			hits[q] = append(hits[q], v.ID)
		}

		q.PageToken = result.Next
		if q.PageToken != "" {
			open = append(open, q)
		}
	}

	return open, nil
}

// notFoundAsInvalid turns a 404 from OSV into an invalid answer, so that callers do not take it for a package without advisories.
func notFoundAsInvalid(c *webapi.Client, err error) error {
	if core.KindOf(err) == core.NotFound {
		return c.Invalid(err)
	}

	return err
}

// downloadAdvisories downloads the entries that hits names.
func downloadAdvisories(ctx context.Context, c *webapi.Client, hits map[query][]string) (map[string]*osv.Entry, error) {
	ids := slices.Compact(slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Values(hits))...))))
	if len(ids) > maxAdvisories {
		return nil, core.Errorf(core.Unavailable, "OSV names %d advisories; the limit is %d", len(ids), maxAdvisories).WithHint("audit fewer servers at once")
	}

	var mu sync.Mutex

	entries := map[string]*osv.Entry{}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrency)

	for _, id := range ids {
		group.Go(func() error {
			data, err := c.Do(ctx, "/v1/vulns/"+url.PathEscape(id), nil)
			if err != nil {
				return notFoundAsInvalid(c, err)
			}

			e, err := osv.ParseEntry(data)
			if err != nil {
				return c.Invalid(err)
			}

			mu.Lock()
			defer mu.Unlock()

			entries[id] = e

			return nil
		})
	}

	return entries, group.Wait()
}

// recordsOf returns the records about the packages in hits. If OSV reports a version as affected but the ranges of the advisory do
// not match it here, OSV wins, and a record for exactly that version is added.
func recordsOf(hits map[query][]string, entries map[string]*osv.Entry) (all []osv.Record) {
	for q, ids := range hits {
		for _, id := range ids {
			e := *entries[id]

			own := osv.Affected{Package: q.Package, Versions: []string{"0"}}
			e.Affected = slices.DeleteFunc(slices.Clone(e.Affected), func(a osv.Affected) bool {
				return osv.Key(osv.Ecosystem(a.Package.Ecosystem), a.Package.Name) != osv.Key(q.Package.Ecosystem, q.Package.Name)
			})

			records := e.Records()
			if q.Version != "" && len(osv.Affecting(records, q.Version)) == 0 {
				e.Affected = []osv.Affected{own}

				for _, r := range e.Records() {
					r.Versions = []string{q.Version}
					records = append(records, r)
				}
			}

			all = append(all, records...)
		}
	}

	return all
}

// keepAnswers merges new answers with the stored ones, which may be from other projects. An old record that affects a version just
// queried is dropped, since OSV has replaced or withdrawn it. That record may have covered other versions of the package, so those
// count as not queried.
func (k Cache) keepAnswers(queries []query, records []osv.Record, now time.Time) error {
	asked := k.asked()
	again := map[string][]string{}
	dropped := map[string]bool{}

	for _, q := range queries {
		key := osv.Key(q.Package.Ecosystem, q.Package.Name)
		again[key] = append(again[key], q.Version)
	}

	fresh := map[string]bool{}
	for _, r := range records {
		fresh[r.ID+" "+osv.Key(r.Ecosystem, r.Name)] = true
	}

	db, err := osv.Open(k.path(extractFile))
	if err == nil {
		err = db.Each(func(r *osv.Record) error {
			if key := osv.Key(r.Ecosystem, r.Name); fresh[r.ID+" "+key] || slices.ContainsFunc(again[key], r.Affects) {
				dropped[key] = true
			} else {
				records = append(records, *r)
			}

			return nil
		})
		db.Close()
	}

	maps.DeleteFunc(asked, func(key string, at time.Time) bool {
		return err != nil || now.Sub(at) > keepAnswers || dropped[key[:max(strings.LastIndexByte(key, ' '), 0)]]
	})

	for _, q := range queries {
		asked[askedKey(q.Package.Ecosystem, q.Package.Name, q.Version)] = now.UTC().Truncate(time.Second)
	}

	if err := k.write(extractFile, records); err != nil {
		return err
	}

	return store.WriteCache(k.path(askedFile), core.JSON(asked))
}
