package account

import (
	"encoding/csv"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/runtime/callstats"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/web/view"
	"github.com/mcphub/mcphub/internal/lib/human"
)

const (
	analyticsPath = "/manage/{scope}/{name}/analytics"
	defaultPeriod = 30

	// chartScale multiplies values for charts, which take whole numbers, so that small rates and times keep their digits.
	chartScale = 100_000
)

// periods are the numbers of days to choose from.
var periods = []int{7, defaultPeriod, 90, 365}

// AnalyticsPages show a publisher how a server is used.
type AnalyticsPages struct {
	*view.Site

	Uptime *uptime.Service // Uptime may be nil.
}

// Routes implements view.Feature.
func (s *AnalyticsPages) Routes(mux view.Router) {
	s.Console(mux, view.Console{Path: analyticsPath, Show: func(c *view.ConsoleRequest) (templ.Component, error) {
		c.Titled("Analytics", "")

		a, err := s.analytics(c.Request)

		return analyticsPage(c, a), err
	}})
	mux.HandleFunc("GET "+analyticsPath+".csv", s.Page(s.exportAnalytics))
}

// analytics has what the hub knows about the use of a server in a period that ends today.
type analytics struct {
	callstats.History
	Server       *core.Server
	Days         []analyticsDay // Days has every day of the period, oldest first.
	Health       wire.HealthReport
	HasDownloads bool // HasDownloads reports whether the visitor may see downloads.
	MinSenders   int
}

type analyticsDay struct {
	Day                 time.Time
	Installs, Downloads int64
	Calls               *wire.Figures   // Calls is nil if too few users reported the day.
	Checks              *wire.HealthDay // Checks is nil if the hub did not check the server.
}

func periodOf(r *http.Request) (int, error) {
	text := r.URL.Query().Get("days")
	if text == "" {
		return defaultPeriod, nil
	}

	days, _ := strconv.Atoi(text) // An invalid number is refused below.
	if !slices.Contains(periods, days) {
		return 0, core.Errorf(core.Invalid, "%s is not a period", human.Quote(text)).WithHint("choose 7, 30, 90, or 365 days")
	}

	return days, nil
}

func (s *AnalyticsPages) analytics(r *http.Request) (*analytics, error) {
	ctx := r.Context()
	actor := view.Visitor(r)

	srv, err := s.Registry.Managed(ctx, actor, core.MayRead, view.ServerName(r))
	if err != nil {
		return nil, err
	}

	period, err := periodOf(r)
	if err != nil {
		return nil, err
	}

	a := &analytics{Server: srv, History: s.Usage.History(ctx, srv, period), MinSenders: s.Usage.MinSenders}

	installs, err := s.Registry.Statistics.InstallsByDay(ctx, srv.ID, period)
	if err != nil {
		return nil, err
	}

	downloads, err := s.Registry.Statistics.DownloadsByDay(ctx, actor, srv, period)
	a.HasDownloads = err == nil
	if err != nil && core.KindOf(err) != core.Forbidden {
		return nil, err
	}

	if s.Uptime != nil {
		health, err := s.Uptime.Health(ctx, srv, period)
		if err != nil {
			return nil, err
		}

		a.Health = *health
	}

	a.fillDays(core.DayOf(s.Now()).AddDate(0, 0, 1-period), period, installs, downloads)

	return a, nil
}

func (a *analytics) fillDays(first time.Time, period int, installs, downloads []core.DayCount) {
	a.Days = make([]analyticsDay, period)
	byDate := map[string]*analyticsDay{}

	for i := range a.Days {
		a.Days[i].Day = first.AddDate(0, 0, i)
		byDate[a.Days[i].Day.Format(time.DateOnly)] = &a.Days[i]
	}

	on := func(date string) *analyticsDay {
		if day := byDate[date]; day != nil {
			return day
		}

		return new(analyticsDay) // A day outside of the period is dropped.
	}

	for _, d := range installs {
		on(d.Day.Format(time.DateOnly)).Installs = d.Count
	}

	for _, d := range downloads {
		on(d.Day.Format(time.DateOnly)).Downloads = d.Count
	}

	for _, d := range a.Total.Days {
		on(d.Day.UTC().Format(time.DateOnly)).Calls = &d.Figures
	}

	for _, d := range a.Health.Days {
		on(d.Day).Checks = &d
	}
}

// figureChart is one figure by day.
type figureChart struct {
	view.Chart
	Heading string
	Format  func(int64) string
}

func (a *analytics) chart(heading string, format func(float64) string, figure func(analyticsDay) float64) figureChart {
	counts := make([]core.DayCount, len(a.Days))
	for i, d := range a.Days {
		counts[i] = core.DayCount{Day: d.Day, Count: int64(math.Round(figure(d) * chartScale))}
	}

	chart := view.NewChart(counts, len(a.Days), a.Days[len(a.Days)-1].Day)

	return figureChart{chart, heading, func(n int64) string { return format(float64(n) / chartScale) }}
}

func whole(n float64) string { return core.Thousands(int64(n)) }

func (a *analytics) installs() figureChart {
	return a.chart("Installs", whole, func(d analyticsDay) float64 { return float64(d.Installs) })
}

func (a *analytics) downloads() figureChart {
	return a.chart("Downloads", whole, func(d analyticsDay) float64 { return float64(d.Downloads) })
}

