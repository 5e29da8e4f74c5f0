package account

import (
	"cmp"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const serversPath = "/account/servers"

func byInstalls(a, b *core.Server) int { return cmp.Compare(b.Installs, a.Installs) }

// serverListing is the list of the servers of a person, an organization, or a namespace.
var serverListing = view.Listing[*core.Server]{
	Noun:   "server",
	Search: "Name or description",
	Text:   func(srv *core.Server) string { return srv.Name.String() + " " + srv.Title + " " + srv.Description },
	Filters: []view.Filter[*core.Server]{
		view.FilterBy("visibility", "Visibility", "Any visibility", func(srv *core.Server) string { return string(srv.Visibility()) },
			view.Words(core.Visibilities)...),
		{Name: "state", Label: "Status", Options: []view.Option[*core.Server]{
			{Label: "Any status"},
			{Value: "failing", Label: "Failing", Keep: func(srv *core.Server) bool { return srv.Health.Failing() }},
			{
				Value: "deprecated",
				Label: "Deprecated",
				Keep:  func(srv *core.Server) bool { return srv.Latest.State == core.Deprecated },
			},
			{Value: "withdrawn", Label: "Withdrawn", Keep: func(srv *core.Server) bool { return !srv.Latest.State.Resolvable() }},
		}},
		{Name: "sort", Label: "Order", Options: []view.Option[*core.Server]{
			{Label: "By name"},
			{Value: "installs", Label: "Most installs", Order: byInstalls},
			{Value: "score", Label: "Lowest score", Order: byScore},
			{
				Value: "updated",
				Label: "Last updated",
				Order: func(a, b *core.Server) int { return b.UpdatedAt.Compare(a.UpdatedAt) },
			},
		}},
	},
}

// serverRows has the figures of the servers on one page.
type serverRows struct {
	List  *view.List // List is nil on the overview.
	Rows  []serverRow
	Usage map[string]wire.Figures // Usage is nil while the store of the figures is gone.
}

func (r *serverRows) hasUsage() bool { return len(r.Usage) > 0 }

func (r *serverRows) columns() []string {
	columns := []string{"Server", "Security", "Installs", "Last 30 days", "Downloads"}
	if r.hasUsage() {
		columns = append(columns, "Errors")
	}

	return append(columns, "Reports")
}

type serverRow struct {
	*core.Server
	Trend    view.Chart
	Feedback *registry.Feedback // Feedback is nil unless the visitor may publish the server.
}

func (s *ServerPages) serverRows(c *view.ConsoleRequest, servers []*core.Server) (*serverRows, error) {
	rows := &serverRows{Usage: s.Usage.Totals(c.Ctx, servers)}

	for _, srv := range servers {
		days, err := s.Registry.Statistics.InstallsByDay(c.Ctx, srv.ID, registry.FeedbackDays)
		if err != nil {
			return nil, err
		}

		row := serverRow{Server: srv, Trend: view.NewChart(days, registry.FeedbackDays, s.Now())}

		if c.May(core.MayPublish, string(srv.Name)) {
			feedback, err := s.Registry.Statistics.Feedback(c.Ctx, c.Actor, srv)
			if err != nil {
				return nil, err
			}

			row.Feedback = &feedback
		}

		rows.Rows = append(rows.Rows, row)
	}

	return rows, nil
}

// serverList returns the page of some servers that the URL asks for.
func (s *ServerPages) serverList(c *view.ConsoleRequest, all []*core.Server) (*serverRows, error) {
	page := serverListing.Of(c.AccountView, all)

	rows, err := s.serverRows(c, page.Items)
	if err != nil {
		return nil, err
	}

	rows.List = page.List

	return rows, nil
}

func (s *ServerPages) mine(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Servers", "servers")

	all, err := s.Registry.Mine(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	rows, err := s.serverList(c, all)

	return minePage(c, rows), err
}
