package securitycmd

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/spf13/cobra"
)

func newPolicy(a *app.App) *cobra.Command {
	var (
		namespace string
		operator  bool
	)

	c := &cobra.Command{
		Use:    "policy [FILE]",
		Hidden: true, // It stays for scripts. mcpm rules set does its job.
		Short:  "Show or replace a policy on the hub",
		Long: "Shows the policy of an organization or of the whole hub. With a file, it replaces that policy; a file with []\n" +
			"removes it. Your own policy is in .mcpmrc.",
		Example: "  mcpm trust policy --namespace acme\n  mcpm trust policy --namespace acme policy.json\n  mcpm trust policy --operator policy.json",
		Args:    app.Args(0, 1, "at most one file with a policy"),
		RunE: func(c *cobra.Command, args []string) error {
			if operator == (namespace != "") {
				return app.Usage("choose one policy").WithHint("use --namespace NAME for an organization, or --operator for the whole hub")
			}

			p, err := getOrSetPolicy(c.Context(), a, namespace, args)
			if err != nil {
				return err
			}

			switch {
			case a.JSON:
				app.PrintJSON(a.IO, p)
			case len(args) == 0:
				app.PrintJSON(a.IO, p.Rules)
			default:
				a.IO.Notef("Saved the policy of %s.\n", progress.Clean(p.Source))
			}

			return nil
		},
	}
	c.Flags().StringVar(&namespace, "namespace", "", "the `NAME` of an organization that you manage")
	c.Flags().BoolVar(&operator, "operator", false, "the policy of the whole hub, for administrators")

	return c
}

func getOrSetPolicy(ctx context.Context, a *app.App, namespace string, files []string) (*wire.HubPolicy, error) {
	c, err := a.Client()
	if err != nil {
		return nil, err
	}

	if len(files) == 0 {
		return c.Policy(ctx, namespace)
	}

	text, err := readUserFile(a, files[0], proof.MaxPolicy)
	if err != nil {
		return nil, err
	}

	policies, err := proof.ParsePolicies(text, files[0])
	if err != nil {
		return nil, err
	}

	return c.SetPolicy(ctx, namespace, core.JSON(append([]*proof.Policy{}, policies...)))
}
