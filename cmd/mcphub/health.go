package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/hub/app"
)

func newHealth() *cobra.Command {
	var live bool

	cmd := &cobra.Command{
		Use: "health", Short: "Check that the hub on this machine is ready", Args: cobra.NoArgs,
		Long: "Ask the hub on this machine for /readyz, and exit with 0 if it is ready, or else with 1. It is the health check for a container " +
			"without curl, and needs the same settings as mcphub serve. To check a hub from outside, use mcphub smoke.",
		Example: "  mcphub health\n  mcphub health --live --addr :8443",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := loadConfig(cmd)
			if err != nil {
				return err
			}

			state, err := app.AskOwnHub(cmd.Context(), c, live)
			if err != nil {
				return err
			}

			_, err = fmt.Fprintln(cmd.OutOrStdout(), printable(state))

			return err
		},
	}
	cmd.Flags().BoolVar(&live, "live", false, "only check that the process answers (/healthz)")

	return cmd
}
