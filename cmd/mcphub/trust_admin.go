package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/hub/security/notary/rebuild"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// withNotary is withHub for commands that need the notary.
func withNotary(cmd *cobra.Command, fn func(context.Context, *app.Hub, *notary.Service) error) error {
	return withHub(cmd, func(ctx context.Context, h *app.Hub) error {
		s, err := notary.New(ctx, notary.Config{Store: h.Store, Registry: h.Registry, Log: slog.New(slog.DiscardHandler), Now: app.Now})
		if err != nil {
			return err
		}

		return fn(ctx, h, s)
	})
}

func newAdminTrust() *cobra.Command {
	cmd := &cobra.Command{Use: "trust", Short: "Manage the keys and the transparency log", RunE: needsVerb}
	cmd.AddCommand(newTrustRoot(), newTrustRotate(), newTrustLog(), newTrustCheck())

	return cmd
}

func newTrustRoot() *cobra.Command {
	return &cobra.Command{
		Use: "root", Short: "Print the trust root, for mcpm trust add", Args: cobra.NoArgs, Example: "  mcphub admin trust root > root.json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withNotary(cmd, func(ctx context.Context, _ *app.Hub, s *notary.Service) error {
				root, _, err := s.Roots(ctx)
				if err == nil {
					_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s\n", root.Bytes())
				}

				return err
			})
		},
	}
}

func newTrustRotate() *cobra.Command {
	var (
		r            notary.Rotation
		old, saveKey string
	)

	cmd := &cobra.Command{
		Use: "rotate", Short: "Replace the keys of the hub", Args: cobra.NoArgs,
		Long: "Replace the root key and the signing key. The old root key signs the new trust root, so clients and witnesses follow by themselves. " +
			"Running hubs use the new key at once.",
		Example: "  mcphub admin trust rotate\n  mcphub admin trust rotate --save-root-key root-2.pem\n  mcphub admin " +
			"trust rotate --revoke --root-key root-2.pem --save-root-key root-3.pem",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if old != "" {
				key, err := notary.ReadKey(old)
				if err != nil {
					return core.Errorf(core.Invalid, "--root-key %s: %v", old, err)
				}

				r.RootKey = key
			}

			return withNotary(cmd, func(ctx context.Context, h *app.Hub, s *notary.Service) error {
				root, err := s.RotateSaving(ctx, adminActor, r, saveKey)
				if err != nil {
					return err
				}

				fmt.Fprintf(cmd.OutOrStdout(), "%s now has version %d of its trust root.\n", root.Origin, root.Version)

				if saveKey != "" {
					fmt.Fprintf(cmd.OutOrStdout(), "The root key is only in %s. The next rotation needs it.\n", saveKey)
				}

				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&r.Revoke, "revoke", false, "make all signatures of the old keys invalid, after a leak")
	cmd.Flags().StringVar(&old, "root-key", "", "`FILE` with the current root key, if it is not in the database")
	cmd.Flags().StringVar(&saveKey, "save-root-key", "", "save the new root key in a `FILE` instead of the database")

	return cmd
}

func newTrustLog() *cobra.Command {
	var (
		restricted bool
		from       int64
	)

	cmd := &cobra.Command{
		Use: "log", Short: "Print the entries of the transparency log as JSON lines", Args: cobra.NoArgs,
		Example: "  mcphub admin trust log --from 1000\n  mcphub admin trust log --restricted",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withNotary(cmd, func(ctx context.Context, h *app.Hub, s *notary.Service) error {
				if err := s.CatchUp(ctx); err != nil {
					return err
				}

				for {
					entries, err := s.Entries(ctx, adminActor, restricted, from)
					if err != nil {
						return err
					}

					if len(entries) == 0 {
						return nil
					}

					for _, e := range entries {
						if _, err := fmt.Fprintf(cmd.OutOrStdout(), "{\"index\":%d,\"entry\":%s}\n", from, e); err != nil {
							return err
						}

						from++
					}
				}
			})
		},
	}
	cmd.Flags().BoolVar(&restricted, "restricted", false, "print the log of what is not public")
	cmd.Flags().Int64Var(&from, "from", 0, "index of the first entry")

	return cmd
}

func newTrustCheck() *cobra.Command {
	return &cobra.Command{
		Use: "check SERVER VERSION", Short: "Look for attestations of a version, rebuild it, and print the result", Args: cobra.ExactArgs(2),
		Long:    "Do now what the next scan would do, as far as the settings sigstore-root and rebuild turn it on. The result is stored, and printed as JSON.",
		Example: "  mcphub admin trust check @acme/db 1.2.0 --sigstore-root trusted_root.json --rebuild",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withNotary(cmd, func(ctx context.Context, h *app.Hub, s *notary.Service) error {
				evidence, err := h.CheckProvenance(ctx, s, args[0], args[1])
				if err != nil {
					return err
				}

				return printIndented(cmd, evidence)
			})
		},
	}
}

func printIndented(cmd *cobra.Command, value any) error {
	out := json.NewEncoder(cmd.OutOrStdout())
	out.SetIndent("", "  ")

	return out.Encode(value)
}

func newAdminPolicy() *cobra.Command {
	return &cobra.Command{
		Use: "policy [FILE]", Short: "Show or replace the policy for all uploads and installs", Args: cobra.MaximumNArgs(1),
		Hidden:  true, // It stays for scripts. mcphub admin rules does its job.
		Long:    "Show the policy of the hub. With a file, replace it; a file with [] removes it.",
		Example: "  mcphub admin policy\n  mcphub admin policy policy.json",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withNotary(cmd, func(ctx context.Context, h *app.Hub, s *notary.Service) error {
				if len(args) == 0 {
					p, err := s.Policy(ctx, adminActor, "")
					if err != nil {
						return err
					}

					return printIndented(cmd, p.Rules)
				}

				text, err := input.File(args[0], proof.MaxPolicy)
				if err != nil {
					return core.Errorf(core.Invalid, "%s %v", args[0], err)
				}

				if _, err = s.SetPolicy(ctx, adminActor, "", text); err == nil {
					fmt.Fprintln(cmd.OutOrStdout(), "Saved the policy of the hub.")
				}

				return err
			})
		},
	}
}

func addTrustCommands(root, admin *cobra.Command) {
	root.AddCommand(newWitness(), &cobra.Command{Use: app.RebuildStep, Short: "Run a step of a rebuild", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return rebuild.Step(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout())
		}})
	admin.AddCommand(newAdminTrust(), newAdminRules(&rulesAdmin{}), newAdminPolicy(), newAdminConfiguration())
}
