package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/spf13/cobra"
)

// rulesAdmin has the flags of mcphub admin rules.
type rulesAdmin struct {
	namespace  string
	comment    string
	replace    bool
	disconnect bool

	onlyMachines bool // It is mcphub admin configuration, which sees the rules as enrolled machines do.
}

// newAdminConfiguration makes the command of earlier releases, which stays for scripts.
func newAdminConfiguration() *cobra.Command {
	cmd := newAdminRules(&rulesAdmin{onlyMachines: true})
	cmd.Use = "configuration"
	cmd.Hidden = true

	return cmd
}

func newAdminRules(o *rulesAdmin) *cobra.Command {
	cmd := &cobra.Command{Use: "rules", Short: "Manage the rules of the hub or of an organization", RunE: needsVerb}
	cmd.PersistentFlags().StringVar(&o.namespace, "namespace", "", "the rules of the organization `NAME` instead of the hub's")

	add := func(use, short, example string, args int, run func(context.Context, *cobra.Command, *notary.Service, []string) error) *cobra.Command {
		sub := &cobra.Command{Use: use, Short: short, Example: "  mcphub admin rules " + example, Args: cobra.ExactArgs(args),
			RunE: func(cmd *cobra.Command, args []string) error {
				return withNotary(cmd, func(ctx context.Context, _ *app.Hub, s *notary.Service) error { return run(ctx, cmd, s, args) })
			}}
		cmd.AddCommand(sub)

		return sub
	}

	add("show", "Print the current rules", "show --namespace acme", 0, o.show)
	add("history", "Print the revisions as JSON, the newest first", "history", 0, o.history)

	code := add("code", "Print the code that enrolls a machine", "code", 0, o.code)
	code.Flags().BoolVar(&o.replace, "replace", false, "make a new code; machines with mcpm 0.4 or later stay enrolled")
	code.Flags().BoolVar(&o.disconnect, "disconnect", false, "make a new code, with which all machines must enroll again")

	for _, sub := range []*cobra.Command{
		add("set FILE", "Save a new revision", "set rules.json", 1, o.set),
		add("rollback REVISION", "Save a new revision with the rules of an earlier one", "rollback 3", 1, o.rollback),
	} {
		sub.Flags().StringVar(&o.comment, "comment", "", "the reason as `TEXT`, for the history")
	}

	return cmd
}

func (o *rulesAdmin) show(ctx context.Context, cmd *cobra.Command, s *notary.Service, _ []string) error {
	d, err := s.Edit(ctx, adminActor, o.namespace)
	if err != nil {
		return err
	}

	return printIndented(cmd, o.partOf(d.Current))
}

func (o *rulesAdmin) partOf(r *proof.Rules) json.RawMessage {
	if o.onlyMachines {
		return core.JSON(r.ForMachines())
	}

	return core.JSON(r)
}

func (o *rulesAdmin) history(ctx context.Context, cmd *cobra.Command, s *notary.Service, _ []string) error {
	d, err := s.Edit(ctx, adminActor, o.namespace)
	if err != nil {
		return err
	}

	revisions, err := s.Revisions(ctx, d, 0, notary.KeptRevisions)
	if err != nil {
		return err
	}

	list := []wire.RulesRevision{}

	for _, r := range revisions {
		r.Rules = o.partOf(r.Parsed)
		list = append(list, r.RulesRevision)
	}

	return printIndented(cmd, list)
}

func (o *rulesAdmin) code(ctx context.Context, cmd *cobra.Command, s *notary.Service, _ []string) error {
	return printSecret(cmd, func() (string, error) { return o.enrollmentCode(ctx, s) })
}

func (o *rulesAdmin) enrollmentCode(ctx context.Context, s *notary.Service) (string, error) {
	get := s.Configuration

	switch {
	case o.disconnect, o.replace && o.onlyMachines:
		get = s.ReplaceCode
	case o.replace:
		get = s.RotateCode
	}

	current, err := get(ctx, adminActor, o.namespace)
	if err != nil {
		return "", err
	}

	if current.Code == "" {
		return "", core.Errorf(core.NotFound, "%s has no rules for machines yet", current.Source).WithHint("mcphub admin rules set FILE")
	}

	return string(current.Code), nil
}

func (o *rulesAdmin) set(ctx context.Context, cmd *cobra.Command, s *notary.Service, args []string) error {
	text, err := input.File(args[0], proof.MaxRules)
	if err != nil {
		return core.Errorf(core.Invalid, "%s %v", args[0], err)
	}

	return o.save(ctx, cmd, s, wire.RulesChange{Rules: text, Comment: o.comment})
}

func (o *rulesAdmin) rollback(ctx context.Context, cmd *cobra.Command, s *notary.Service, args []string) error {
	invalid := core.Errorf(core.Invalid, "%.40q is not the number of a revision", args[0]).WithHint("mcphub admin rules history")

	revision, err := strconv.ParseInt(args[0], 10, 64)
	if err != nil {
		return invalid
	}

	if revision < 1 {
		return invalid
	}

	return o.save(ctx, cmd, s, wire.RulesChange{Restore: revision, Comment: o.comment})
}

func (o *rulesAdmin) save(ctx context.Context, cmd *cobra.Command, s *notary.Service, change wire.RulesChange) error {
	save := s.SetRules
	sentence := "The rules of %s are at revision %d.\n"

	if o.onlyMachines {
		save = s.Configure
		sentence = "The configuration of %s is at revision %d.\n"
	}

	saved, err := save(ctx, adminActor, o.namespace, change)
	if err != nil {
		return err
	}

	_, err = fmt.Fprintf(cmd.OutOrStdout(), sentence, saved.Source, saved.Revision)

	return err
}
