package securitycmd

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/spf13/cobra"
)

// maxRoot is the maximum size of a file with a trust root.
const maxRoot = 1 << 20

// NewTrust makes mcpm trust and its subcommands.
func NewTrust(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "trust",
		Short: "Show and manage the trusted keys of a hub",
		Long: "Shows the identity of the hub, its trust root, the newest checkpoint of its transparency log that this\n" +
			"machine has seen, and your policies. mcpm trusts the first root that a hub sends, and then only its successors.",
		Example: "  mcpm trust\n  mcpm trust add root.json\n  mcpm trust policy --namespace acme policy.json",
		Args:    app.Args(0, 0, "no argument, or one of add, reset, and policy"),
		RunE:    func(c *cobra.Command, _ []string) error { return showTrust(c.Context(), a) },
	}
	c.AddCommand(newAdd(a), newReset(a), newPolicy(a))

	return c
}

type statusJSON struct {
	Hub         string   `json:"hub"`
	Identity    string   `json:"identity,omitempty"`
	RootVersion int      `json:"rootVersion,omitempty"`
	Checkpoint  string   `json:"checkpoint,omitempty"`
	Policies    []string `json:"policies"` // Policies holds the files that have one.
}

func showTrust(ctx context.Context, a *app.App) error {
	s, err := a.Settings()
	if err != nil {
		return err
	}

	root, err := a.TrustRoot(ctx, s.Registry, true)
	if err != nil && core.KindOf(err) != core.NotFound {
		return err
	}

	head, err := a.TrustStore().Checkpoint(s.Registry)
	if err != nil {
		return err
	}

	status := statusJSON{Hub: s.Registry, Policies: []string{}}
	rows := [][2]string{{"hub", s.Registry}}

	switch {
	case root != nil:
		status.Identity = root.Origin
		status.RootVersion = root.Version
		rows = append(rows, [2]string{"identity", root.Origin},
			[2]string{"trust root", fmt.Sprintf("version %d, from %s", root.Version, proof.ShowTime(root.Created))})
	case a.Offline:
		rows = append(rows, [2]string{"identity", "not known yet"})
	default:
		rows = append(rows, [2]string{"identity", "none: the hub has no transparency log"})
	}

	if head != nil {
		status.Checkpoint = head.String()
		rows = append(rows, [2]string{"checkpoint", core.Count(head.Tree.N, "entry", "entries") + ", from " + proof.ShowTime(head.Time)})
	}

	for i, p := range s.Policies {
		if i == 0 || p.Source != s.Policies[i-1].Source {
			status.Policies = append(status.Policies, p.Source)
			rows = append(rows, [2]string{"policy", p.Source})
		}
	}

	if a.JSON {
		app.PrintJSON(a.IO, status)
		return nil
	}

	for _, row := range rows {
		a.IO.Printf("%s%s\n", a.IO.Dim(fmt.Sprintf("%-12s", row[0])), progress.Clean(row[1]))
	}

	return nil
}

// readUserFile returns the text of a file that the user named.
func readUserFile(a *app.App, file string, limit int64) ([]byte, error) {
	path := file
	if !filepath.IsAbs(path) {
		path = filepath.Join(a.Dir, path)
	}

	text, err := input.File(path, limit)
	if err != nil {
		return nil, app.Usage("%s %v", file, err)
	}

	return text, nil
}

func newAdd(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "add FILE",
		Short: "Trust a root that you got from the operator of the hub",
		Long: "Trusts the root in a file, so that mcpm does not have to trust the first answer of the " +
			"hub. The operator writes\nthe file with mcphub admin trust root.",
		Example: "  mcpm trust add root.json\n  mcpm trust add root.json --registry https://hub.example.com",
		Args:    app.Args(1, 1, "a file with a trust root"),
		RunE: func(_ *cobra.Command, args []string) error {
			s, err := a.Settings()
			if err != nil {
				return err
			}

			text, err := readUserFile(a, args[0], maxRoot)
			if err != nil {
				return err
			}

			root, err := proof.ParseRoot(text)
			if err != nil {
				return proof.Broken("%s: %v", args[0], err).WithHint("ask the operator for the output of mcphub admin trust root")
			}

			if err := a.TrustStore().Pin(s.Registry, root); err != nil {
				return err
			}

			if a.JSON {
				app.PrintJSON(a.IO, map[string]string{"hub": s.Registry, "identity": root.Origin})
			}

			a.IO.Notef("Trusted %s for %s.\n", root.Origin, s.Registry)

			return nil
		},
	}
}

func newReset(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "reset",
		Short: "Accept a hub that was set up again or restored",
		Long: "Forgets the trust root and the checkpoints of the hub, and trusts its next root, rules, and recalls. It then\n" +
			"replaces the proofs that the hub has lost in the lockfiles of all projects on this machine. Recalls stay in force.\n\n" +
			"An attack looks the same as a new hub, so ask the operator first.",
		Example: "  mcpm trust reset\n  mcpm trust reset --registry http://localhost:8080",
		Args:    app.Args(0, 0, "no argument; use --registry URL for another hub"),
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.Settings()
			if err != nil {
				return err
			}

			if err := a.TrustStore().Reset(s.Registry); err != nil {
				return err
			}

			a.IO.Notef("Forgot the keys and the log of %s. To see its new identity: mcpm trust --registry %[1]s\n", s.Registry)

			done := &repair{app: a, Hub: s.Registry}
			if err := done.run(c.Context()); err != nil {
				return err
			}

			if a.JSON {
				app.PrintJSON(a.IO, done)
			}

			return nil
		},
	}
}
