package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/app"
)

type scanOptions struct {
	checks.Options
	job, json, sarif bool
	level            string
}

func newScan() *cobra.Command {
	var o scanOptions

	cmd := &cobra.Command{
		Use: "scan [DIR|PACKAGE]", Short: "Run the security checks on this machine", Args: cobra.MaximumNArgs(1),
		Long: `Run the checks of a hub on a directory, or on a package with its version. It needs no running hub, and uses the
advisories in the data directory. The exit code is 1 for a severe finding, if a check failed, or if the code could not be read.`,
		Example: "  mcphub scan ./my-server\n  mcphub scan npm:some-mcp-server@1.2.0 --sarif",
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.job {
				return checks.Serve(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout(), programVersion())
			}

			return o.run(cmd, append(args, ".")[0])
		},
	}

	f := cmd.Flags()
	f.BoolVar(&o.json, "json", false, "print JSON")
	f.BoolVar(&o.sarif, "sarif", false, "print SARIF")
	f.StringVar(&o.level, "level", "", "fail from this `SEVERITY`, also for findings to review: low, medium, high, or critical")
	f.StringSliceVar(&o.Only, "checks", nil, "run only these checks")
	f.BoolVar(&o.job, "job", false, "read a job of a hub from stdin")
	f.Lookup("job").Hidden = true

	return cmd
}

func (o *scanOptions) run(cmd *cobra.Command, arg string) error {
	level, err := findings.ParseLevel(o.level)
	if err != nil {
		return err
	}

	if err := checks.Known(o.Only); err != nil {
		return err
	}

	c, err := loadConfig(cmd)
	if err != nil {
		return err
	}

	r, err := app.ScanLocally(cmd.Context(), c, programVersion(), arg, o.Only)
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	scored := r.Scored(findings.Origin{})

	switch {
	case o.sarif:
		_, err = fmt.Fprintf(out, "%s\n", r.SARIF())
	case o.json:
		err = json.NewEncoder(out).Encode(scored)
	default:
		err = scored.Print(out, findings.Style{Publisher: true, AllChecks: true})
	}

	if why := cmp.Or(r.Fails(level), r.Unread()); why != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "Failed: %s.\n", why)
		return errors.Join(err, errSilent)
	}

	return err
}
