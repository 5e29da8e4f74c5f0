package app

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/spf13/cobra"
)

func (a *App) newManager() *managed.Manager {
	return &managed.Manager{
		Home:   a.Store,
		Files:  []string{a.EnrollmentFile},
		Former: a.FormerEnrollment,
		Named:  a.Getenv(managed.FileVariable),
		Now:    a.Now,
		Report: a.IO,
		Client: func(hub string) (*wire.Client, error) {
			if a.Offline {
				return nil, core.Errorf(core.Unavailable, "the rules come from %s, and --offline is set", hub).WithHint("run it again without --offline")
			}

			return wire.NewClient(hub, wire.ClientOptions{
				HTTP:      a.HTTP,
				UserAgent: a.UserAgent(),
				Attempts:  1,
				Trace:     a.IO.Request,
			})
		},
		Personal: a.personalClient,
		Root: func(ctx context.Context, hub string, c *wire.Client) (*proof.Root, error) {
			return a.TrustStore().Root(ctx, hub, c)
		},
	}
}

// UpdateManaged gets the current configuration for commands that change or check what is installed. It must be called before the
// settings are read, which include its policies.
func (a *App) UpdateManaged(ctx context.Context, c *cobra.Command) {
	commands := []string{"install", "ci", "update", "outdated", "try", "rollback", "migrate", "status", "doctor", "rules"}
	if c.Parent() == c.Root() && slices.Contains(commands, c.Name()) {
		_ = a.Managed().Update(ctx, managed.InCommand) // After a failure, the stored configuration applies until its grace period ends.
	}
}

// ProfileFlag adds --profile to a command that starts servers. If the command starts several, servers that lack the profile use
// their usual values.
func (a *App) ProfileFlag(c *cobra.Command, several bool) {
	usage := "use the values of the profile `NAME` (mcpm config)"
	if several {
		usage = "use the values of the profile `NAME` for the servers that have it"
	}

	c.Flags().StringVar(&a.profile, "profile", "", usage)

	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		a.profileOptional = several
		if several && a.profile != "" {
			if err := a.checkProfile(); err != nil {
				return err
			}
		}

		return run(c, args)
	}
}

// checkProfile fails if no server has the profile, so that a typing error does not start all with their usual values.
func (a *App) checkProfile() error {
	h, err := a.Store()
	if err != nil {
		return err
	}

	all, err := h.AllValues()
	if err != nil {
		return err
	}

	if a.profile == store.DefaultProfile || slices.ContainsFunc(all, func(v store.Stored) bool {
		profile, _ := store.SplitProfileKey(v.Input)
		return profile == a.profile
	}) {
		return nil
	}

	return core.Errorf(core.NotFound, "no server has the profile %.60q", a.profile).WithHint("to list those of a server: mcpm config NAME --profiles")
}
