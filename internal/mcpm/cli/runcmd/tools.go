package runcmd

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/spf13/cobra"
)

// NewTools makes mcpm tools.
func NewTools(a *app.App) *cobra.Command {
	o := &target{App: a}
	c := &cobra.Command{
		Use:   "tools NAME [TOOL]",
		Short: "List the tools of a server",
		Long: "Starts a server and lists the tools that AI applications get from it. With TOOL, it shows the parameters of\n" +
			"that tool. A server that is not installed is tried, as with mcpm try. A directory, such as ., is your\n" +
			"own server.",
		Example: "  mcpm tools postgres\n  mcpm tools postgres query\n  mcpm tools npm:time-mcp --yes --json",
		Args:    app.Args(1, 2, "the name of a server, and optionally of a tool"),
		RunE: func(c *cobra.Command, args []string) error {
			cleared, err := o.find(c.Context(), args[0])
			if err != nil {
				return err
			}

			return o.showTools(c.Context(), cleared, args[1:])
		},
	}
	o.flags(c)

	return c
}

// showTools prints all tools of a server, or the one in only.
func (o *target) showTools(ctx context.Context, cleared launcher.Cleared, only []string) error {
	in := cleared.Server()

	client, err := o.connect(ctx, cleared, nil)
	if err != nil {
		return err
	}
	defer client.Close()

	tools, err := o.toolsOf(ctx, in, client)
	if err != nil {
		return err
	}

	if len(only) > 0 {
		t, err := o.findTool(tools, only[0], in)
		if err != nil {
			return err
		}

		tools = []tool{t}
	}

	switch {
	case o.JSON:
		definitions := []json.RawMessage{}
		for _, t := range tools {
			definitions = append(definitions, t.raw)
		}

		app.PrintJSON(o.IO, map[string]any{"name": in.Name.String(), "version": in.Version(), "tools": definitions})
	case len(only) > 0:
		o.showTool(in, tools[0])
	case len(tools) == 0:
		o.IO.Notef("%s offers no tools.\n", in.Name)
	default:
		table := &term.Table{Flex: []int{1}, Colors: []func(string) string{o.IO.Accent}}

		for _, t := range tools {
			first, _, _ := strings.Cut(strings.TrimSpace(t.Description), "\n")
			table.Row(t.Name, first)
		}

		table.Print(o.IO)
		o.IO.Notef("%s. For the parameters of one: mcpm tools %s TOOL\n", core.Plural(len(tools), "tool"), o.argument(in))
	}

	return nil
}

func (o *target) showTool(in *launcher.Installed, t tool) {
	o.IO.Printf("%s\n", o.IO.Accent(progress.Clean(t.Name)))

	for line := range strings.Lines(strings.TrimSpace(t.Description)) {
		o.IO.Printf("  %s\n", o.IO.Wrap(progress.Clean(strings.TrimSpace(line)), 2))
	}

	example := "mcpm call " + o.argument(in) + " " + shell.Quote(t.Name)

	for _, p := range t.Schema.Parameters() {
		facts := p.Kind()
		if p.Required {
			facts += ", required"
		}

		if p.Needed {
			example += " " + shell.Quote(p.Name+"=VALUE")
		}

		facts += phrase.Prefixed(", one of ", strings.Trim(string(jsonrpc.Encode(append([]any{}, p.Allowed()...))), "[]"))
		facts += phrase.Prefixed(", default ", string(p.Default))
		o.IO.Printf("\n  %s  %s\n", o.IO.Accent(progress.Clean(p.Name)), o.IO.Dim(o.IO.Wrap(progress.Clean(facts), 4)))

		if p.Description != "" {
			o.IO.Printf("    %s\n", o.IO.Wrap(progress.Clean(strings.Join(strings.Fields(p.Description), " ")), 4))
		}
	}

	o.IO.Notef("\nTo call it: %s\n", progress.Clean(example))
}
