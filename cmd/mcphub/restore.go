package main

import (
	"fmt"
	"log/slog"
	"os"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backup"
)

func newRestore() *cobra.Command {
	var (
		flags    archiveFlags
		noVerify bool
		replaced string
	)

	cmd := &cobra.Command{
		Use: "restore FILE | BUCKET", Short: "Restore a backup to an empty hub", Args: cobra.ExactArgs(1),
		Long: "Restore a backup to an empty database and blob store. The backup is read once before, so that a damaged one changes nothing. " +
			"All bundles and images are checked against their digests. The command fails if the hub is not empty.\n\n" +
			"A restore takes back all later decisions. It is an event in the audit log, signs everyone out, and prints what to repeat or confirm.",
		Example: "  mcphub admin restore hub-2026-11-22.tar.gz --data new-data --replaced data\n" +
			"  mcphub admin restore 's3://backups/hub?region=eu-west-1' --identity backup.key --database postgres://hub@db/hub",
		RunE: func(cmd *cobra.Command, args []string) error {
			c, log, err := configure(cmd)
			if err != nil {
				return err
			}

			return flags.with(cmd, args[0], func(a backup.Archive) error {
				// A pipe can only be read once.
				if info, err := os.Stat(args[0]); !noVerify && (err != nil || info.Mode().IsRegular() || info.IsDir()) {
					if _, err := backup.Verify(cmd.Context(), a, sqlstore.Inspect); err != nil {
						return err
					}
				}

				return restore(cmd, c, log, a, replaced)
			})
		},
	}
	flags.addTo(cmd)
	cmd.Flags().BoolVar(&noVerify, "no-verify", false, "read the backup only once; a damaged one leaves the hub partly filled")
	cmd.Flags().StringVar(&replaced, "replaced", "", replacedUsage)
	cmd.AddCommand(newRestoreRecord(), newRestoreReview())

	return cmd
}

func restore(cmd *cobra.Command, c *config.Config, log *slog.Logger, a backup.Archive, replaced string) error {
	restored, err := app.Restore(cmd.Context(), c, log, adminActor, a, replaced)
	if err != nil {
		return err
	}

	if len(restored.Missing) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: this backup is incomplete: %s. Their versions can't be installed until you restore them.\n"+
			"hint: copy the blobs directory of the old hub to the new one, or publish the versions again with new version numbers\n", restored.Missing)
	}

	if restored.Uncompared != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: the lost decisions cannot be listed: %s\n"+
			"hint: to try again, run mcphub admin restore record --replaced DIR\n", printable(restored.Uncompared.Error()))
	}

	fmt.Fprintf(cmd.OutOrStdout(), "Restored all records and %s. Start the hub: mcphub serve%s\n\n", restored.Contents, sameStore(cmd))
	printReview(cmd, restored.Review)

	return nil
}
