package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/lib/input"
)

func newAdmin() *cobra.Command {
	cmd := &cobra.Command{Use: "admin", Short: "Manage accounts, servers, images, and backups",
		Long: "Manage a hub from a machine that can reach its database. The hub can be running or stopped."}
	cmd.RunE = needsVerb

	cmd.AddCommand(newAdminUser(), newAdminSetup(), newAdminInvite(), newAdminKey(), newAdminSCIM(), newAdminNamespace(), newAdminMember(),
		newAdminServer(), newAdminList(false), newAdminList(true), newAdminJobs(),
		newAdminReindex(), newAdminPurge(), newAdminImages(), newAdminClient(), newBackup(), newRestore(), newAdminMigrate())

	return cmd
}

// needsVerb answers a group of commands that was called without one of them.
func needsVerb(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cmd.Help()
	}

	return core.Errorf(core.Invalid, "%s has no command %q", cmd.CommandPath(), args[0]).WithHint("see %s --help", cmd.CommandPath())
}

// adminActor makes the changes of admin commands.
var adminActor = core.System("mcphub admin")

// withHub opens the data of an existing hub, runs fn, and closes it.
func withHub(cmd *cobra.Command, fn func(context.Context, *app.Hub) error) error {
	return withExisting(cmd, app.Open, fn)
}

// opener is app.Open or app.OpenForBackup.
type opener func(context.Context, *config.Config, *slog.Logger) (*app.Hub, error)

func withExisting(cmd *cobra.Command, open opener, fn func(context.Context, *app.Hub) error) error {
	c, err := loadConfig(cmd)
	if err != nil {
		return err
	}

	if err := needsHub(c); err != nil {
		return err
	}

	return withOpened(cmd, open, fn)
}

// needsHub fails if the settings name an embedded database that does not exist.
func needsHub(c *config.Config) error {
	if c.Database == "" && !isFile(filepath.Join(c.Data, config.DatabaseFile)) {
		return core.Errorf(core.NotFound, "no hub found in %s", c.Data).
			WithHint("set the data directory with --data DIR or the database with --database URL; to create a new hub, run mcphub serve")
	}

	return nil
}

// withNewHub is like withHub, but creates the hub if it does not exist.
func withNewHub(cmd *cobra.Command, fn func(context.Context, *app.Hub) error) error {
	return withOpened(cmd, app.Open, fn)
}

func withOpened(cmd *cobra.Command, open opener, fn func(context.Context, *app.Hub) error) error {
	c, log, err := configure(cmd)
	if err != nil {
		return err
	}

	h, err := open(cmd.Context(), c, log)
	if err != nil {
		return err
	}
	defer h.Close()

	return fn(cmd.Context(), h)
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// readPassword asks on a terminal, hidden and twice, and reads one line otherwise.
func readPassword(cmd *cobra.Command) (string, error) {
	if f, ok := cmd.InOrStdin().(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return askPassword(cmd.ErrOrStderr(), func() ([]byte, error) { return term.ReadPassword(int(f.Fd())) })
	}

	password, err := input.Line(cmd.InOrStdin(), 4096)
	if err != nil {
		return "", core.Errorf(core.Invalid, "the password on standard input %v", err).WithHint(input.SaveAsUTF8)
	}

	return password, nil
}

// askPassword asks twice. read returns a line without showing it.
func askPassword(out io.Writer, read func() ([]byte, error)) (string, error) {
	ask := func(prompt string) ([]byte, error) {
		fmt.Fprint(out, prompt)
		defer fmt.Fprintln(out)

		return read()
	}

	password, err := ask("Password: ")
	if err != nil {
		return "", err
	}

	repeated, err := ask("Repeat password: ")
	if err != nil {
		return "", err
	}

	if !bytes.Equal(password, repeated) {
		return "", core.Errorf(core.Invalid, "the passwords do not match")
	}

	if _, err := input.Text(password); err != nil {
		return "", core.Errorf(core.Invalid, "the password %v", err).WithHint("set the terminal to UTF-8")
	}

	return string(password), nil
}

func newUserPassword() *cobra.Command {
	return &cobra.Command{Use: "password NAME", Short: "Set a new password; it is read from standard input", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin user password acme",
		RunE: func(cmd *cobra.Command, args []string) error {
			password, err := readPassword(cmd)
			if err != nil {
				return err
			}

			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				a, err := h.Store.Account(ctx, args[0])
				if err != nil {
					return err
				}

				if err := h.Auth.Accounts.SetPassword(ctx, adminActor, a, password); err != nil {
					return err
				}

				fmt.Fprintf(cmd.OutOrStdout(), "Password changed for %s.\n", a.Name)

				return nil
			})
		}}
}

func newAdminKey() *cobra.Command {
	var (
		name   string
		scopes []string
		days   int
	)

	cmd := &cobra.Command{
		Use: "key ACCOUNT", Short: "Create an API key for an account; it is shown once", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin key acme --scope publish --name ci --days 90",
		RunE: func(cmd *cobra.Command, args []string) error {
			var list []core.Scope

			for _, scope := range scopes {
				if scope != string(core.ScopeRead) && scope != string(core.ScopePublish) && scope != string(core.ScopeAdmin) {
					return core.Errorf(core.Invalid, "unknown scope %q: use read, publish or admin", scope)
				}

				list = append(list, core.Scope(scope))
			}

			if days < 0 {
				return core.Errorf(core.Invalid, "days must be 0 or more, not %d", days)
			}

			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				a, err := h.Store.Account(ctx, args[0])
				if err != nil {
					return err
				}

				return printSecret(cmd, func() (string, error) {
					_, secret, err := h.Auth.Keys.Issue(ctx, adminActor, a.ID, name, list, time.Duration(days)*24*time.Hour)
					return secret, err
				})
			})
		},
	}
	cmd.Flags().StringVar(&name, "name", "mcphub admin", "name of the key")
	cmd.Flags().StringSliceVar(&scopes, "scope", []string{"read"}, "read, publish or admin")
	cmd.Flags().IntVar(&days, "days", 0, "days until the key expires, 0 for no expiration")

	return cmd
}

func newAdminReindex() *cobra.Command {
	return &cobra.Command{
		Use: "reindex", Short: "Rebuild the search index", Args: cobra.NoArgs, Example: "  mcphub admin reindex",
		Long: "Rebuild the search index of every hub that uses this database. Running hubs start within a second, stopped hubs at their next start.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				if err := search.RequestReindex(ctx, h.Store); err != nil {
					return err
				}

				fmt.Fprintln(cmd.OutOrStdout(), "Running hubs rebuild the search index now, stopped hubs at their next start.")

				return nil
			})
		},
	}
}
