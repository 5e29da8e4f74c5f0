package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/platform/cdn"
)

func newAdminPurge() *cobra.Command {
	return &cobra.Command{
		Use: "purge", Short: "Remove all responses from the CDN", Args: cobra.NoArgs, Example: "  mcphub admin purge --cdn-purge http://varnish:6091",
		Long: "Remove all responses from the caches in --cdn-purge. Use it after a deployment or a failover; hubs purge other changes themselves.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				purges, err := h.NewPurges(ctx)
				if err != nil {
					return err
				}

				if err := purges.Purge(ctx, cdn.All); err != nil {
					return err
				}

				if len(purges.Caches) == 0 {
					fmt.Fprintln(cmd.OutOrStdout(), "Nothing to purge: cdn-purge is not set.")
					return nil
				}

				fmt.Fprintf(cmd.OutOrStdout(), "Purged %s.\n", core.Plural(len(purges.Caches), "cache"))

				return nil
			})
		},
	}
}
