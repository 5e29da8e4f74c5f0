package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/people"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

func newAdminUser() *cobra.Command {
	cmd := &cobra.Command{Use: "user", Short: "Manage accounts", RunE: needsVerb}
	cmd.AddCommand(newUserAdd(), newUserList(), newUserShow(), newUserSwitch("disable", true), newUserSwitch("enable", false), newUserRole(),
		newUserPassword(), newUserRevoke(), newUserResetMFA(), newUserRename(), newUserUnlink(), newUserDelete())

	return cmd
}

// changeUser runs a change of an account, and prints what report says about it.
func changeUser(cmd *cobra.Command, change func(context.Context, *people.Service) (*core.Account, error), report func(*core.Account) string) error {
	return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
		admins := core.AccountQuery{Role: core.RoleAdmin, Enabled: true}

		before, err := h.Store.CountAccounts(ctx, admins)
		if err != nil {
			return err
		}

		a, err := change(ctx, h.People())
		if err != nil {
			return err
		}

		fmt.Fprintln(cmd.OutOrStdout(), report(a))

		after, err := h.Store.CountAccounts(ctx, admins)
		if err == nil && before > 0 && after == 0 {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning: the hub has no administrator now; to appoint one: mcphub admin user role NAME admin")
		}

		return err
	})
}

func newUserAdd() *cobra.Command {
	var (
		n     auth.NewAccount
		admin bool
	)

	cmd := &cobra.Command{
		Use: "add NAME", Short: "Create an account; the password is read from standard input", Args: cobra.ExactArgs(1),
		Example: `  mcphub admin user add acme --email dev@acme.example
  printf %s "$PASSWORD" | mcphub admin user add root-admin --email ops@acme.example --admin`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if !n.NoPassword {
				if n.Password, err = readPassword(cmd); err != nil {
					return err
				}
			}

			n.Name = args[0]
			if admin {
				n.Role = core.RoleAdmin
			}

			return withNewHub(cmd, func(ctx context.Context, h *app.Hub) error {
				a, err := h.People().Create(ctx, adminActor, n)
				if err == nil {
					fmt.Fprintf(cmd.OutOrStdout(), "Created account %s. It can publish to @%s.\n", a.Name, a.Name)
				}

				return err
			})
		},
	}
	cmd.Flags().StringVar(&n.Email, "email", "", "email address")
	cmd.Flags().BoolVar(&admin, "admin", false, "create an administrator")
	cmd.Flags().BoolVar(&n.NoPassword, "no-password", false, "the user sets a password with a reset link, or uses single sign-on")
	_ = cmd.MarkFlagRequired("email") // The flag exists.

	return cmd
}

func stateOf(a *core.Account) string {
	if a.Disabled {
		return "disabled"
	}

	return "active"
}

func newUserList() *cobra.Command {
	return &cobra.Command{Use: "list [TEXT]", Short: "List accounts, or those with a text in their name, address, or role", Args: cobra.MaximumNArgs(1),
		Example: "  mcphub admin user list\n  mcphub admin user list @acme.example\n  mcphub admin user list disabled",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 4, 2, ' ', 0)
				fmt.Fprintln(w, "name\temail\trole\tstate\tnamespaces")

				for s, q := h.People(), (core.AccountQuery{Text: strings.Join(args, ""), Limit: 500}); ; {
					page, _, err := s.List(ctx, adminActor, q)
					if err != nil {
						return err
					}

					if len(page) == 0 {
						return w.Flush()
					}

					for _, a := range page {
						spaces, err := s.Namespaces(ctx, adminActor, a)
						if err != nil {
							return err
						}

						fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", a.Name, a.Email, a.Role, stateOf(a), strings.Join(spaces, ", "))
						q.After = a.Name
					}
				}
			})
		}}
}

func newUserShow() *cobra.Command {
	return &cobra.Command{Use: "show NAME", Short: "Show an account with its providers, organizations, sessions, and keys", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin user show acme",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				d, err := h.People().Details(ctx, adminActor, args[0])
				if err != nil {
					return err
				}

				return printUser(cmd.OutOrStdout(), d)
			})
		}}
}

func printUser(out io.Writer, d *people.Details) error {
	w := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	line := func(label, format string, args ...any) { // Users choose the names of keys and applications.
		fmt.Fprintf(w, "%s\t%s\n", label, strings.Join(strings.Fields(progress.Clean(fmt.Sprintf(format, args...))), " "))
	}
	day := func(t time.Time) string {
		if t.IsZero() {
			return "never"
		}

		return t.UTC().Format(time.DateOnly)
	}

	line("name", "%s", d.Name)
	line("email", "%s", cmp.Or(d.Email, "none"))
	line("role", "%s", d.Role)
	line("state", "%s", stateOf(d.Account))
	line("created", "%s", day(d.CreatedAt))
	line("last sign-in", "%s", day(d.LastSignIn))
	line("password", "%t", d.PasswordHash != "")
	line("passkeys", "%d", len(d.Factors.Passkeys))
	line("authenticator app", "%t", d.Factors.TOTP)
	line("namespaces", "%s", cmp.Or(strings.Join(d.Namespaces, ", "), "none"))

	for _, i := range d.Identities {
		line("provider", "%s as %s", i.Issuer, i.Label)
	}

	for _, m := range d.Memberships {
		if m.Team() == "" {
			line("organization", "%s as %s", m.Organization, m.Role)
		} else {
			line("team", "%s/%s", m.Organization, m.Team())
		}
	}

	for _, t := range d.Sessions {
		line("session", "%s %s from %s", t.Family, cmp.Or(t.Login.Application, t.Login.Method), cmp.Or(t.Login.Address, "an unknown address"))
	}

	for _, t := range d.Keys {
		line("key", "%s %q %s, last used: %s, expires: %s, created by %s", t.ID, t.Name, t.Scopes, day(t.LastUsed), day(t.ExpiresAt), t.Creator)
	}

	return w.Flush()
}

