package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
)

func newUserUnlink() *cobra.Command {
	var (
		issuer    string
		newPerson bool
	)

	cmd := &cobra.Command{Use: "unlink NAME", Short: "Unlink a user who was deleted or recreated at their identity provider", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin user unlink eva\n  mcphub admin user unlink eva --new-person",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				a, err := h.Store.Account(ctx, args[0])
				if err != nil {
					return err
				}

				links := sso.New(sso.Config{Store: h.Store, Auth: h.Auth, Now: app.Now}) // Commands do not open the providers.

				change, done := links.Release, fmt.Sprintf("Unlinked %s. The provider's user with the address %s can sign in to it within 7 days.", a.Name, a.Email)
				if newPerson {
					change, done = links.Retire, fmt.Sprintf("Disabled %s and removed its email address. The new person can sign in to a new account.", a.Name)
				}

				if err := change(ctx, adminActor, a, issuer); err != nil {
					return err
				}

				fmt.Fprintln(cmd.OutOrStdout(), done)

				return nil
			})
		}}
	cmd.Flags().StringVar(&issuer, "issuer", "", "the provider's issuer URL, if the account has several providers")
	cmd.Flags().BoolVar(&newPerson, "new-person", false, "another person has the email address now: disable the account and remove its address")

	return cmd
}
