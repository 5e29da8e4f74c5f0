// Command mcphub starts and manages a hub. It only parses commands and prints results; internal/hub/app assembles the hub.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/skillserver"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/lib/checkout"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/spf13/cobra"
	_ "golang.org/x/crypto/x509roots/fallback" // Some containers have no certificate authorities.
)

func main() {
	sandbox.Init() // This does not return if the program was started as a step of a sandbox.
	skillserver.Init()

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

	hide := redactorOf(root)

	fmt.Fprintf(errs, "error: %s\n", printable(hide(err.Error())))

	var e *core.Error
	if errors.As(err, &e) {
		for i, issue := range e.Issues {
			if i == 3 {
				break
			}

			fmt.Fprintf(errs, "  %s: %s\n", progress.Clean(issue.Path), progress.Clean(hide(issue.Message)))
		}

		if cause := app.CauseOf(e); cause != "" {
			fmt.Fprintf(errs, "cause: %s\n", printable(hide(cause)))
		}

		if e.Hint != "" {
			fmt.Fprintf(errs, "hint: %s\n", printable(hide(e.Hint)))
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
	config.AddFlags(root.PersistentFlags())

	admin := newAdmin()
	root.AddCommand(newServe(), newConfigCmd(), newImport(), newSync(), newScan(), newAnalyzers(), admin, newHealth(), newSmoke(), newVerifyReport(), newVersion())
	addTrustCommands(root, admin)
	addAdvisoryCommands(root, admin)
	admin.AddCommand(newAdminIsolated())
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
	v, _ := versionAndCommit()
	return v
}

func versionAndCommit() (string, string) {
	if version != "" {
		return version, commit
	}

	return checkout.Version()
}
