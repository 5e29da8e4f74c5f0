package cli

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/spf13/cobra"
)

func newWhoami(a *app.App) *cobra.Command {
	var images bool

	cmd := &cobra.Command{
		Use:     "whoami",
		Short:   "Show your account on the hub",
		Example: "  mcpm whoami\n  mcpm whoami --images\n  mcpm whoami --json",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    func(c *cobra.Command, _ []string) error { return whoami(c.Context(), a, images) },
	}
	cmd.Flags().BoolVar(&images, "images", false, "also show the storage that your container images use")

	return cmd
}

func whoami(ctx context.Context, a *app.App, images bool) error {
	c, err := a.Client()
	if err != nil {
		return err
	}

	me, err := c.Me(ctx)
	if core.KindOf(err) == core.Unauthenticated && a.Getenv("MCPM_TOKEN") != "" {
		return core.Errorf(core.Unauthenticated, "%s rejected the token in MCPM_TOKEN: %v", c.Base(), err).
			WithHint("create a new key on the hub, or unset MCPM_TOKEN")
	}

	if core.KindOf(err) == core.Unauthenticated {
		return core.Errorf(core.Unauthenticated, "not signed in to %s", c.Base()).WithHint("mcpm login")
	}

	if err != nil {
		return err
	}

	var usage []*wire.ImageUsage

	for _, namespace := range me.Namespaces {
		if !images {
			break
		}

		u, err := c.Images(ctx, namespace)
		if err != nil {
			return err
		}

		usage = append(usage, u)
	}

	if a.JSON {
		out := map[string]any{"registry": c.Base(), "account": me}
		if images {
			out["images"] = usage
		}

		app.PrintJSON(a.IO, out)

		return nil
	}

	a.IO.Printf("%s\n", a.IO.Accent(progress.Clean(me.Name)))
	a.IO.Fact("hub", "%s", c.Base())
	a.IO.Fact("email", "%s", me.Email)
	a.IO.Fact("role", "%s", me.Role)
	a.IO.Fact("namespaces", "%s", strings.Join(me.Namespaces, ", "))

	var scopes []string
	for _, s := range me.Scopes {
		scopes = append(scopes, string(s))
	}

	a.IO.Fact("scopes", "%s", strings.Join(scopes, ", "))

	for _, u := range usage {
		of := "without a limit"
		if u.Quota > 0 {
			of = "of " + human.Bytes(u.Quota)
		}

		a.IO.Fact("images", "%s: %s %s, %s", progress.Clean(u.Namespace), human.Bytes(u.Bytes), of, core.Plural(u.Tags, "tag"))
	}

	return nil
}
