package statuspage

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/status"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// dayWidth is the width of a day in the view box of a strip.
const dayWidth = 8

// grade is how a day went. A day with more downtime also has a shorter bar, for those who cannot tell the colors apart.
type grade struct {
	color  string
	height int
	words  string
}

var (
	noData  = grade{"var(--line)", 32, "no data"}
	fine    = grade{"light-dark(#2f9e5b, #4cb97a)", 32, "at least 99.9% up"}
	patchy  = grade{"light-dark(#c27c0e, #e0b04f)", 22, "at least 95% up"}
	failing = grade{"light-dark(#d1334f, #f2707f)", 12, "less than 95% up"}
)

func gradeOf(d wire.HealthDay) grade {
	observed := d.UpSeconds + d.DownSeconds
	switch {
	case observed == 0:
		return noData
	case 1000*d.DownSeconds <= observed:
		return fine
	case 20*d.DownSeconds <= observed:
		return patchy
	}

	return failing
}

// run is a row of days with the same grade. One dashed line draws it, which keeps a page with 100 servers small.
type run struct {
	grade
	first, last int
	from, to    time.Time
}

func runsOf(days []wire.HealthDay, now time.Time) (runs []run) {
	grades := map[string]grade{}
	for _, d := range days {
		grades[d.Day] = gradeOf(d)
	}

	for i := range view.ChartDays {
		day := core.DayOf(now).AddDate(0, 0, i+1-view.ChartDays)

		g, ok := grades[day.Format(time.DateOnly)]
		if !ok {
			g = noData
		}

		if n := len(runs); n == 0 || runs[n-1].grade != g {
			runs = append(runs, run{grade: g, first: i, from: day})
		}

		runs[len(runs)-1].last, runs[len(runs)-1].to = i, day
	}

	return runs
}

func (r run) path() string {
	return "M" + strconv.Itoa(r.first*dayWidth) + " " + strconv.Itoa(noData.height-r.height/2) + "H" + strconv.Itoa((r.last+1)*dayWidth)
}

func (r run) title() string {
	if r.first == r.last {
		return r.from.Format("Jan 2") + ": " + r.words
	}

	return r.from.Format("Jan 2") + " to " + r.to.Format("Jan 2") + ": " + r.words
}

// hourWidth is like dayWidth, for an hour.
const hourWidth = 30

// bar is one hour of a strip.
type bar struct {
	grade
	path, title string
}

func barsOf(hours []wire.HealthHour, now time.Time) []bar {
	grades := map[int64]grade{}
	for _, h := range hours {
		grades[h.Start.Unix()] = gradeOf(wire.HealthDay{UpSeconds: h.UpSeconds, DownSeconds: h.DownSeconds})
	}

	bars := make([]bar, uptime.RecentHours)

	for i := range bars {
		ago := uptime.RecentHours - 1 - i
		g := cmp.Or(grades[now.Truncate(time.Hour).Add(-time.Duration(ago)*time.Hour).Unix()], noData)

		when := "This hour"
		if ago > 0 {
			when = core.Plural(ago, "hour") + " ago"
		}

		bars[i] = bar{g, fmt.Sprintf("M%d %dh%d", i*hourWidth, noData.height-g.height/2, hourWidth-2), when + ": " + g.words}
	}

	return bars
}

func downtimeOf(hours []wire.HealthHour) (seconds int64) {
	for _, h := range hours {
		seconds += h.DownSeconds
	}

	return seconds
}

// stripLabel is the text alternative of a strip.
func stripLabel(days []wire.HealthDay) string {
	var observed, withDowntime int

	for _, d := range days {
		if d.UpSeconds+d.DownSeconds > 0 {
			observed++
		}

		if d.DownSeconds > 0 {
			withDowntime++
		}
	}

	return "Uptime in the last " + core.Plural(view.ChartDays, "day") + ": " + core.Plural(observed, "day") + " observed, " +
		strconv.Itoa(withDowntime) + " with downtime"
}

// percent writes an uptime. It never rounds up, so 100% means no downtime.
func percent(p *float64) string {
	if p == nil {
		return "No data"
	}

	return strconv.FormatFloat(*p, 'f', -1, 64) + "%"
}

// uptimeText only has a percentage after a day of probes. Before that, one failed probe would move it by many points.
func uptimeText(days []wire.HealthDay, share *float64) string {
	var observed int64
	for _, d := range days {
		observed += d.UpSeconds + d.DownSeconds
	}

	if observed < 24*60*60 {
		return "Checked for " + uptime.Duration(time.Duration(observed)*time.Second)
	}

	return percent(new(math.Floor(*share*100+1e-6)/100)) + " uptime"
}

func dayUptime(d wire.HealthDay) string {
	f := uptime.Figures{uptime.UpMillis: d.UpSeconds, uptime.DownMillis: d.DownSeconds}
	return percent(f.Uptime())
}

func seconds(n int64) string {
	if n == 0 {
		return "None"
	}

	return uptime.Duration(time.Duration(n) * time.Second)
}

func millis(n int64) string { return core.Thousands(n) + " ms" }

func p95(s status.SLAService) string {
	switch {
	case s.Responses == 0:
		return "No data"
	case s.P95Millis < 0:
		return "Over " + millis(uptime.Bounds[len(uptime.Bounds)-1])
	}

	return "≤ " + millis(s.P95Millis)
}

// badgeClass returns the color of a state.
func badgeClass(h core.Health) string {
	switch {
	case h.Working():
		return "badge-green"
	case h.Failing():
		return "badge-red"
	}

	return ""
}

// Span writes when a group of incidents or an incident began and ended, for a feed.
func Span(start, end time.Time) string {
	const layout = "Jan 2, 2006, 15:04"

	start = start.UTC()
	end = end.UTC()

	switch {
	case end.IsZero():
		return "Since " + start.Format(layout) + " UTC"
	case core.DayOf(start).Equal(core.DayOf(end)):
		return start.Format(layout) + " to " + end.Format("15:04") + " UTC (" + uptime.Duration(end.Sub(start)) + ")"
	}

	return start.Format(layout) + " to " + end.Format(layout) + " UTC (" + uptime.Duration(end.Sub(start)) + ")"
}

// activityPath returns the tab of a server, or "" for a service of the hub.
func activityPath(service string) string {
	if !strings.Contains(service, "/") {
		return ""
	}

	return ui.ServerPath(core.Name(strings.TrimPrefix(service, "@"))) + "/activity"
}
