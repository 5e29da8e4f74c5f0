package runcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/spf13/cobra"
)

// maxArguments limits the JSON on stdin, in bytes.
const maxArguments = 16 << 20

// NewCall makes mcpm call.
func NewCall(a *app.App) *cobra.Command {
	o := &target{App: a}
	c := &cobra.Command{
		Use:   "call NAME TOOL [KEY=VALUE...]",
		Short: "Call a tool of a server",
		Long: "Starts a server, calls one tool, and prints the text of its result. --json prints the whole result. The exit\n" +
			"code is 1 if the tool reports an error. A server that is not installed is tried, as with mcpm try.\n" +
			"A directory, such as ., is your own server; mcpm builds it first, as mcpm test does.\n\n" +
			"Each value gets the type that the tool declares. Repeat a key to give a list, and write filter.since=VALUE\n" +
			"for a nested input. The arguments can also be one JSON object, or - to read that from stdin.",
		Example: "  mcpm call postgres query sql='select 1'\n  mcpm call notes add '{\"tags\": [\"a\", \"b\"]}' --json\n" +
			"  mcpm call npm:time-mcp current_time format=YYYY-MM-DD --yes\n  mcpm call . count_words text='one two'",
		Args: app.Args(2, -1, "the names of a server and of a tool"),
		RunE: func(c *cobra.Command, args []string) error { return o.call(c.Context(), args[0], args[1], args[2:]) },
	}
	o.flags(c)

	return c
}

func (o *target) call(ctx context.Context, server, name string, words []string) error {
	cleared, err := o.find(ctx, server)
	if err != nil {
		return err
	}

	in := cleared.Server()
	if err := o.RefuseDisabled(in); err != nil {
		return err
	}

	var ask func(json.RawMessage) (any, error)
	if o.IO.Interactive() {
		ask = func(params json.RawMessage) (any, error) { return askForm(ctx, o.IO, params) }
	}

	client, err := o.connect(ctx, cleared, ask)
	if err != nil {
		return err
	}
	defer client.Close()

	tools, err := o.toolsOf(ctx, in, client)
	if err != nil {
		return err
	}

	t, err := o.findTool(tools, name, in)
	if err != nil {
		return err
	}

	arguments, problem := o.arguments(t, words)
	if problem != nil {
		return problem.WithHint("mcpm tools %s %s", o.argument(in), shell.Quote(t.Name))
	}

	result, err := client.Call(ctx, name, jsonrpc.Encode(arguments))

	switch {
	case ctx.Err() != nil:
		o.IO.Warnf("the call was interrupted, and may have taken effect")
		return app.Silent(app.ExitInterrupt)
	case err != nil:
		return app.No(core.Errorf(core.Unavailable, "%s", strings.TrimPrefix(err.Error(), "mcpm: ")))
	}

	return o.showResult(result)
}

// arguments returns the arguments in the words behind the name of a tool.
func (o *target) arguments(t tool, words []string) (arguments map[string]json.RawMessage, problem *core.Error) {
	if len(words) == 1 && (words[0] == "-" || strings.HasPrefix(strings.TrimSpace(words[0]), "{")) {
		text := []byte(words[0])
		if words[0] == "-" {
			var err error
			if text, err = io.ReadAll(io.LimitReader(o.IO.In, maxArguments+1)); err != nil || len(text) > maxArguments {
				return nil, app.Usage("stdin cannot be read, or has more than %s", human.Bytes(maxArguments))
			}
		}

		if err := input.Unmarshal(text, &arguments); err != nil || arguments == nil {
			return nil, app.Usage("the text of the arguments %v", cmp.Or(err, errors.New("is not a JSON object")))
		}
	} else if arguments, problem = t.Schema.Arguments(words); problem != nil {
		return nil, problem
	}

	missing := slices.DeleteFunc(slices.Clone(t.Schema.Required), func(name string) bool {
		return arguments[name] != nil || t.Schema.Properties[name].Default != nil
	})
	if len(missing) > 0 {
		return nil, app.Usage("%s needs %s", t.Name, core.List(missing))
	}

	return arguments, nil
}

// showResult prints the texts of a result, or all of it with --json.
func (o *target) showResult(raw json.RawMessage) error {
	var result struct {
		IsError    bool            `json:"isError"`
		Structured json.RawMessage `json:"structuredContent"`
		Content    []struct {
			Type, Text, URI string
			Resource        struct{ Text string }
		} `json:"content"`
	}

	_ = json.Unmarshal(raw, &result) // Parts of unknown forms are named below.

	var texts, others []string

	for _, c := range result.Content {
		if text := cmp.Or(c.Text, c.Resource.Text, c.URI); text != "" {
			texts = append(texts, text)
		} else if c.Type != "text" {
			others = append(others, c.Type)
		}
	}

	switch {
	case o.JSON:
		app.PrintJSON(o.IO, raw)
	case len(texts) == 0 && jsonrpc.Present(result.Structured):
		app.PrintJSON(o.IO, result.Structured)
	default:
		o.showTexts(texts, result.IsError)
	}

	if len(others) > 0 && !o.JSON {
		o.IO.Notef("The result has %s without text (%s). --json prints it.\n",
			core.Plural(len(others), "part"), progress.Clean(core.Some(slices.Compact(others), 3)))
	}

	if result.IsError {
		return app.Silent(app.ExitNo)
	}

	return nil
}

// showTexts prints texts as they are, except that a terminal gets no control characters. Errors go to stderr.
func (o *target) showTexts(texts []string, failed bool) {
	out := o.IO.Out
	terminal := o.IO.OutTTY
	if failed {
		out = o.IO.Err
		terminal = o.IO.ErrTTY
	}

	for _, text := range texts {
		for line := range strings.Lines(text) {
			line = strings.TrimSuffix(line, "\n")
			if terminal {
				line = progress.Clean(strings.ReplaceAll(line, "\t", "    "))
			}

			fmt.Fprintln(out, line)
		}
	}
}
