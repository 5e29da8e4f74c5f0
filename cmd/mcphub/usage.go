package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"
)

// whichHub are the settings that say which hub a command is about: those that help shows where not all apply.
var whichHub = []string{"config", "data", "database", "blobs", "search", "vectors", "log-level"}

// showSettings makes the help of each command show the settings that apply to it: all where a hub is started, those that
// say which hub is meant where one is worked on, none elsewhere. All are taken everywhere.
func showSettings(root *cobra.Command) {
	settings := root.PersistentFlags()
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages", fmt.Sprintf(".FlagUsagesWrapped %d", helpWidth())))
	usage := root.UsageFunc()
	root.SetUsageFunc(func(c *cobra.Command) error {
		wanted, note := settingsOf(c)

		settings.VisitAll(func(f *pflag.Flag) { f.Hidden = !wanted(f.Name) })

		err := usage(c)
		if err == nil && note != "" {
			_, err = fmt.Fprintf(c.OutOrStderr(), "\n%s\n", note)
		}

		return err
	})
}

// helpWidth is the width of the terminal, but at most 100 columns.
func helpWidth() int {
	width, _, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil || width < 40 {
		return 80
	}

	return min(width, 100)
}

func settingsOf(c *cobra.Command) (wanted func(string) bool, note string) {
	top := c
	for top.HasParent() && top.Parent().HasParent() {
		top = top.Parent()
	}

	switch top.Name() {
	case "serve", "config":
		return func(string) bool { return true }, ""
	case "import", "admin":
		return func(name string) bool {
			if name == "secret-output" {
				return slices.Contains([]string{"key", "token", "invite", "setup", "code"}, c.Name())
			}

			return slices.Contains(whichHub, name) || (strings.Contains(c.CommandPath(), " backup") && strings.HasPrefix(name, "backup-"))
		}, "For all settings, run mcphub serve --help."
	case "health":
		return func(name string) bool {
			return slices.Contains([]string{"config", "data", "addr", "metrics-addr"}, name)
		}, ""
	case "sync":
		return func(name string) bool {
			return slices.Contains(whichHub, name) || name == "allow-private-networks"
		}, "For all settings, run mcphub serve --help."
	case c.Root().Name():
		return func(string) bool { return false }, "For all settings, run mcphub serve --help. For their values, run mcphub config."
	}

	return func(string) bool { return false }, ""
}
