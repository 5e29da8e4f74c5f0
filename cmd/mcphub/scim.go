package main

import (
	"context"
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/auth/scim"
)

const maxSCIMDays = 3650

func newAdminSCIM() *cobra.Command {
	cmd := &cobra.Command{Use: "scim", Short: "Manage the tokens with which identity providers provision accounts", RunE: needsVerb}
	cmd.AddCommand(newSCIMToken(), newSCIMList(), newSCIMRevoke())

	return cmd
}

func withSCIM(cmd *cobra.Command, fn func(context.Context, *scim.Service) error) error {
	return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
		if err := h.OpenSCIM(ctx); err != nil {
			return err
		}

		return fn(ctx, h.SCIM)
	})
}

func newSCIMToken() *cobra.Command {
	var days int

	cmd := &cobra.Command{
		Use: "token PROVIDER", Short: "Create a SCIM token for a provider in sso-providers; it is shown once", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin scim token okta --days 365",
		RunE: func(cmd *cobra.Command, args []string) error {
			if days < 0 || days > maxSCIMDays {
				return core.Errorf(core.Invalid, "days must be between 0 and %d, not %d", maxSCIMDays, days)
			}

			return withSCIM(cmd, func(ctx context.Context, s *scim.Service) error {
				return printSecret(cmd, func() (string, error) {
					return s.CreateToken(ctx, adminActor, args[0], time.Duration(days)*24*time.Hour)
				})
			})
		},
	}
	cmd.Flags().IntVar(&days, "days", 0, "days until the token expires, 0 for no expiration")

	return cmd
}

func newSCIMList() *cobra.Command {
	return &cobra.Command{Use: "list", Short: "List SCIM tokens", Args: cobra.NoArgs, Example: "  mcphub admin scim list",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withSCIM(cmd, func(ctx context.Context, s *scim.Service) error {
				all, err := s.Tokens(ctx, adminActor)
				if err != nil {
					return err
				}

				w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 4, 2, ' ', 0)
				fmt.Fprintln(w, "id\tprovider\tcreated\texpires")

				for _, t := range all {
					expires := "never"
					if !t.Value.Expires.IsZero() {
						expires = t.Value.Expires.Format(time.DateOnly)
					}

					fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", t.Value.ID, t.Value.Provider, t.CreatedAt.Format(time.DateOnly), expires)
				}

				return w.Flush()
			})
		}}
}

func newSCIMRevoke() *cobra.Command {
	return &cobra.Command{Use: "revoke ID", Short: "Revoke a SCIM token", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin scim revoke 0198f000-0000-7000-8000-000000000001",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withSCIM(cmd, func(ctx context.Context, s *scim.Service) error {
				if err := s.RevokeToken(ctx, adminActor, args[0]); err != nil {
					return err
				}

				fmt.Fprintln(cmd.OutOrStdout(), "Revoked the token. Its users and groups stay.")

				return nil
			})
		}}
}
