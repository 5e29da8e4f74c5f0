package runcmd

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
	"github.com/spf13/cobra"
)

type logOptions struct {
	*app.App
	since  string
	denied bool
	follow bool
	name   string
}

// NewLog makes mcpm log.
func NewLog(a *app.App) *cobra.Command {
	o := &logOptions{App: a}
	c := &cobra.Command{
		Use:   "log [NAME]",
		Short: "Show the log of the guard",
		Long: "Shows what the guard allowed and refused: server, tool, size of the arguments and the result, duration,\n" +
			"and reason. The log never contains values. It is stored under MCPM_HOME/log and limited to 30 MB. --json\n" +
			"prints one line for each entry.",
		Example: "  mcpm log\n  mcpm log @acme/postgres --since 2h\n  mcpm log --denied --json\n  mcpm log --follow",
		Args:    app.Args(0, 1, "at most one name"),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 0 {
				o.name = args[0]
			}

			return o.run(c.Context())
		},
	}
	c.Flags().StringVar(&o.since, "since", "", "show entries since `TIME`, such as 30m, 2h, 7d, or 2006-01-02")
	c.Flags().BoolVar(&o.denied, "denied", false, "show only refused requests")
	c.Flags().BoolVarP(&o.follow, "follow", "f", false, "keep running and show new entries")

	return c
}

func (o *logOptions) run(ctx context.Context) error {
	from, err := o.parseSince()
	if err != nil {
		return err
	}

	h, err := o.Store()
	if err != nil {
		return err
	}

	dir := audit.DirIn(h.Dir)
	t := &term.Table{Names: []int{1}, Flex: []int{5, 2}, Drop: []int{4}, Least: 12}
	count := 0

	each := func(e audit.Entry) error {
		if !o.matchesFilters(e, from) {
			return nil
		}

		count++

		if o.JSON {
			line, err := json.Marshal(e)
			if err != nil {
				return err
			}

			o.IO.Printf("%s\n", line)

			return nil
		}

		t.Row(logRow(e)...)

		if o.follow {
			t.Print(o.IO)
			t = &term.Table{Names: []int{1}, Flex: []int{5, 2}, Drop: []int{4}, Least: 12}
		}

		return nil
	}
	if err := audit.Read(dir, each); err != nil {
		return err
	}

	if o.follow {
		return audit.Follow(ctx, dir, followEvery, each)
	}

	if o.JSON {
		return nil
	}

	if count == 0 {
		o.IO.Notef("No log entries%s.\n", o.emptySuffix())
		return nil
	}

	t.Print(o.IO)

	return nil
}

const followEvery = 300 * time.Millisecond

// emptySuffix describes the filters, for an empty result.
func (o *logOptions) emptySuffix() string {
	if o.name != "" || o.denied || o.since != "" {
		return " match"
	}

	return " yet"
}

func (o *logOptions) matchesFilters(e audit.Entry, from time.Time) bool {
	_, base, _ := strings.Cut(e.Server, "/")
	ofServer := o.name == "" || e.Server == o.name || e.Server == "@"+o.name || base == o.name
	ofKind := !o.denied || e.Refusal()

	return ofServer && ofKind && !e.Time.Before(from)
}

// parseSince parses --since.
func (o *logOptions) parseSince() (time.Time, error) {
	if o.since == "" {
		return time.Time{}, nil
	}

	if days, ok := strings.CutSuffix(o.since, "d"); ok {
		if n, err := strconv.ParseUint(days, 10, 16); err == nil {
			return o.Now().AddDate(0, 0, -int(n)), nil
		}
	}

	if d, err := time.ParseDuration(o.since); err == nil && d >= 0 {
		return o.Now().Add(-d), nil
	}

	for _, form := range []string{time.RFC3339, time.DateTime, time.DateOnly} {
		if t, err := time.ParseInLocation(form, o.since, time.Local); err == nil {
			return t, nil
		}
	}

	return time.Time{}, app.Usage("--since %s is not a valid time", progress.Clean(o.since)).WithHint("use a time such as 2h, 7d, or 2026-01-31")
}

// logRow returns an entry as a row of the table.
func logRow(e audit.Entry) []string {
	size := ""
	if e.BytesIn+e.BytesOut > 0 {
		size = strconv.Itoa(e.BytesIn) + " / " + strconv.Itoa(e.BytesOut) + " bytes"
	}

	took := ""
	if e.Millis > 0 {
		took = strconv.FormatFloat(e.Millis, 'f', 1, 64) + " ms"
	}

	return []string{
		e.Time.Local().Format(time.DateTime), e.Server, review.Escape(e.Tool, true), e.Decision, strings.TrimSpace(size + "  " + took), review.Escape(e.Reason, false),
	}
}
