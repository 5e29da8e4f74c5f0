// Package allow decides what a server may do when it starts: whether it runs in a sandbox, and which permissions the
// user added. It also has the command mcpm allow, which stores them.
package allow

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/spf13/cobra"
)

// Flags are the flags about the sandbox and its permissions.
type Flags struct {
	Learn   bool
	LearnTo string // LearnTo is a file, "" for stderr.

	cmd     *cobra.Command
	sandbox sandboxpolicy.Flag
	allow   []string
}

// SandboxFlag adds --sandbox.
func (f *Flags) SandboxFlag(c *cobra.Command) {
	f.cmd = c
	c.Flags().Var(&f.sandbox, "sandbox", sandboxpolicy.Usage)
	c.Flags().Lookup("sandbox").NoOptDefVal = "true"
}

// AllowFlag adds --allow.
func (f *Flags) AllowFlag(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.allow, "allow", nil, "add a permission for this run: `KIND=VALUE` (mcpm help sandbox)")
}

// LearnFlags adds the flags of commands that run a server until it ends.
func (f *Flags) LearnFlags(c *cobra.Command) {
	c.Flags().BoolVar(&f.Learn, "learn", false, "run in a sandbox and suggest permissions at the end (Linux)")
	c.Flags().StringVar(&f.LearnTo, "learn-to", "", "like --learn, but write the permissions to `FILE` as JSON")
}

// For returns how a server runs: with or without a sandbox, and with which permissions.
func (f *Flags) For(a *app.App, in *launcher.Installed) (launcher.Confinement, error) {
	f.Learn = f.Learn || f.LearnTo != ""

	asked := launcher.Asked{Sandbox: f.Learn || len(f.allow) > 0, Allow: f.allow}
	if f.cmd.Flags().Changed("sandbox") {
		asked.Flag = &f.sandbox
	}

	c, err := a.Launcher().Confinement(in, asked)
	if err != nil {
		return c, err
	}

	return c, f.check(a.OS, c)
}

func (f *Flags) check(os string, c launcher.Confinement) error {
	if f.Learn && !c.On {
		return app.Usage("--learn requires the sandbox").WithHint("omit --sandbox=false")
	}

	if f.Learn && os != "linux" {
		return core.Errorf(core.Forbidden, "--learn requires Linux; this is %s", os).
			WithHint("run it on a Linux machine; the permissions are the same on all systems")
	}

	if len(f.allow) > 0 && !c.On {
		return app.Usage("--allow requires the sandbox").WithHint("omit --sandbox=false")
	}

	return nil
}
