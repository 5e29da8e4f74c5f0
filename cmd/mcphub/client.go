package main

import (
	"context"
	"fmt"

	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/spf13/cobra"
)

func newAdminClient() *cobra.Command {
	cmd := &cobra.Command{Use: "client", Short: "Offer mcpm to the users of this hub", RunE: needsVerb}
	cmd.AddCommand(&cobra.Command{
		Use: "import DIR", Short: "Offer the release of mcpm in a directory", Args: cobra.ExactArgs(1),
		Long: "Stores the files of a release, and replaces the previous one. Then people install mcpm from this hub, and it is set up to use it:\n\n" +
			"  curl -fsSL https://HUB/install.sh | sh\n\nmcpm upgrade installs newer releases. DIR needs SHA256SUMS " +
			"and all files of mcpm that it lists. make dist creates such a directory.",
		Example: "  mcphub admin client import dist",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				r, err := h.Releases.Import(ctx, args[0])
				if err != nil {
					return err
				}

				fmt.Fprintf(cmd.OutOrStdout(),
					"This hub offers mcpm %s (%d files). To install it, with the address of the hub:\n  curl -fsSL https://HUB/install.sh | sh\n", r.Version, len(r.Files))

				return nil
			})
		},
	})

	return cmd
}
