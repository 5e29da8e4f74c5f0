package main

import (
	"fmt"
	"log/slog"
	"os"

	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/lib/redact"
	"github.com/spf13/cobra"
)

func newConfigCmd() *cobra.Command {
	return &cobra.Command{
		Use: "config", Short: "Print all settings and where they come from, with secrets masked", Args: cobra.NoArgs,
		Long: "Prints all current settings in the format of the settings file. Each line shows where the setting comes from:\n" +
			"a flag, an environment variable, the settings file or the default.",
		Example: "  mcphub config\n  MCPHUB_DATABASE=postgres://hub:secret@db/hub mcphub config",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := loadConfig(cmd)
			if err != nil {
				return err
			}

			for _, s := range c.Effective() {
				if _, err := fmt.Fprintf(cmd.OutOrStdout(), "%-46s # %s\n", s.Name+": "+s.Value, s.From); err != nil {
					return err
				}
			}

			return nil
		},
	}
}

// loadConfig reads the settings of the hub. A command's own flag, such as --role of admin member, is not one of them.
func loadConfig(cmd *cobra.Command) (*config.Config, error) {
	c, err := config.Load(cmd.Root().PersistentFlags())
	if err != nil {
		return nil, err
	}

	c.Version, c.Commit = versionAndCommit()

	return c, nil
}

// configure is loadConfig for commands that also log.
func configure(cmd *cobra.Command) (*config.Config, *slog.Logger, error) {
	c, err := loadConfig(cmd)
	if err != nil {
		return nil, nil, err
	}

	log, err := app.NewLog(c, os.Stderr)

	return c, log, err
}

// sameStore repeats the flags that select the hub of a command, with passwords masked.
func sameStore(cmd *cobra.Command) string {
	out := ""

	for _, name := range []string{"data", "database", "blobs"} {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed {
			out += " --" + name + " " + redact.Address(f.Value.String())
		}
	}

	return out
}
