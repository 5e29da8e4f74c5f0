package doctor

import (
	"cmp"
	"context"
	"errors"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/relay"
)

// privacy shows what mcpm sends to a hub besides its requests.
func (d *Doctor) privacy(context.Context) []Finding {
	s, err := d.Settings()
	if err != nil {
		return nil
	}

	out := []Finding{{Name: "always", Status: Fine, Text: "User-Agent: " + d.UserAgent}}
	newest := Finding{Name: "newest mcpm", Status: Fine, Text: d.UpdateNotices()}
	from := cmp.Or(s.From("analytics"), "the default")

	what := "the header " + wire.CommandHeader +
		": install when you install a server, so that the hub can count installs; and the version and platform if it does not start"

	state := "on (" + from + "): mcpm sends " + what + ". To disable it, set MCPM_ANALYTICS=false"
	if !s.Analytics {
		state = "off (" + from + "): mcpm sends no usage data. If you set MCPM_ANALYTICS=true, or \"analytics\": true in ~/.mcpmrc, it sends " + what
	}

	out = append(out, Finding{Name: "analytics", Status: Fine, Text: state})

	return append(append(out, d.usageData(s)...), newest)
}

const exportedFacts = "names of servers, methods, and tools, times, sizes, and error codes go to "

// usageData shows what leaves the machine about the calls of tools.
func (d *Doctor) usageData(s *store.Settings) (out []Finding) {
	switch {
	case s.SharesUsage():
		out = append(out, Finding{
			Name:   "daily totals",
			Status: Fine,
			Text:   "on: mcpm sends " + relay.SharedUsage + ". To disable it: mcpm analytics off",
		})
	case s.Analytics:
		out = append(out, Finding{
			Name:   "daily totals",
			Status: Fine,
			Text:   "off: figures about calls need your consent: mcpm analytics on",
		})
	}

	waiting, err := relay.WaitingReports(d.Machine, s, d.Now())
	if err != nil {
		out = append(out, Finding{Name: "next report", Status: Notice, Text: err.Error(), Hint: "mcpm metrics --clear"})
	}

	for _, r := range waiting {
		out = append(out, Finding{
			Name:   "next report",
			Status: Fine,
			Text:   "to " + r.Hub + " about " + r.Server + ": " + string(core.JSON(r.Body)),
		})
	}

	for _, address := range d.Managed.Collectors() {
		out = append(out, Finding{Name: "OTLP", Status: Fine, Text: exportedFacts + address + ", because of a rule; see mcpm rules"})
	}

	collector, err := relay.Collector(d.Machine, s, d.Version)
	if invalid, ok := errors.AsType[*core.Error](err); ok {
		out = append(out, Finding{Name: "OTLP", Status: Notice, Text: invalid.Message, Hint: invalid.Hint})
	} else if collector != nil {
		out = append(out, Finding{
			Name:   "OTLP",
			Status: Fine,
			Text:   exportedFacts + core.List(collector.Addresses()),
		})
	}

	return out
}
