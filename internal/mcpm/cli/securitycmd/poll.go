package securitycmd

import (
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/spf13/cobra"
)

// NewPoll makes the command with which a running server asks for recalls in a process of its own.
func NewPoll(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     app.PollCommand + " URL",
		Short:   "Ask a hub for recalls",
		Example: "  mcpm " + app.PollCommand + " https://hub.example.com",
		Hidden:  true,
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.Admission().Poll(c.Context(), args[0])
		},
	}
}
