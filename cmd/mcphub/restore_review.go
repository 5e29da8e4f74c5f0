package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/governance/restores"
	"github.com/mcphub/mcphub/internal/hub/web/view"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

const replacedUsage = "data `DIR` or database URL that the hub had before; lists the lost decisions, and keeps later signing keys and enrollment codes"

func parseTimeFlag(name, value string) (time.Time, error) {
	at, err := time.Parse(time.RFC3339, value)
	if err != nil {
		return at, core.Errorf(core.Invalid, "--%s: %.40q is not a time", name, value).WithHint("write it like 2027-03-01T09:30:00Z")
	}

	return at.UTC(), nil
}

func newRestoreRecord() *cobra.Command {
	var since, replaced string

	cmd := &cobra.Command{
		Use: "record", Short: "Record a restore that was made with the tools of the database", Args: cobra.NoArgs,
		Long: "Record that the database went back to an earlier state: after a point-in-time recovery, a snapshot, or a failover that lost commits. " +
			"It has the same effects as mcphub admin restore. Run it before the hubs start, if you can.",
		Example: "  mcphub admin restore record --since 2027-03-01T09:30:00Z\n  mcphub admin restore record --replaced postgres://hub@old-db/hub",
		RunE: func(cmd *cobra.Command, _ []string) error {
			state, err := restoredState(since)
			if err != nil {
				return err
			}

			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				review, err := h.RecordRestore(ctx, adminActor, state, replaced)
				if err != nil {
					return err
				}

				printReview(cmd, review)

				return nil
			})
		},
	}
	cmd.Flags().StringVar(&since, "since", "", "`TIME` to which the database went back")
	cmd.Flags().StringVar(&replaced, "replaced", "", replacedUsage)

	return cmd
}

func restoredState(since string) (time.Time, error) {
	if since == "" {
		return time.Time{}, nil
	}

	at, err := parseTimeFlag("since", since)
	if err != nil {
		return at, err
	}

	if at.After(app.Now()) {
		return at, core.Errorf(core.Invalid, "--since: %s is in the future", since).WithHint("check its time zone")
	}

	return at, nil
}

// reviewStep is something that an operator can do about a restore.
type reviewStep struct {
	flag, usage, done string
	run               func(*restores.Service, context.Context, core.Actor) error
	chosen            bool
}

func newRestoreReview() *cobra.Command {
	steps := []*reviewStep{
		{flag: "sign-out", usage: "end all sessions", done: "Signed everyone out.", run: (*restores.Service).SignOutEveryone},
		{
			flag: "revoke-keys", usage: "revoke all API keys from before the restore, also those of service accounts",
			done: "Revoked all API keys from before the restore.", run: (*restores.Service).RevokeKeys,
		},
		{flag: "confirm", usage: "remove the list from the overview", done: "Confirmed the restore.", run: (*restores.Service).Confirm},
	}

	cmd := &cobra.Command{
		Use: "review", Short: "Show what the last restore took back, or confirm it", Args: cobra.NoArgs,
		Long:    "Show what to repeat or confirm after the last restore. --sign-out and --revoke-keys also work after it was confirmed.",
		Example: "  mcphub admin restore review\n  mcphub admin restore review --revoke-keys --confirm",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error { return reviewRestore(ctx, cmd, h, steps) })
		},
	}

	for _, step := range steps {
		cmd.Flags().BoolVar(&step.chosen, step.flag, false, step.usage)
	}

	return cmd
}

func reviewRestore(ctx context.Context, cmd *cobra.Command, h *app.Hub, steps []*reviewStep) error {
	s := h.Restores()
	acted := false

	for _, step := range steps {
		if !step.chosen {
			continue
		}

		if err := step.run(s, ctx, adminActor); err != nil {
			return err
		}

		fmt.Fprintln(cmd.OutOrStdout(), step.done)

		acted = true
	}

	if acted {
		return nil
	}

	review, err := s.Latest(ctx, adminActor)
	if err != nil {
		return err
	}

	if review == nil {
		fmt.Fprintln(cmd.OutOrStdout(), "The hub has no record of a restore.")
		return nil
	}

	stopped, err := h.UnexplainedStops(ctx, adminActor)
	if err != nil {
		return err
	}

	printReview(cmd, review)

	if len(stopped) > 0 {
		fmt.Fprintf(cmd.OutOrStdout(), "\n%s\n", progress.Clean(restores.LostRecalls(stopped)))
	}

	return nil
}

func printReview(cmd *cobra.Command, r *restores.Review) {
	out := cmd.OutOrStdout()
	fmt.Fprintf(out, "%s\n%s\n", r.Summary(), r.Effects())
	printDecisions(out, r)
	fmt.Fprintln(out, "\nCheck:")

	for _, item := range r.Checklist() {
		fmt.Fprintf(out, "- %s: %s\n", item.Name, item.Advice)
	}

	if !r.Open() {
		fmt.Fprintf(out, "\nThis was confirmed on %s.\n", r.Confirmed.Format(timeInUTC))
		return
	}

	fmt.Fprintf(out, "\nThe list stays at /admin until you confirm it: mcphub admin restore review --confirm%s\n", sameStore(cmd))
}

func printDecisions(out io.Writer, r *restores.Review) {
	switch {
	case len(r.Decisions) > 0:
		fmt.Fprintln(out, "\nThese decisions were lost. Repeat those that still apply:")
	case r.Exact:
		fmt.Fprintln(out, "\nNo decisions were lost.")
	}

	if r.Omitted > 0 {
		fmt.Fprintf(out, "- %s did not fit. The audit log of the replaced database has them.\n", core.Plural(r.Omitted, "earlier decision"))
	}

	for _, e := range r.Decisions {
		fmt.Fprintf(out, "- %s: %s\n", e.At.UTC().Format(timeInUTC), progress.Clean(view.EventText(e)))
	}
}
