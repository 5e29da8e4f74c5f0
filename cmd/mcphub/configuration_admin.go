package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/spf13/cobra"
)

// configurationAdmin has the flags of mcphub admin configuration.
type configurationAdmin struct {
	namespace string
	comment   string
	replace   bool
}

func newAdminConfiguration() *cobra.Command {
	o := &configurationAdmin{}
	cmd := &cobra.Command{Use: "configuration", Short: "Manage the configuration of enrolled machines", RunE: needsVerb}
	cmd.PersistentFlags().StringVar(&o.namespace, "namespace", "", "the configuration of the organization `NAME` instead of the operator's")

	add := func(use, short, example string, args int, run func(context.Context, *cobra.Command, *notary.Service, []string) error) *cobra.Command {
		sub := &cobra.Command{Use: use, Short: short, Example: "  mcphub admin configuration " + example, Args: cobra.ExactArgs(args),
			RunE: func(cmd *cobra.Command, args []string) error {
				return withNotary(cmd, func(ctx context.Context, _ *app.Hub, s *notary.Service) error { return run(ctx, cmd, s, args) })
			}}
		cmd.AddCommand(sub)

		return sub
	}

	add("show", "Print the current rules", "show --namespace acme", 0, o.show)
	add("history", "Print the revisions as JSON, the newest first", "history", 0, o.history)
	add("code", "Print the code that enrolls a machine", "code", 0, o.code).
		Flags().BoolVar(&o.replace, "replace", false, "make a new code; all machines must enroll again")

	for _, sub := range []*cobra.Command{
		add("set FILE", "Save a new revision", "set configuration.json", 1, o.set),
		add("rollback REVISION", "Save a new revision with the rules of an earlier one", "rollback 3", 1, o.rollback),
	} {
		sub.Flags().StringVar(&o.comment, "comment", "", "the reason as `TEXT`, for the history")
	}

	return cmd
}

func (o *configurationAdmin) show(ctx context.Context, cmd *cobra.Command, s *notary.Service, _ []string) error {
	current, err := s.Configuration(ctx, adminActor, o.namespace)
	if err != nil {
		return err
	}

	return printIndented(cmd, current.Rules)
}

func (o *configurationAdmin) history(ctx context.Context, cmd *cobra.Command, s *notary.Service, _ []string) error {
	list, err := s.ConfigurationHistory(ctx, adminActor, o.namespace, 0, notary.KeptRevisions)
	if err != nil {
		return err
	}

	return printIndented(cmd, list)
}

func (o *configurationAdmin) code(ctx context.Context, cmd *cobra.Command, s *notary.Service, _ []string) error {
	get := s.Configuration
	if o.replace {
		get = s.ReplaceCode
	}

	current, err := get(ctx, adminActor, o.namespace)
	if err != nil {
		return err
	}

	if current.Code == "" {
		return core.Errorf(core.NotFound, "%s has no configuration yet", current.Source).WithHint("mcphub admin configuration set FILE")
	}

	_, err = fmt.Fprintln(cmd.OutOrStdout(), current.Code)

	return err
}

func (o *configurationAdmin) set(ctx context.Context, cmd *cobra.Command, s *notary.Service, args []string) error {
	text, err := input.File(args[0], proof.MaxPolicy)
	if err != nil {
		return core.Errorf(core.Invalid, "%s %v", args[0], err)
	}

	return o.save(ctx, cmd, s, notary.ConfigurationChange{Rules: text, Comment: o.comment})
}

func (o *configurationAdmin) rollback(ctx context.Context, cmd *cobra.Command, s *notary.Service, args []string) error {
	revision, err := strconv.ParseInt(args[0], 10, 64)
	if err != nil || revision < 1 {
		return core.Errorf(core.Invalid, "%.40q is not the number of a revision", args[0]).WithHint("mcphub admin configuration history")
	}

	return o.save(ctx, cmd, s, notary.ConfigurationChange{Restore: revision, Comment: o.comment})
}

func (o *configurationAdmin) save(ctx context.Context, cmd *cobra.Command, s *notary.Service, change notary.ConfigurationChange) error {
	saved, err := s.Configure(ctx, adminActor, o.namespace, change)
	if err == nil {
		_, err = fmt.Fprintf(cmd.OutOrStdout(), "The configuration of %s is at revision %d.\n", saved.Source, saved.Revision)
	}

	return err
}
