package main

import (
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/spf13/cobra"
)

func newServe() *cobra.Command {
	return &cobra.Command{
		Use: "serve", Short: "Start the hub", Args: cobra.NoArgs,
		Long: `Start the hub. By default, all data is stored in ./data: a SQLite database, bundles and the search index.
You can also set each flag as an environment variable (MCPHUB_BASE_URL) or in DATA/mcphub.yaml
(base-url: ...).`,
		Example: `  mcphub serve
  mcphub serve --addr :8080 --base-url https://hub.example.com
  mcphub serve --database postgres://hub@db.example.com/hub --role web`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, log, err := configure(cmd)
			if err != nil {
				return err
			}

			return app.Serve(cmd.Context(), c, log, cmd.OutOrStdout())
		},
	}
}
