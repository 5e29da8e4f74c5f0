package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
)

func newAdminNamespace() *cobra.Command {
	var move, share bool

	cmd := &cobra.Command{
		Use: "namespace SCOPE ACCOUNT", Short: "Assign a namespace to an account, hand it over, or share it", Args: cobra.ExactArgs(2),
		Long:    "Assign a free namespace to a person or organization. This also approves a name that resembles that of a known maker.",
		Example: "  mcphub admin namespace io.github.acme acme\n  mcphub admin namespace io.github.acme heir --move",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) (err error) {
				var renamed string

				switch {
				case move:
					renamed, err = h.Ownership.HandOver(ctx, adminActor, args[0], args[1])
				case share:
					err = h.Ownership.Share(ctx, adminActor, args[0], args[1], core.Maintainer)
				default:
					err = h.Ownership.ClaimNamespace(ctx, adminActor, args[0], args[1])
				}

				if renamed != "" {
					fmt.Fprintf(cmd.OutOrStdout(), "The account that had this name is now called %s.\n", renamed)
				}

				if err == nil {
					fmt.Fprintf(cmd.OutOrStdout(), "%s can now publish to %s.\n", args[1], args[0])
				}

				return err
			})
		},
	}
	cmd.Flags().BoolVar(&move, "move", false, "take it from its owner, with its servers; an account of that name is renamed")
	cmd.Flags().BoolVar(&share, "share", false, "keep its owner, and make the account a maintainer")
	cmd.MarkFlagsMutuallyExclusive("move", "share")

	return cmd
}

func newAdminMember() *cobra.Command {
	var (
		role   string
		remove bool
	)

	cmd := &cobra.Command{
		Use: "member ORGANIZATION ACCOUNT", Short: "Add a member to an organization, change their role, or remove them", Args: cobra.ExactArgs(2),
		Example: "  mcphub admin member acme heir --role owner\n  mcphub admin member acme leaver --remove",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) (err error) {
				result := "has the role " + role + " in"
				if remove {
					result = "is no longer a member of"
					err = h.Ownership.RemoveMember(ctx, adminActor, args[0], args[1])
				} else {
					err = h.Ownership.AddMember(ctx, adminActor, args[0], args[1], core.MemberRole(role))
				}

				if err == nil {
					fmt.Fprintf(cmd.OutOrStdout(), "%s %s %s.\n", args[1], result, args[0])
				}

				return err
			})
		},
	}
	cmd.Flags().StringVar(&role, "role", "", "owner, maintainer, publisher, reader, auditor, or approver")
	cmd.Flags().BoolVar(&remove, "remove", false, "remove the member")
	cmd.MarkFlagsOneRequired("role", "remove")
	cmd.MarkFlagsMutuallyExclusive("role", "remove")

	return cmd
}

func newServerMove() *cobra.Command {
	return &cobra.Command{
		Use: "move NAME NEW-NAME", Short: "Rename a server, or transfer it to another namespace", Args: cobra.ExactArgs(2),
		Example: "  mcphub admin server move @leaver/db @acme/db",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				if _, err := h.Ownership.MoveServer(ctx, adminActor, args[0], args[1]); err != nil {
					return err
				}

				fmt.Fprintf(cmd.OutOrStdout(), "%s is now %s. The old name keeps working.\n", args[0], args[1])

				return nil
			})
		},
	}
}

func newUserRename() *cobra.Command {
	return &cobra.Command{
		Use: "rename NAME NEW-NAME", Short: "Rename a person or organization with its servers", Args: cobra.ExactArgs(2),
		Example: "  mcphub admin user rename acme globex",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
				if err := h.Ownership.RenameAccount(ctx, adminActor, args[0], args[1]); err != nil {
					return err
				}

				fmt.Fprintf(cmd.OutOrStdout(), "%s is now %s. The old name keeps working.\n", args[0], args[1])

				return nil
			})
		},
	}
}
