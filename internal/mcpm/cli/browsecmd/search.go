package browsecmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/catalog"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/spf13/cobra"
)

type searchOptions struct {
	*app.App
	page  int
	query wire.SearchQuery
}

func NewSearch(a *app.App) *cobra.Command {
	o := &searchOptions{App: a}
	c := &cobra.Command{
		Use:     "search TEXT...",
		Aliases: []string{"s", "find"},
		Short:   "Search for servers",
		Long: "Searches the hub by keywords or in natural language. You can add filters, such as tool:query lang:python\n" +
			"license:mit transport:stdio host:cursor publisher:acme.\n\n" +
			"Without a hub, it searches the starter catalog, which also works offline, and the names in the official\n" +
			"MCP Registry.",
		Example: "  mcpm search query a postgres database\n" +
			"  mcpm search --transport stdio --package npm browser\n" +
			"  mcpm search a tool that takes a url and returns markdown lang:python\n" +
			"  mcpm search --scope acme --json tickets",
		Args: app.Args(1, -1, "words to look for"),
		RunE: func(c *cobra.Command, args []string) error {
			o.query.Text = strings.Join(args, " ")
			return o.run(c.Context())
		},
	}
	f := c.Flags()
	f.IntVar(&o.query.Limit, "limit", 20, "number of results, up to 100")
	f.StringVar(&o.query.Sort, "sort", "", "sort by installs, updated, security, health, rating, stars, tokens, score, or name instead of relevance")
	f.IntVar(&o.page, "page", 1, "show page `N` of the results")
	f.StringVar(&o.query.Cursor, "cursor", "", "continue after the previous page")
	f.StringVar(&o.query.Package, "package", "", "only packages of this `TYPE`: npm, pypi, oci, mcpb, nuget, cargo, bundle, remote")
	f.StringVar(&o.query.Transport, "transport", "", "only servers with this transport: stdio, streamable-http, sse")
	f.StringVar(&o.query.Runtime, "runtime", "", "only servers with this runtime: docker, node, python, go, binary, remote")
	f.StringVar(&o.query.License, "license", "", "only servers with this license, an SPDX `ID`")
	f.StringVar(&o.query.Category, "category", "", "only servers in this category")
	f.StringVar(&o.query.Scope, "scope", "", "only servers in this scope, such as acme")

	return c
}

func (o *searchOptions) run(ctx context.Context) error {
	if o.query.Limit < 1 || o.query.Limit > maxLimit {
		return app.Usage("--limit is %d; it must be 1 to %d", o.query.Limit, maxLimit)
	}

	if kinds := []string{"npm", "pypi", "oci", "mcpb", "nuget", "cargo", "bundle", "remote"}; o.query.Package != "" && !slices.Contains(kinds, o.query.Package) {
		return app.Usage("unknown package type %s", progress.Clean(o.query.Package)).WithHint("use one of %s", strings.Join(kinds, ", "))
	}

	if o.query.Sort != "" && !slices.Contains(analysis.Sorts(), core.SearchSort(o.query.Sort)) {
		return app.Usage("unknown sort order %s", progress.Clean(o.query.Sort)).WithHint("use one of %s", analysis.SortNames())
	}

	res, err := o.find(ctx)
	if err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, res)
		return nil
	}

	if res.Notice != "" {
		o.IO.Warnf("%s", progress.Clean(res.Notice))
	}

	if res.Corrected != "" {
		o.IO.Notef("No results for %q. Showing results for %q.\n", progress.Clean(res.Query), progress.Clean(res.Corrected))
	}

	o.printResults(res)
	o.printSources(res)

	if len(res.Servers) == 0 {
		with := ""

		if len(res.Filters) > 0 {
			var list []string
			for _, f := range res.Filters {
				list = append(list, f.Name+":"+strings.Join(f.Values, ","))
			}

			with = " with " + progress.Clean(strings.Join(list, " "))
		}

		o.IO.Notef("No results for %q%s.\n", progress.Clean(o.query.Text), with)

		return nil
	}

	switch {
	case res.NextCursor != "":
		o.IO.Notef("%d of %s. For more: %s\n", len(res.Servers), core.Plural(int(res.Total), "result"), o.nextPageCommand(res))
	default:
		o.IO.Notef("%s. For details: mcpm info NAME. To install: mcpm install NAME.\n", core.Plural(len(res.Servers), "result"))
	}

	return nil
}

func (o *searchOptions) printResults(res *wire.SearchResult) {
	short := o.ShortNames(res.Servers...)
	t := term.Table{
		Flex:   []int{2},
		Least:  56,
		Drop:   []int{6, 3, 4, 1},
		Colors: []func(string) string{o.IO.Accent, o.IO.Dim, nil, o.IO.Dim, o.IO.Dim, o.IO.Dim, o.IO.Dim},
	}

	for _, s := range res.Servers {
		t.Row(short(s.Name), s.Version, o.describe(s.Server), cmp.Or(pluralOrEmpty(s.Tools, "tool"), pluralOrEmpty(s.Skills, "skill")), o.scoreRemark(s.Server), o.verdictColumn(s.Verdict),
			formatInstalls(s.Installs))
	}

	t.Print(o.IO)

	if !o.hasRoomForVerdicts() {
		o.printVerdicts(res, short)
	}
}

// maxLimit is the maximum number of results in one response.
const maxLimit = 100

