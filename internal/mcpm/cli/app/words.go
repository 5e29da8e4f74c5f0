package app

import (
	"os"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/spf13/cobra"
)

// Join returns sep+s, or "" if s is empty.
func Join(sep, s string) string {
	if s == "" {
		return ""
	}

	return sep + s
}

// StateWord returns the word for a state, or "" for published.
func StateWord(s core.State) string {
	if s == core.Published {
		return ""
	}

	return strings.ReplaceAll(string(s), "_", " ")
}

// Short shortens a text to one line of 60 characters.
func Short(s string) string {
	return human.Fit(progress.Clean(s), 60, "...")
}

// Args checks the number of arguments. what describes them in the error.
func Args(least, most int, what string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		switch {
		case len(args) < least:
			return Usage("%s needs %s", c.CommandPath(), what).WithHint("%s", firstExample(c))
		case most >= 0 && len(args) > most:
			return Usage("%s takes %s; unexpected argument %q", c.CommandPath(), what, args[most]).WithHint("%s", firstExample(c))
		}

		return nil
	}
}

func firstExample(c *cobra.Command) string {
	line, _, _ := strings.Cut(strings.TrimSpace(c.Example), "\n")
	if line == "" {
		return c.CommandPath() + " --help"
	}

	return line
}

func isDir(p string) bool {
	info, err := os.Stat(p)
	return err == nil && info.IsDir()
}
