package main

import (
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/smoke"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

func newSmoke() *cobra.Command {
	var (
		o      smoke.Options
		asJSON bool
	)

	cmd := &cobra.Command{
		Use: "smoke URL", Short: "Check a deployed hub from outside", Args: cobra.ExactArgs(1),
		Long: "Check what the users of a hub need: readiness, version, base-url, APIs, pages, search, the transparency log, a download, and /mcp, " +
			"and that /metrics is not public. It changes nothing, unless you use --publish. It exits with 1 if a check fails. " +
			"On a hub that requires sign-in, it uses the key in MCPM_TOKEN, or else skips the checks that need an account.",
		Example: "  mcphub smoke https://hub.example.com\n  mcphub smoke https://hub.example.com --expect-version 1.4.2 --wait 5m --strict\n" +
			"  MCPM_TOKEN=KEY mcphub smoke https://staging.example.com --publish acme",
		RunE: func(cmd *cobra.Command, args []string) error {
			out := cmd.OutOrStdout()

			// The settings of a hub on this machine do not apply to another one.
			o.URL = args[0]
			o.Key = input.Pasted(os.Getenv("MCPM_TOKEN"))
			o.HTTP = app.OperatorClient(&config.Config{Version: programVersion()}, time.Minute)

			if !asJSON {
				o.Progress = func(r smoke.Result) { fmt.Fprintf(out, "%-8s %-9s %s\n", r.Status, r.Name, progress.Clean(r.Detail)) }
			}

			report, err := smoke.Run(cmd.Context(), o)
			if err != nil {
				return err
			}

			if asJSON {
				err = printJSON(out, report)
			} else {
				_, err = fmt.Fprintf(out, "\n%d passed, %d failed, %d with a warning, %d skipped.\n",
					report.Count(smoke.Passed), report.Count(smoke.Failed), report.Count(smoke.Warning), report.Count(smoke.Skipped))
			}

			if err == nil && !report.OK {
				return errSilent
			}

			return err
		},
	}

	f := cmd.Flags()
	f.StringVar(&o.Version, "expect-version", "", "fail unless the hub has this version or commit")
	f.DurationVar(&o.Wait, "wait", 0, "wait this long for the hub to be ready with the expected version")
	f.StringVar(&o.Namespace, "publish", "", "publish a private server to this `namespace` with the key in MCPM_TOKEN, and remove it")
	f.BoolVar(&o.Strict, "strict", false, "also fail for warnings")
	f.BoolVar(&asJSON, "json", false, "print JSON")

	return cmd
}
