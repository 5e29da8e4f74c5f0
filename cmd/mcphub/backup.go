package main

import (
	"context"
	"fmt"

	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/backup"
	"github.com/mcphub/mcphub/internal/hub/config"
	"github.com/spf13/cobra"
)

func newBackup() *cobra.Command {
	var partial bool

	cmd := &cobra.Command{
		Use: "backup FILE", Short: "Back up a hub to one file", Args: cobra.ExactArgs(1),
		Long: "Back up the database, all bundles and all container images to one .tar.gz. The hub can keep running. The file " +
			"contains password hashes, private keys, and other secrets: protect it like the database. " +
			"The search index is not included; a restored hub rebuilds it.\n\n" +
			"Use the same --database and --blobs as the hub. If bundles are missing or damaged, no backup is written unless you use --partial.",
		Example: "  mcphub admin backup hub-2026-11-22.tar.gz\n  mcphub admin backup hub.tar.gz --database postgres://hub@db/hub --blobs file:///mnt/hub",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				n, err := backup.Write(ctx, backup.Source{
					Store: h.Store, Blobs: h.Blobs, Registry: h.Registry, BlobsURL: config.Masked(h.Config.Backends().Blobs),
				}, args[0], partial)
				if err != nil {
					return err
				}

				if len(n.Missing) > 0 {
					fmt.Fprintf(cmd.ErrOrStderr(), "warning: the backup is incomplete: %s\n", n.Missing)
				}

				fmt.Fprintf(cmd.OutOrStdout(), "Backup saved to %s: all records and %s.\n", args[0], n)

				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&partial, "partial", false, "back up even if bundles are missing or damaged")

	return cmd
}
