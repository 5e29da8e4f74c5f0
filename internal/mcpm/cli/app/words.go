package app

import (
	"fmt"
	"os"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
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
	s = progress.Clean(s)
	if r := []rune(s); len(r) > 60 {
		return string(r[:57]) + "..."
	}

	return s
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

// Size formats a number of bytes with decimal units.
func Size(n int64) string {
	switch {
	case n >= 1_000_000_000:
		return fmt.Sprintf("%.1f GB", float64(n)/1e9)
	case n >= 1_000_000:
		return fmt.Sprintf("%.1f MB", float64(n)/1e6)
	}

	return fmt.Sprintf("%d kB", (n+999)/1000)
}
