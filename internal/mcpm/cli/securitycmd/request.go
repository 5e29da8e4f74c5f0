package securitycmd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/spf13/cobra"
)

// NewRequest makes mcpm request.
func NewRequest(a *app.App) *cobra.Command {
	var reason string

	c := &cobra.Command{
		Use:   "request [NAME[@VERSION]]",
		Short: "Ask for the approval of a server",
		Long: "Asks your organization or the operator of the hub to approve a server that their policy refuses. You get a\n" +
			"notification when they decide. Without a name, it lists your requests. You must be signed in.",
		Example: "  mcpm request @acme/postgres@1.2.0 --reason \"For the monthly reports\"\n  mcpm request",
		Args:    app.Args(0, 1, "at most one server"),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listRequests(c.Context(), a)
			}

			return request(c.Context(), a, args[0], reason)
		},
	}
	c.Flags().StringVar(&reason, "reason", "", "the `TEXT` that tells the approver why you need it")

	return c
}

// OfferRequest asks on a terminal whether to request the server that a command has refused. The command has failed in any case.
func OfferRequest(ctx context.Context, a *app.App, ran *cobra.Command, refusal error) {
	unapproved, ok := errors.AsType[*proof.UnapprovedError](refusal)
	canRequest := ok && !unapproved.Recalled && !errors.Is(refusal, managed.ErrSessionEnded) && !a.Offline
	canAsk := a.IO.Interactive() && !a.JSON

	if !canRequest || !canAsk || !slices.Contains([]string{"install", "update", "try"}, ran.Name()) {
		return
	}

	if yes, _ := ran.Flags().GetBool("yes"); yes {
		return
	}

	if answer, err := a.IO.Choose(ctx, "Request approval now? [y/N]", "ny"); err != nil || answer != 'y' {
		return
	}

	if err := request(ctx, a, unapproved.Ref(), ""); err != nil {
		app.Report(a.IO, err, false)
	}
}

// approvalClient returns the client for approval requests. It prefers an enrolled hub that requires approval, since the user may
// not have configured that hub.
func approvalClient(a *app.App) (*wire.Client, error) {
	for _, s := range a.Managed().States() {
		if a.Registry == "" && s.Issued != nil && s.Issued.Configuration.RequiresApproval() {
			return a.ClientAt(s.Hub)
		}
	}

	return a.Client()
}

func request(ctx context.Context, a *app.App, ref, reason string) error {
	c, err := approvalClient(a)
	if err != nil {
		return err
	}

	if reason == "" && a.IO.Interactive() && !a.JSON {
		if reason, err = a.IO.Line(ctx, "Why do you need it?", ""); err != nil {
			return err
		}
	}

	if strings.TrimSpace(reason) == "" {
		return app.Usage("a request needs a reason").WithHint("add --reason, and say why you need the server")
	}

	wish := wire.ServerWish{Reason: reason}
	wish.Server, wish.Version = proof.SplitVersion(ref)

	made, err := c.RequestServer(ctx, wish)
	if err != nil {
		return err
	}

	if a.JSON {
		app.PrintJSON(a.IO, made)
		return nil
	}

	for _, r := range made.Requests {
		a.IO.Printf("%s\n", progress.Clean("Asked "+r.List+" to approve "+strings.TrimSpace(r.Server+" "+r.Version)+"."))
	}

	a.IO.Notef("To see the answer: mcpm request\n")

	return nil
}

func listRequests(ctx context.Context, a *app.App) error {
	c, err := approvalClient(a)
	if err != nil {
		return err
	}

	all, err := c.ServerRequests(ctx)
	if err != nil {
		return err
	}

	table := &term.Table{Head: []string{"SERVER", "VERSION", "APPROVER", "ASKED", "STATE", "ANSWER"}, Flex: []int{5}}

	for _, r := range all.Requests {
		if r.State == wire.RequestApproved {
			r.State += " until " + r.Until
		}

		table.Row(r.Server, r.Version, r.List, r.CreatedAt.UTC().Format(time.DateOnly), r.State, r.Answer)
	}

	switch {
	case a.JSON:
		app.PrintJSON(a.IO, all)
	case table.Len() == 0:
		a.IO.Printf("You have no requests.\n")
	default:
		table.Print(a.IO)
	}

	if all.More {
		a.IO.Notef("Older requests are at %s/account/requests\n", c.Base())
	}

	return nil
}
