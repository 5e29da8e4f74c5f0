package mcpserver

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/nameref"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// maxShown is the maximum length of a plan in a question, in bytes. Users might not see the end of a longer one.
const maxShown = 4000

const (
	alreadyInstalled = "It is already installed."
	noChanges        = "None. " + alreadyInstalled
)

type installIn struct {
	Name string `json:"name" jsonschema:"as returned by search_servers; optionally with @RANGE"`
	Host string `json:"host,omitempty" jsonschema:"add it only to this AI application, such as cursor or claude-desktop; default: all that are found"`
}

// args returns the arguments of mcpm install.
func (in installIn) args(scope []string, more ...string) []string {
	args := append(append([]string{"install"}, scope...), more...)
	if in.Host != "" {
		args = append(args, "--host="+in.Host)
	}

	return append(args, "--", in.Name)
}

type plan struct {
	Changes string `json:"changes" jsonschema:"the changes, in the words of mcpm"`
	Command string `json:"command" jsonschema:"the command that installs it, in a terminal"`
}

func (t *Tools) installation(ctx context.Context, _ *mcp.CallToolRequest, in installIn) (any, error) {
	return t.plan(ctx, in)
}

// plan returns what the installation would change.
func (t *Tools) plan(ctx context.Context, in installIn) (*plan, error) {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()

	ref, err := nameref.ParseRef(in.Name)
	if err != nil {
		return nil, err
	}

	told := t.Run(ctx, in.args(t.scope(), "--dry-run", "--quiet")...)
	if told.Code != 0 {
		return nil, told.failure()
	}

	changes := cmp.Or(strings.TrimSpace(told.Stdout+"\n"+told.Stderr), noChanges)

	if changes != noChanges {
		changes += t.provenance(ctx, ref)
	}

	return &plan{Changes: changes, Command: t.command(in)}, nil
}

// provenance returns a line with the source of a server without a hub, and what was not verified. A quiet install omits both.
func (t *Tools) provenance(ctx context.Context, ref nameref.Ref) string {
	source := t.Versions()
	if !source.IsPublic(ref.Name, nil) || (!ref.Given && source.PreferTested(ref.Name) != nil) {
		return ""
	}

	var f *versions.Fetched

	version, err := source.Find(ctx, ref.Name, ref.Rng)
	if err == nil {
		f, err = source.Fetch(ctx, ref.Name, version)
	}

	if err != nil {
		return "\nIt is not from a hub. Its publisher is not verified."
	}

	return "\nFrom " + core.OriginName(f.Registry) + ". " + f.Trust.Label()
}

// command returns the command that installs it in a terminal.
func (t *Tools) command(in installIn) string {
	words := append([]string{"mcpm", "install"}, t.scope()...)
	if in.Host != "" {
		words = append(words, "--host", in.Host)
	}

	words = append(words, in.Name)
	for i, w := range words {
		if !plainRE.MatchString(w) {
			words[i] = shell.QuotePOSIX(w)
		}
	}

	return strings.Join(words, " ")
}

var plainRE = lazyregexp.New(`^[\w@/.^~=+-]+$`)

type installed struct {
	Installed bool     `json:"installed"`
	Said      string   `json:"said" jsonschema:"the output of mcpm, or the reason why the server was not installed"`
	Command   string   `json:"command,omitempty" jsonschema:"for the user to run in a terminal: it installs the server, or sets what it needs"`
	Needs     []string `json:"needs,omitempty" jsonschema:"the values and secrets that the server still lacks"`
}

// install asks the user to confirm the changes and to enter the values that the server needs, and then makes exactly
// these changes. The client calls it again with the answer (SEP-2322); for older clients, the SDK does this.
func (t *Tools) install(ctx context.Context, r *mcp.CallToolRequest, in installIn) (*mcp.CallToolResult, any, error) {
	t.busy.Lock()
	defer t.busy.Unlock()

	p, err := t.plan(ctx, in)
	if err != nil {
		return nil, nil, err
	}

	name, needed, err := t.requiredSettings(ctx, in, p.Changes == noChanges)
	if err != nil {
		return nil, nil, err
	}

	can := r.ClientCapabilities()
	canAsk := can != nil && can.Elicitation != nil
	fields := formFields(needed)

	switch {
	case p.Changes == noChanges && (len(fields) == 0 || !canAsk):
		return nil, t.outcome(name, alreadyInstalled), nil
	case !canAsk:
		return nil, installed{Said: "this application cannot ask the user for confirmation; nothing was installed", Command: p.Command}, nil
	case len(p.Changes) > maxShown:
		return nil, installed{Said: "the permissions are too long to be shown here; nothing was installed", Command: p.Command}, nil
	}

	text := t.question(in, p, name, needed)
	schema := formSchema(fields)
	state := digest(text + string(schema))

	if len(r.Params.InputResponses) == 0 {
		return &mcp.CallToolResult{RequestState: state, InputRequests: mcp.InputRequestMap{
			consent: &mcp.ElicitParams{Message: text, RequestedSchema: schema},
		}}, nil, nil
	}

	answer, ok := r.Params.InputResponses[consent].(*mcp.ElicitResult)

	declined := !ok || answer.Action != "accept"
	switch {
	case declined && p.Changes == noChanges:
		return nil, t.outcome(name, alreadyInstalled), nil
	case declined:
		return nil, installed{Said: "the user declined; nothing was installed"}, nil
	case r.Params.RequestState != state:
		return nil, nil, core.Errorf(core.Conflict, "the server changed after the user agreed").WithHint("call install_server again to ask the user again")
	}

	set, err := configFlags(fields, answer.Content)
	if err != nil {
		return nil, nil, err
	}

	output, err := t.apply(ctx, in, name, set)
	if err != nil {
		return nil, nil, err
	}

	return nil, t.outcome(name, output), nil
}

// question returns the text above the form.
func (t *Tools) question(in installIn, p *plan, name core.Name, needed []launcher.Setting) string {
	text := "Install " + progress.Clean(in.Name) + "?\n\n" + p.Changes
	if p.Changes == noChanges {
		text = name.String() + " is installed, but needs these values."
	}

	var secrets []string

	for _, s := range needed {
		if s.Secret {
			secrets = append(secrets, progress.Clean(s.Name))
		}
	}

	if len(secrets) > 0 {
		text += "\n\nDo not enter secrets here. Set " + core.List(secrets) + " in a terminal: " + t.configCommand(name)
	}

	return text
}

// apply installs a server and stores its values. set has flags of mcpm config. It returns the output of both.
func (t *Tools) apply(ctx context.Context, in installIn, name core.Name, set []string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, installTime)
	defer cancel()

	commands := [][]string{in.args(t.scope(), "--yes")}
	if len(set) > 0 {
		commands = append(commands, slices.Concat([]string{"config"}, t.scope(), set, []string{"--", name.String()}))
	}

	output := ""

	for _, args := range commands {
		told := t.Run(ctx, args...)
		if told.Code != 0 {
			return "", told.failure()
		}

		output += "\n" + strings.TrimSpace(told.Stdout+"\n"+told.Stderr)
	}

	return strings.TrimSpace(output), nil
}

// consent is the ID of the question.
const consent = "consent"

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// failure returns the error message of a command.
func (s Output) failure() error {
	text := strings.TrimSpace(s.Stderr + "\n" + s.Stdout)
	if text == "" {
		text = "mcpm failed without an error message"
	}

	return errors.New(strings.ToValidUTF8(human.Shorten(text, maxShown), ""))
}
