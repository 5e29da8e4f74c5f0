// Command mcphub is the hub: it serves the registry, fills it from catalogues and mirrors, and looks
// after it. One binary; with no setting at all everything is embedded in one data directory.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/spf13/cobra"
	_ "golang.org/x/crypto/x509roots/fallback" // for containers without certificate authorities
)

func main() {
	sandbox.Init() // does not return in the steps of a sandbox, which are this program too

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	os.Exit(run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// run is the whole program; it returns the exit code.
func run(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
	root := newRoot()
	root.SetArgs(args)
	root.SetIn(in)
	root.SetOut(out)
	root.SetErr(errs)

	ran, err := root.ExecuteContextC(ctx)
	if err == nil {
		return 0
	}

	if errors.Is(err, errSilent) {
		return 1
	}

	fmt.Fprintf(errs, "error: %s\n", printable(err.Error()))

	var e *core.Error
	if errors.As(err, &e) {
		for i, issue := range e.Issues {
			if i == 3 {
				break
			}

			fmt.Fprintf(errs, "  %s: %s\n", progress.Clean(issue.Path), progress.Clean(issue.Message))
		}

		if cause := causeOf(e); cause != "" {
			fmt.Fprintf(errs, "cause: %s\n", printable(cause))
		}

		if e.Hint != "" {
			fmt.Fprintf(errs, "hint: %s\n", printable(e.Hint))
		}

		if e.Kind == core.Invalid || e.Kind == core.Malformed {
			return 2
		}

		return 1
	}

	// An error without a type is cobra's, about flags and arguments.
	fmt.Fprintf(errs, "hint: %s --help\n", ran.CommandPath())

	return 2
}

// causeOf returns the details of a failing dependency, such as its address. Visitors never see them, but operators need
// them.
func causeOf(err error) string {
	var e *core.Error
	if !errors.As(err, &e) || e.Kind != core.Unavailable || e.Err == nil || strings.Contains(err.Error(), e.Err.Error()) {
		return ""
	}

	lines := strings.Split(e.Err.Error(), "\n\t") // pgx has a line for each attempt, with and without TLS

	return strings.Join(slices.Compact(lines), " ")
}

// printable removes control characters from each line. Errors may contain text from catalogs and other registries.
func printable(s string) string {
	lines := strings.Split(s, "\n")
	for i := range lines {
		lines[i] = progress.Clean(lines[i])
	}

	return strings.Join(lines, "\n")
}

// errSilent ends the program with code 1 after everything was said.
var errSilent = errors.New("failed")

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:   "mcphub",
		Short: "A registry for MCP servers",
		Long: `mcphub is a registry for MCP servers with search, security checks and container images.

Start a hub with all data in ./data:

  mcphub serve`,
		SilenceErrors: true,
		SilenceUsage:  true,
		Version:       programVersion(),
	}
	root.SetVersionTemplate("mcphub {{.Version}}\n")
	addConfigFlags(root.PersistentFlags())

	admin := newAdmin()
	root.AddCommand(newServe(), newConfigCmd(), newImport(), newSync(), newScan(), admin, newVersion())
	addTrustCommands(root, admin)
	addAdvisoryCommands(root, admin)
	showSettings(root)

	return root
}

func newVersion() *cobra.Command {
	return &cobra.Command{Use: "version", Short: "Print the version", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		_, err := fmt.Fprintf(cmd.OutOrStdout(), "mcphub %s\n", programVersion())
		return err
	}}
}

// version and commit are set by the linker (see Makefile).
var version, commit = "", ""

func programVersion() string {
	if version != "" {
		return version
	}

	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" && info.Main.Version != "(devel)" {
		return info.Main.Version
	}

	return "0.1.0-dev"
}
