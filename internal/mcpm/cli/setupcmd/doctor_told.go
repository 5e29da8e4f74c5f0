package setupcmd

import (
	"cmp"
	"context"

	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
)

// told shows what mcpm sends to a hub besides its requests.
func (o *doctorOptions) told(context.Context) []finding {
	s, err := o.Settings()
	if err != nil {
		return nil
	}

	out := []finding{{Name: "always", Status: fine, Text: "User-Agent: " + o.UserAgent()}}
	newest := finding{Name: "newest mcpm", Status: fine, Text: noticeState(o.App, app.Version)}
	from := cmp.Or(s.From("analytics"), "the default")

	what := "the header " + wire.CommandHeader +
		": install when you install a server, so that the hub can count installs; and the version and platform if it does not start"

	state := "on (" + from + "): mcpm sends " + what + ". To disable it, set MCPM_ANALYTICS=false"
	if !s.Analytics {
		state = "off (" + from + "): mcpm sends no usage data. If you set MCPM_ANALYTICS=true, or \"analytics\": true in ~/.mcpmrc, it sends " + what
	}

	out = append(out, finding{Name: "analytics", Status: fine, Text: state})

	return append(append(out, o.toldAboutCalls(s)...), newest)
}
