package main

import (
	"context"
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/spf13/cobra"
)

func newAdminJobs() *cobra.Command {
	cmd := &cobra.Command{Use: "jobs", Short: "Show and retry unfinished publishes", RunE: needsVerb}
	cmd.AddCommand(
		&cobra.Command{Use: "list", Short: "List versions that wait for their checks", Args: cobra.NoArgs, Example: "  mcphub admin jobs list", RunE: listJobs},
		&cobra.Command{Use: "retry", Short: "Retry jobs that failed too often", Args: cobra.NoArgs, Example: "  mcphub admin jobs retry", RunE: retryJobs},
	)

	return cmd
}

func listJobs(cmd *cobra.Command, _ []string) error {
	return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
		jobs, err := h.Store.Queue(ctx, core.NoLimit)
		if err != nil {
			return err
		}

		w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 4, 2, ' ', 0)
		fmt.Fprintln(w, "name\tversion\tstate\tage\tattempts\tlast error")

		for _, j := range jobs {
			state := "waiting"
			if j.Parked {
				state = "failed"
			} else if j.LeaseTill.After(time.Now()) {
				state = "running"
			}

			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%d\t%s\n", j.Name, progress.Clean(j.Version), state, time.Since(j.CreatedAt).Round(time.Second), j.Attempts, progress.Clean(j.LastError))
		}

		return w.Flush()
	})
}

func retryJobs(cmd *cobra.Command, _ []string) error {
	return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
		n, err := h.Registry.RetryJobs(ctx, adminActor)
		if err != nil {
			return err
		}

		_, err = fmt.Fprintf(cmd.OutOrStdout(), "Queued %s again.\n", core.Plural(n, "failed job"))

		return err
	})
}