// nextPageCommand returns the command that shows the next page.
func (o *searchOptions) nextPageCommand(res *wire.SearchResult) string {
	words := progress.Clean(o.query.Text)
	if words == "" {
		words = `""`
	}

	if o.query.Cursor != "" || o.page >= maxPage {
		return "mcpm search --cursor " + progress.Clean(res.NextCursor) + " " + words // The cursor includes the filters.
	}

	q := o.query
	flags := ""
	for _, f := range []struct{ name, value string }{
		{"sort", q.Sort}, {"package", q.Package}, {"transport", q.Transport},
		{"runtime", q.Runtime}, {"license", q.License}, {"category", q.Category}, {"scope", q.Scope},
	} {
		if f.value != "" {
			flags += " --" + f.name + " " + progress.Clean(f.value)
		}
	}

	return fmt.Sprintf("mcpm search --page %d --limit %d%s %s", o.page+1, q.Limit, flags, words)
}

// describe returns the description of a server on one line, shortened for a terminal.
func (o *searchOptions) describe(s wire.Server) string {
	text := core.Plain(s.Description)
	if text == "" {
		text = s.Title
	}

	if s.State == core.Deprecated {
		text = "deprecated. " + text
	}

	if s.Verdict.Level.Warns() { // A warning must not wait for the end of the line.
		text = s.Verdict.Dated() + ". " + text
	}

	if o.WithoutHub() && s.Origin != store.Starter {
		text = unchecked + " " + text
	}

	text = progress.Clean(text)

	if o.IO.Width == 0 {
		return text
	}

	return term.CutWords(text, 150)
}

func (o *searchOptions) hasRoomForVerdicts() bool { return o.IO.Width == 0 || o.IO.Width >= 140 }

// verdictColumn returns the title of a verdict that is no warning.
func (o *searchOptions) verdictColumn(v core.Verdict) string {
	if v.Level.Warns() || !o.hasRoomForVerdicts() {
		return ""
	}

	return progress.Clean(v.Dated())
}

// printVerdicts prints a line for each verdict that is no warning, with its servers and the oldest of their dates.
func (o *searchOptions) printVerdicts(res *wire.SearchResult, short func(string) string) {
	names := map[string][]string{}
	oldest := map[string]core.Verdict{}

	for _, s := range res.Servers {
		v := s.Verdict
		if v.Title == "" || v.Level.Warns() {
			continue
		}

		if names[v.Title] == nil || v.Date < oldest[v.Title].Date {
			oldest[v.Title] = v
		}

		names[v.Title] = append(names[v.Title], short(s.Name))
	}

	for _, title := range slices.Sorted(maps.Keys(names)) {
		line := oldest[title].Dated() + ": " + strings.Join(names[title], ", ")
		o.IO.Printf("%s\n", o.IO.Dim(o.IO.Wrap(progress.Clean(line), 2)))
	}
}

func pluralOrEmpty(n int, noun string) string {
	if n == 0 {
		return ""
	}

	return core.Plural(n, noun)
}

// scoreRemark says with -v how completely a server is described.
func (o *searchOptions) scoreRemark(s wire.Server) string {
	if s.Score == 0 || o.IO.Verbosity < 1 {
		return ""
	}

	return fmt.Sprintf("description %d%% complete", s.Score)
}

// unchecked marks the results from the official registry. It is part of the description, which narrow terminals do not drop.
const unchecked = "(unchecked)"

// printSources says which sources were searched if there is no hub.
func (o *searchOptions) printSources(res *wire.SearchResult) {
	if !o.WithoutHub() {
		return
	}

	text := "Searched the starter catalog"

	s, _ := o.Settings() // The search has already loaded the settings.

	switch {
	case o.Offline || s.OfficialRegistry == store.None:
		text += "."
	case strings.HasPrefix(res.Notice, catalog.Incomplete):
		text += ". The official MCP Registry could not be searched."
	case slices.ContainsFunc(res.Servers, func(h wire.SearchHit) bool { return h.Origin != store.Starter }):
		text += ", and the names in the official MCP Registry " + unchecked + ", where anyone can publish."
	default:
		text += ", and the names in the official MCP Registry."
	}

	o.IO.Notef("%s\n", o.IO.Wrap(text, 0))
}

// formatInstalls formats a number in short form: 950, 41k, 1.2M.
func formatInstalls(n int64) string {
	switch {
	case n == 0:
		return ""
	case n == 1:
		return "1 install"
	case n < 1000:
		return fmt.Sprintf("%d installs", n)
	case n < 10_000:
		return fmt.Sprintf("%.1fk installs", float64(n)/1000)
	case n < 1_000_000:
		return fmt.Sprintf("%dk installs", n/1000)
	}

	return fmt.Sprintf("%.1fM installs", float64(n)/1e6)
}

const maxPage = 100

// find returns the requested page. The hub pages with cursors, so find must request all earlier pages, too.
func (o *searchOptions) find(ctx context.Context) (*wire.SearchResult, error) {
	if o.page < 1 || o.page > maxPage {
		return nil, app.Usage("--page is %d; it must be 1 to %d", o.page, maxPage)
	}

	c, err := o.Catalog()
	if err != nil {
		return nil, err
	}

	query := o.query

	for page := 1; ; page++ {
		res, err := c.Search(ctx, query)
		if err != nil {
			return res, err
		}

		if page == o.page {
			return res, nil
		}

		query.Cursor = res.NextCursor
		if query.Cursor == "" {
			return nil, app.Usage("--page is %d, but the results have %s", o.page, core.Plural(page, "page"))
		}
	}
}
