package publishcmd

import (
	"context"
	"strings"

	"charm.land/huh/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
)

// wizard asks for the values, with guesses as defaults.
func (o *initOptions) wizard(ctx context.Context) error {
	if !o.probe { // A server without tools in its mcp.json looks empty on the hub.
		o.probe, o.wished = true, true
	}

	how, target := "command", o.command
	for k, v := range map[string]string{"npm": o.npm, "pypi": o.pypi, "oci": o.oci, "url": o.url} {
		if v != "" {
			how, target = k, v
		}
	}

	origin := huh.NewGroup(
		huh.NewSelect[string]().Title("How is the server distributed?").Value(&how).Options(
			huh.NewOption("files in this directory", "command"), huh.NewOption("npm package", "npm"),
			huh.NewOption("PyPI package", "pypi"), huh.NewOption("container image", "oci"), huh.NewOption("remote server", "url"),
		),
		huh.NewInput().Title("Command, package, image, or URL").
			Description("for example: node server.mjs, @acme/weather-mcp, ghcr.io/acme/weather:1.4.0, or https://mcp.acme.example/mcp").Value(
			&target).Validate(func(s string) error {
			if strings.TrimSpace(s) == "" {
				return app.Usage("enter a command, package, image, or URL")
			}

			return nil
		}),
		huh.NewConfirm().Title("Start it now to add its tools, resources, and prompts?").Value(&o.probe),
	)
	if o.described != nil {
		origin = huh.NewGroup(huh.NewConfirm().Title("Start it now to add its tools, resources, and prompts?").Value(&o.probe))
	}

	form := huh.NewForm(
		huh.NewGroup(
			huh.NewInput().Title("Name").Description("@scope/name; the scope is your account name").Value(&o.name).
				Validate(func(s string) error { _, err := core.ParseName(s); return err }),
			huh.NewInput().Title("Version").Value(&o.version).
				Validate(func(s string) error { _, err := core.ParseVersion(s); return err }),
			huh.NewInput().Title("Description").Description("what the server does, in one sentence").Value(&o.description),
			huh.NewInput().Title("License").Description("an SPDX identifier such as MIT (optional)").Value(&o.license),
		),
		origin,
	).WithInput(o.IO.In).WithOutput(o.IO.Err)
	if err := form.RunWithContext(ctx); err != nil {
		if err == huh.ErrUserAborted {
			return context.Canceled
		}

		return err
	}

	o.command, o.npm, o.pypi, o.oci, o.url = "", "", "", "", ""

	switch how {
	case "command":
		o.command = target
	case "npm":
		o.npm = target
	case "pypi":
		o.pypi = target
	case "oci":
		o.oci = target
	case "url":
		o.url = target
	}

	return nil
}
