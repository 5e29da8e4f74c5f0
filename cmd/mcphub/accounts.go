package main

import (
	"context"
	"fmt"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/spf13/cobra"
)

func newAdminInvite() *cobra.Command {
	return &cobra.Command{Use: "invite ADDRESS", Short: "Email an invitation to sign up, and print its link", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin invite dev@acme.example --base-url https://hub.example.com",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				return printSecret(cmd, func() (string, error) {
					link, err := h.Auth.Registration.Invite(ctx, adminActor, args[0], "")
					if err != nil {
						return "", err
					}

					fmt.Fprintf(cmd.OutOrStdout(), "Invited %s. This link works once, for 7 days:\n", args[0])

					return link, nil
				})
			})
		}}
}

func newAdminSetup() *cobra.Command {
	return &cobra.Command{Use: "setup", Short: "Print a link that creates the first administrator; it works once, for 24 hours", Args: cobra.NoArgs,
		Example: "  mcphub admin setup --base-url https://hub.example.com",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				link, err := h.SetupLink(ctx, h.Config.BaseURL)
				if err != nil {
					return err
				}

				if link == "" {
					return core.Errorf(core.Conflict, "the hub already has an administrator").WithHint("to appoint another: mcphub admin user role NAME admin")
				}

				fmt.Fprintln(cmd.OutOrStdout(), link)

				return nil
			})
		}}
}
