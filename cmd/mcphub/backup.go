package main

import (
	"context"
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/blobstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backup"
	"github.com/mcphub/mcphub/internal/lib/human"
)

const timeInUTC = "2006-01-02 15:04 UTC"

func newBackup() *cobra.Command {
	var partial bool

	cmd := &cobra.Command{
		Use: "backup [FILE | BUCKET]", Short: "Back up a hub to one file, or to a bucket", Args: cobra.MaximumNArgs(1),
		Long: "Back up the database, all bundles and all container images to one .tar.gz. The hub can keep running. The file " +
			"contains password hashes, private keys, and other secrets: encrypt it with --backup-recipients, or protect it like the database. " +
			"The search index is not included; a restored hub rebuilds it. The database of an earlier release stays as it is, and that release can restore the backup.\n\n" +
			"Use the same --database and --blobs as the hub. If bundles are missing or damaged, no file is written unless you use --partial.\n\n" +
			"With a bucket, or by default with --backup-to, it does what a scheduled backup does, and also deletes old backups.",
		Example: "  mcphub admin backup hub-2026-11-22.tar.gz\n  mcphub admin backup hub.tar.gz.age --backup-recipients age1...\n" +
			"  mcphub admin backup 's3://backups/hub?region=eu-west-1' --backup-recipients age1...",
		RunE: func(cmd *cobra.Command, args []string) error {
			target, err := backupPlace(cmd, args)
			if err != nil {
				return err
			}

			return withExisting(cmd, app.OpenForBackup, func(ctx context.Context, h *app.Hub) error {
				if config.IsBucket(target) {
					return backUpToBucket(ctx, cmd, h, target)
				}

				return backUpToFile(ctx, cmd, h, target, partial)
			})
		},
	}
	cmd.Flags().BoolVar(&partial, "partial", false, "back up even if bundles are missing or damaged")
	cmd.AddCommand(newBackupList(), newBackupVerify())

	return cmd
}

// backupPlace returns the argument of a command, or else the setting backup-to.
func backupPlace(cmd *cobra.Command, args []string) (string, error) {
	if len(args) > 0 {
		return args[0], nil
	}

	c, err := loadConfig(cmd)
	if err != nil {
		return "", err
	}

	if c.Backups.To == "" {
		return "", core.Errorf(core.Invalid, "name a file or a bucket, or set backup-to").WithHint("see %s --help", cmd.CommandPath())
	}

	return c.Backups.To, nil
}

func backUpToFile(ctx context.Context, cmd *cobra.Command, h *app.Hub, path string, partial bool) error {
	source, err := h.BackupSource()
	if err != nil {
		return err
	}

	n, err := backup.Write(ctx, source, path, partial)
	if err != nil {
		return err
	}

	if len(n.Missing) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: the backup is incomplete: %s\n", n.Missing)
	}

	fmt.Fprintf(cmd.OutOrStdout(), "Backup saved to %s: all records and %s.\n", path, n)

	if len(source.Recipients) > 0 {
		fmt.Fprintf(cmd.OutOrStdout(), "It is encrypted for %s.\n", core.Plural(len(source.Recipients), "key"))
	}

	return nil
}

func backUpToBucket(ctx context.Context, cmd *cobra.Command, h *app.Hub, address string) error {
	schedule, err := h.BackupsTo(address)
	if err != nil {
		return err
	}

	run := schedule.Write
	if address == h.Config.Backups.To { // A backup elsewhere says nothing about the scheduled ones.
		run = schedule.Run
	}

	stored, n, err := run(ctx)
	if err != nil {
		return err
	}

	fmt.Fprintf(cmd.OutOrStdout(), "Backup saved as %s (%s), and read back: all records and %s.\n", stored.Name, human.Bytes(stored.Size), n)

	return nil
}

func newBackupList() *cobra.Command {
	var asJSON bool

	cmd := &cobra.Command{
		Use: "list [BUCKET]", Short: "List the backups in a bucket", Args: cobra.MaximumNArgs(1),
		Long:    "List the backups in a bucket, by default in --backup-to. A good one was read back after it was written, and had all bundles.",
		Example: "  mcphub admin backup list 's3://backups/hub?region=eu-west-1'",
		RunE: func(cmd *cobra.Command, args []string) error {
			address, err := backupPlace(cmd, args)
			if err != nil {
				return err
			}

			bucket, err := blobstore.OpenFolder(cmd.Context(), address, false)
			if err != nil {
				return err
			}
			defer bucket.Close()

			all, err := backup.List(cmd.Context(), bucket)
			if err != nil {
				return err
			}

			if asJSON {
				return printJSON(cmd.OutOrStdout(), map[string]any{"backups": all})
			}

			w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 4, 2, ' ', 0)
			fmt.Fprintln(w, "name\ttime\tsize\tstate")

			for _, s := range all {
				state := "good"
				if !s.Good {
					state = "incomplete"
				}

				fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", s.Name, s.At.Format(timeInUTC), human.Bytes(s.Size), state)
			}

			return w.Flush()
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")

	return cmd
}