func newUserSwitch(verb string, disabled bool) *cobra.Command {
	short := "Enable a disabled account"
	if disabled {
		short = "Disable an account and end its sessions and keys"
	}

	return &cobra.Command{Use: verb + " NAME", Short: short, Args: cobra.ExactArgs(1), Example: "  mcphub admin user " + verb + " acme",
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeUser(cmd, func(ctx context.Context, s *people.Service) (*core.Account, error) {
				return s.Change(ctx, adminActor, args[0], people.Change{Disabled: &disabled})
			}, func(a *core.Account) string { return a.Name + " is " + verb + "d" })
		}}
}

func newUserRole() *cobra.Command {
	return &cobra.Command{Use: "role NAME user|admin", Short: "Change the role of an account", Args: cobra.ExactArgs(2),
		Example: "  mcphub admin user role acme admin",
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeUser(cmd, func(ctx context.Context, s *people.Service) (*core.Account, error) {
				return s.Change(ctx, adminActor, args[0], people.Change{Role: core.Role(args[1])})
			}, func(a *core.Account) string { return a.Name + " has the role " + string(a.Role) + "." })
		}}
}

func newUserRevoke() *cobra.Command {
	return &cobra.Command{Use: "revoke NAME [ID]", Short: "End all sessions and revoke all keys of an account, or the one with an ID", Args: cobra.RangeArgs(1, 2),
		Example: "  mcphub admin user revoke acme\n  mcphub admin user revoke acme 0198f000-0000-7000-8000-000000000001",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 2 {
				return changeUser(cmd, func(ctx context.Context, s *people.Service) (*core.Account, error) {
					return s.Revoke(ctx, adminActor, args[0], args[1])
				}, func(a *core.Account) string { return "Revoked that credential of " + a.Name + "." })
			}

			return changeUser(cmd, func(ctx context.Context, s *people.Service) (*core.Account, error) {
				return s.RevokeAll(ctx, adminActor, args[0])
			}, func(a *core.Account) string { return "Ended the sessions and revoked the keys of " + a.Name + "." })
		}}
}

func newUserResetMFA() *cobra.Command {
	return &cobra.Command{Use: "reset-mfa NAME", Short: "Remove the second factors of an account and end its sessions", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin user reset-mfa acme",
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeUser(cmd, func(ctx context.Context, s *people.Service) (*core.Account, error) {
				return s.ResetFactors(ctx, adminActor, args[0])
			}, func(a *core.Account) string {
				return "Removed the passkeys, authenticator app, and recovery codes of " + a.Name + "."
			})
		}}
}

func newUserUnlink() *cobra.Command {
	var (
		issuer    string
		newPerson bool
	)

	cmd := &cobra.Command{Use: "unlink NAME", Short: "Unlink a user who was deleted or recreated at their identity provider", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin user unlink eva\n  mcphub admin user unlink eva --new-person",
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeUser(cmd, func(ctx context.Context, s *people.Service) (*core.Account, error) {
				return s.Unlink(ctx, adminActor, args[0], issuer, newPerson)
			}, func(a *core.Account) string {
				if newPerson {
					return fmt.Sprintf("Disabled %s and removed its email address. The new person can sign in to a new account.", a.Name)
				}

				return fmt.Sprintf("Unlinked %s. The provider's user with the address %s can sign in to it within 7 days.", a.Name, a.Email)
			})
		}}
	cmd.Flags().StringVar(&issuer, "issuer", "", "the provider's issuer URL, if the account has several providers")
	cmd.Flags().BoolVar(&newPerson, "new-person", false, "another person has the email address now: disable the account and remove its address")

	return cmd
}

func newUserDelete() *cobra.Command {
	var yes bool

	cmd := &cobra.Command{Use: "delete NAME", Short: "Delete an account; its published versions stay available", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin user delete acme --yes",
		RunE: func(cmd *cobra.Command, args []string) error {
			if !yes {
				return core.Errorf(core.Invalid, "nothing was deleted, because this can't be undone").WithHint("add --yes, or disable the account instead")
			}

			return changeUser(cmd, func(ctx context.Context, s *people.Service) (*core.Account, error) {
				return s.Delete(ctx, adminActor, args[0])
			}, func(a *core.Account) string { return "Deleted " + a.Name + "." })
		}}
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm the deletion")

	return cmd
}
