package main

import (
	"context"
	"fmt"

	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/spf13/cobra"
)

func newAdminInvite() *cobra.Command {
	return &cobra.Command{Use: "invite ADDRESS", Short: "Email an invitation to sign up, and print its link", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin invite dev@acme.example --base-url https://hub.example.com",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				link, err := h.Auth.Invite(ctx, adminActor, args[0], "")
				if err != nil {
					return err
				}

				fmt.Fprintf(cmd.OutOrStdout(), "Invited %s. This link works once, for 7 days:\n%s\n", args[0], link)

				return nil
			})
		}}
}

func newUserResetMFA() *cobra.Command {
	return &cobra.Command{Use: "reset-mfa NAME", Short: "Remove the second factors of an account and end its sessions", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin user reset-mfa acme",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				a, err := h.Store.Account(ctx, args[0])
				if err != nil {
					return err
				}

				if err := h.Auth.ResetMFA(ctx, adminActor, a); err != nil {
					return err
				}

				fmt.Fprintf(cmd.OutOrStdout(), "Removed the passkeys, authenticator app, and recovery codes of %s.\n", a.Name)

				return nil
			})
		}}
}
