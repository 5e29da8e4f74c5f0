package main

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
)

func newAdminMigrate() *cobra.Command {
	var dryRun, asJSON bool

	cmd := &cobra.Command{
		Use: "migrate", Short: "Update the schema of the database", Args: cobra.NoArgs,
		Long: "Update the schema of the database for this release, or create it. Each migration is one transaction, and it is safe to run " +
			"the command twice. Hubs do this themselves at startup, unless they have --migrate off. No other command updates a schema.",
		Example: "  mcphub admin migrate --dry-run\n  mcphub admin migrate --database postgres://owner@db/hub",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, log, err := configure(cmd)
			if err != nil {
				return err
			}

			if dryRun {
				if err := needsHub(c); err != nil {
					return err
				}
			}

			plan, err := app.Migrate(cmd.Context(), c, log, dryRun)
			if err != nil {
				return err
			}

			if asJSON {
				return printJSON(cmd.OutOrStdout(), struct {
					sqlstore.Plan
					DryRun bool `json:"dryRun"`
				}{plan, dryRun})
			}

			printPlan(cmd.OutOrStdout(), plan, dryRun)

			return nil
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "print the pending migrations with their SQL, and change nothing")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")

	return cmd
}

func printJSON(out io.Writer, value any) error {
	enc := json.NewEncoder(out)
	enc.SetIndent("", "  ")
	enc.SetEscapeHTML(false)

	return enc.Encode(value)
}

func printPlan(out io.Writer, p sqlstore.Plan, dryRun bool) {
	switch {
	case p.Database > p.Program:
		fmt.Fprintf(out, "The database has the newer schema %d, which this mcphub (schema %d) can use. There is nothing to do.\n", p.Database, p.Program)
		return
	case len(p.Pending) == 0:
		fmt.Fprintf(out, "The database has schema %d and is up to date.\n", p.Database)
		return
	}

	for _, m := range p.Pending {
		if dryRun {
			fmt.Fprintf(out, "-- %s\n%s\n\n", m.Name, strings.TrimSpace(m.SQL))
		} else {
			fmt.Fprintf(out, "Applied %s.\n", m.Name)
		}
	}

	if dryRun {
		fmt.Fprintf(out, "Dry run: %s would update the schema from %d to %d.\n", core.Plural(len(p.Pending), "migration"), p.Database, p.Program)
	} else {
		fmt.Fprintf(out, "Updated the schema from %d to %d.\n", p.Database, p.Program)
	}

	switch {
	case p.Database == 0:
	case p.Oldest <= p.Database:
		fmt.Fprintf(out, "Hubs with schema %d or later can use the new schema.\n", p.Oldest)
	default:
		fmt.Fprintf(out, "Hubs with a schema below %d cannot use the new schema: stop them first. To go back to one, restore a backup.\n", p.Oldest)
	}
}
