package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/spf13/cobra"
)

// fitHelp wraps help at the width of the terminal. It does not use the templates of cobra: with them, the linker keeps
// every method of every type, which makes mcpm an eighth larger.
func fitHelp(root *cobra.Command, a *app.App) {
	root.SetUsageFunc(func(c *cobra.Command) error {
		_, err := io.WriteString(c.OutOrStderr(), usage(c, a.IO.HelpWidth()))
		return err
	})
	root.SetHelpFunc(func(c *cobra.Command, _ []string) {
		if text := strings.TrimSpace(cmp.Or(c.Long, c.Short)); text != "" {
			a.IO.Printf("%s\n\n", a.IO.Reflow(text))
		}

		a.IO.Printf("%s", a.IO.Reflow(c.UsageString()))
	})
}

// usage describes the forms, examples, subcommands, and flags of a command.
func usage(c *cobra.Command, width int) string {
	var b strings.Builder

	b.WriteString("Usage:")

	if c.Runnable() {
		fmt.Fprintf(&b, "\n  %s", c.UseLine())
	}

	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\n  %s COMMAND [flags]", c.CommandPath())
	}

	if len(c.Aliases) > 0 {
		fmt.Fprintf(&b, "\n\nAliases:\n  %s", c.NameAndAliases())
	}

	if c.HasExample() {
		fmt.Fprintf(&b, "\n\nExamples:\n%s", c.Example)
	}

	commands := slices.SortedStableFunc(slices.Values(c.Commands()), func(a, b *cobra.Command) int {
		return slices.Index(everyday, a.Name()) - slices.Index(everyday, b.Name())
	})

	for _, group := range c.Groups() {
		fmt.Fprintf(&b, "\n\n%s", group.Title)

		for _, sub := range commands {
			if sub.GroupID == group.ID && (sub.IsAvailableCommand() || sub.Name() == "help") {
				fmt.Fprintf(&b, "\n  %-*s %s", sub.NamePadding(), sub.Name(), sub.Short)
			}
		}
	}

	if c.HasAvailableLocalFlags() {
		fmt.Fprintf(&b, "\n\nFlags:\n%s", strings.TrimRight(c.LocalFlags().FlagUsagesWrapped(width), " \n"))
	}

	if c.HasAvailableInheritedFlags() {
		fmt.Fprintf(&b, "\n\nGlobal flags:\n%s", strings.TrimRight(c.InheritedFlags().FlagUsagesWrapped(width), " \n"))
	}

	if c.HasAvailableSubCommands() {
		b.WriteString("\n\nFor details, run mcpm COMMAND --help or mcpm help TOPIC.\n" +
			"Topics: ranges, permissions, lockfile, workspaces, hosts, sandbox, guard, secrets.")
	}

	b.WriteByte('\n')

	return b.String()
}