func (a *analytics) callCharts() []figureChart {
	chart := func(heading string, format func(float64) string, figure func(*wire.Figures) float64) figureChart {
		return a.chart(heading, format, func(d analyticsDay) float64 {
			if d.Calls == nil {
				return 0
			}

			return figure(d.Calls)
		})
	}

	return []figureChart{
		chart("Calls", whole, func(f *wire.Figures) float64 { return float64(f.Calls) }),
		chart("Error rate", human.Percent, func(f *wire.Figures) float64 { return f.ErrorRate }),
		chart("Median latency", human.Millis, func(f *wire.Figures) float64 { return f.P50 }),
		chart("95th percentile", human.Millis, func(f *wire.Figures) float64 { return f.P95 }),
	}
}

func (a *analytics) checkCharts() []figureChart {
	chart := func(heading string, format func(float64) string, figure func(*wire.HealthDay) int64) figureChart {
		return a.chart(heading, format, func(d analyticsDay) float64 {
			if d.Checks == nil {
				return 0
			}

			return float64(figure(d.Checks))
		})
	}

	return []figureChart{
		chart("Response time", human.Millis, func(d *wire.HealthDay) int64 { return d.MeanMillis }),
		chart("Failed checks", whole, func(d *wire.HealthDay) int64 { return d.Failed }),
	}
}

// partDays returns how many days the versions, applications, and tools cover.
func (a *analytics) partDays() int { return min(len(a.Days), callstats.Period) }

// parts returns the list of the versions, applications, or tools.
func (a *analytics) parts(c *view.ConsoleRequest, kind string) view.Rows[callstats.Series] {
	return view.Listing[callstats.Series]{
		Name:   kind,
		Noun:   kind,
		Order:  "in the last " + core.Plural(a.partDays(), "day"),
		Search: view.Capitalized(kind),
		Text:   func(s callstats.Series) string { return s.Name },
	}.Of(c.AccountView, slices.DeleteFunc(slices.Clone(a.Parts), func(s callstats.Series) bool { return s.Kind != kind }))
}

func (a *analytics) trendOf(part callstats.Series, now time.Time) view.Chart {
	var counts []core.DayCount
	for _, d := range part.Days {
		counts = append(counts, core.DayCount{Day: d.Day, Count: d.Calls})
	}

	return view.NewChart(counts, a.partDays(), now)
}

// dayList returns the days that have any figure, which are the charts as text.
func (a *analytics) dayList(c *view.ConsoleRequest) view.Rows[analyticsDay] {
	days := slices.DeleteFunc(slices.Clone(a.Days), func(d analyticsDay) bool { return d == analyticsDay{Day: d.Day} })
	slices.Reverse(days)

	return view.Listing[analyticsDay]{
		Name:   "day",
		Noun:   "day with figures",
		Plural: "days with figures",
		Search: "Day, such as 2026-12",
		Text:   func(d analyticsDay) string { return d.Day.Format(time.DateOnly) },
	}.Of(c.AccountView, days)
}

var csvColumns = strings.Fields("day kind name installs downloads checks failed_checks response_ms senders calls error_rate p50_ms p95_ms tokens_per_call")

// exportAnalytics writes a row for each day, and for each version, application, and tool on a day. Unknown figures are empty.
func (s *AnalyticsPages) exportAnalytics(w http.ResponseWriter, r *http.Request) error {
	a, err := s.analytics(r)
	if err != nil {
		return err
	}

	if a.Unavailable || a.Health.HistoryMissing { // A file with gaps would look complete.
		return core.Errorf(core.Unavailable, "the figures about calls are not available right now").WithHint("try again later")
	}

	rows := [][]string{csvColumns}

	for _, d := range a.Days {
		downloads := ""
		checks := []string{"", "", ""}
		if a.HasDownloads {
			downloads = digits(d.Downloads)
		}

		if d.Checks != nil {
			checks = []string{digits(d.Checks.Checks), digits(d.Checks.Failed), digits(d.Checks.MeanMillis)}
		}

		rows = append(rows, slices.Concat([]string{d.Day.Format(time.DateOnly), "total", "", digits(d.Installs), downloads}, checks, callCells(d.Calls)))
	}

	for _, part := range a.Parts {
		name := part.Name
		if part.Kind == wire.UsageByVersion { // Spreadsheets would turn 1.2.3 into a date.
			name = "v" + strings.TrimPrefix(name, "v")
		}

		for _, d := range part.Days {
			row := []string{d.Day.UTC().Format(time.DateOnly), wire.CSVText(part.Kind), wire.CSVText(name), "", "", "", "", ""}
			rows = append(rows, append(row, callCells(&d.Figures)...))
		}
	}

	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", `attachment; filename="`+a.Server.Name.Base()+`-analytics.csv"`)

	return csv.NewWriter(w).WriteAll(rows)
}

func digits(n int64) string { return strconv.FormatInt(n, 10) }

func callCells(f *wire.Figures) []string {
	if f == nil {
		return make([]string, 6)
	}

	decimal := func(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }

	return []string{digits(f.Senders), digits(f.Calls), decimal(f.ErrorRate), decimal(f.P50), decimal(f.P95), digits(f.Tokens)}
}
