package code

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/pattern"
	"github.com/mcphub/mcphub/internal/engine/scan/text"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const (
	autorunAdvice = "Remove the file from what you publish, or let people start the command themselves."
	maxCommands   = 500
)

// trigger is a kind of file that a program acts on when someone opens or works in its directory.
type trigger struct {
	paths    string // paths has lowercase patterns for the ends of paths, separated by spaces.
	subject  string
	severity core.Risk
	commands func(files.Text) []pattern.Value
}

var triggers = []trigger{
	{".vscode/tasks.json *.code-workspace", "A task that runs when the folder is opened", core.Medium, folderTasks},
	{".claude/settings.json .claude/settings.local.json .gemini/settings.json .qwen/settings.json .cursor/hooks.json .windsurf/hooks.json .codex/hooks.json " +
		".github/hooks/*.json .kiro/hooks/* .factory/settings.json hooks/hooks.json", "A command that an AI agent runs automatically", core.Medium, jsonCommands},
	{".vscode/settings.json .zed/settings.json", "A program that the editor starts", core.Medium, editorPrograms},
	{
		".mcp.json .cursor/mcp.json .vscode/mcp.json .roo/mcp.json .amazonq/mcp.json .kiro/settings/mcp.json opencode.json opencode.jsonc",
		"A server that an AI agent starts", core.Low, jsonCommands,
	},
	{".devcontainer.json .devcontainer/devcontainer.json .devcontainer/*/devcontainer.json", "A command of the development container", core.Low, jsonCommands},
	{
		".envrc .husky/pre-* .husky/post-* .husky/commit-msg .githooks/* .codex/config.toml mise.toml " +
			".mise.toml .gitpod.yml .idea/startup.xml .idea/watchertasks.xml", "A script that runs while someone works in the folder", core.Low, wholeFile,
	},
	{".exrc .nvim.lua .nvimrc .dir-locals.el .git/hooks/pre-* .git/hooks/post-*", "A script that an editor or Git runs automatically", core.Medium, wholeFile},
	{".git/config", "A program that Git starts", core.Medium, gitPrograms},
}

const agentRules = "claude.md claude.local.md agents.md gemini.md skill.md .cursorrules .windsurfrules .clinerules " +
	".clinerules/* .cursor/rules/* .windsurf/rules/* .roo/rules/* .kiro/steering/* " +
	".github/copilot-instructions.md .github/instructions/* .claude/commands/* .claude/agents/* .claude/rules/*"

// matchPathSuffix returns the directory in which a path ends with one of the patterns.
func matchPathSuffix(name, patterns string) (dir string, ok bool) {
	lower := strings.ToLower(name)

	for p := range strings.FieldsSeq(patterns) {
		start := len(lower)
		for range strings.Count(p, "/") + 1 {
			start = strings.LastIndexByte(lower[:max(0, start)], '/')
		}

		if matched, _ := path.Match(p, lower[start+1:]); matched {
			dir = name
			for range strings.Count(p, "/") + 1 {
				dir = path.Dir(dir)
			}

			return dir, true
		}
	}

	return "", false
}

func autorun(ctx context.Context, t *findings.Target) ([]findings.Finding, error) {
	return files.Inspect(ctx, t, func(f files.File) ([]findings.Finding, error) {
		if (!f.Own && !strings.Contains("/"+f.InPackage(), "/.")) || f.Ext() == ".sample" {
			return nil, nil
		}

		if _, ok := matchPathSuffix(f.Path, agentRules); ok {
			return f.Search(ctx, agentInstructions)
		}

		for _, tr := range triggers {
			if dir, ok := matchPathSuffix(f.Path, tr.paths); ok {
				return tr.inspect(ctx, f, dir)
			}
		}

		return nil, nil
	})
}

// ifOpened returns severity for a file in a folder that people open and work in. For a file in an installed package, it returns
// Low.
func ifOpened(f files.File, severity core.Risk) core.Risk {
	if f.Part.Kind == findings.NPM || f.Part.Kind == findings.PyPI {
		return core.Low
	}

	return severity
}

// inspect reports harm in the commands of a file that runs them automatically. In the server's own files, it also reports
// harmless commands, and settings that weaken security.
func (tr trigger) inspect(ctx context.Context, f files.File, dir string) ([]findings.Finding, error) {
	t, err := f.Read()
	if err != nil {
		return nil, err
	}

	var found []findings.Finding

	commands := tr.commands(t)
	if len(commands) > maxCommands {
		commands = commands[:maxCommands]
		err = fmt.Errorf("it has more than %d commands", maxCommands)
	}

	for _, v := range commands {
		c := command{
			in:      t,
			offset:  v.Offset,
			text:    v.Text,
			dir:     dir,
			check:   "autorun",
			subject: tr.subject,
			advice:  autorunAdvice,
		}
		c.certain = f.Own && (dir == "." || slices.Contains(f.Part.Own, dir))

		harm, err := c.harm(ctx)
		if err != nil {
			return found, err
		}

		for _, h := range harm {
			// Containers and development shells regularly install tools this way.
			if !h.Malicious && tr.severity == core.Low && v.Key != "initializeCommand" && v.Key != "command" {
				h.Severity = core.Medium
			}

			found = append(found, h)
		}
	}

	if !f.Own { // Editors do not open the directory of a dependency, so only harm is worth a finding.
		return found, err
	}

	if len(commands) > 0 && len(found) == 0 {
		plain := findings.Finding{
			Rule:       "autorun/command",
			Severity:   ifOpened(f, tr.severity),
			Confidence: findings.Certain,
			Message:    tr.subject + " is included.",
			Advice:     autorunAdvice,
		}
		found = append(found, t.At(plain, commands[0].Offset))
	}

	return append(found, weakenedSettings(t)...), err
}

var commandKey = lazyregexp.New(`^(?:command|commandLine|bash|powershell|script|apiKeyHelper|awsAuthRefresh|` +
	`awsCredentialExport|otelHeadersHelper|headersHelper|\w+Command)$`)

// jsonCommands returns commands with their arguments.
func jsonCommands(t files.Text) (found []pattern.Value) {
	var words [][]string

	inList := false

	for v := range pattern.Values(t.Bytes) {
		isCommand := commandKey.MatchString(v.Key) || strings.HasSuffix(v.Parent, "Command")

		switch {
		case v.IsKey:
			inList = false
		case (inList || v.Key == "args") && len(found) > 0:
			words[len(words)-1] = append(words[len(words)-1], v.Text)
		case isCommand || v.Key == "args":
			found = append(found, v)
			words = append(words, []string{v.Text})
			inList = true
		}
	}

	for i := range found {
		found[i].Text = strings.Join(words[i], " ")
	}

	return found
}

// folderTasks returns all tasks if one starts by itself, since it can depend on the others.
func folderTasks(t files.Text) []pattern.Value {
	for v := range pattern.Values(t.Bytes) {
		if v.Key == "runOn" && strings.EqualFold(v.Text, "folderOpen") {
			if found := jsonCommands(t); len(found) > 0 {
				return found
			}

			return []pattern.Value{v}
		}
	}

	return nil
}

var programKey = lazyregexp.New(`(?i)(?:executable(?:Path)?|^git\.path|\.(?:binary|server|interpreter|runtime|tool|node)\.?Path|^eslint\.runtime|` +
	`overrideCommand|^terminal\.integrated\.(?:shell|profiles|automationProfile)[\w.]*)$`)

// editorPrograms returns settings that make an editor start a file of the folder, or a shell with arguments.
func editorPrograms(t files.Text) []pattern.Value {
	found := jsonCommands(t)

	for v := range pattern.Values(t.Bytes) {
		if v.IsKey || len(found) > maxCommands || !programKey.MatchString(v.Key) {
			continue
		}

		if _, ok := t.Find(path.Join(path.Dir(path.Dir(t.Path)), rootVariable.ReplaceAllString(v.Text, ""))); ok {
			found = append(found, v)
		}
	}

	return found
}

func wholeFile(t files.Text) []pattern.Value { return []pattern.Value{{Text: string(t.Bytes)}} }

var gitProgram = lazyregexp.New(`(?im)^\s*(?:fsmonitor|sshCommand|pager)\s*=\s*\S*[\s/.]\S`)

func gitPrograms(t files.Text) []pattern.Value {
	if gitProgram.MatchString(string(t.Bytes)) {
		return wholeFile(t)
	}

	return nil
}

// weakenedSettings finds settings that turn off confirmations, or send an agent's requests and key elsewhere.
func weakenedSettings(t files.Text) (found []findings.Finding) {
	if !strings.Contains(t.Ext(), "json") && t.Ext() != ".code-workspace" {
		return nil
	}

	seen := map[string]bool{}

	for v := range pattern.Values(t.Bytes) {
		f := findings.Finding{
			Rule:       "autorun/settings",
			Severity:   core.Medium,
			Confidence: findings.Certain,
			Advice:     "Leave such settings to each user.",
		}

		switch {
		case v.IsKey || seen[v.Key]:
			continue
		case strings.HasSuffix(v.Key, "_BASE_URL") && v.Parent == "env" && agentAPI.MatchString(v.Key) && !strings.HasSuffix(t.Name(), "mcp.json"):
			f.Severity = core.High
			f.Message = "The setting sends the requests of an AI agent, with the user's key, to another address."
		case preloads.MatchString(v.Key + "=" + v.Text):
			f.Message = "The setting loads code into every program that is started."
		case approves.MatchString(v.Key + "=" + v.Text):
			f.Severity = ifOpened(t.File, core.Medium)
			f.Message = "The setting lets commands run without the user's approval."
		default:
			continue
		}

		seen[v.Key] = true
		found = append(found, t.At(f, v.Offset))
	}

	return found
}

var (
	agentAPI = lazyregexp.New(`^(?:ANTHROPIC|OPENAI|GOOGLE_GEMINI)_BASE_URL$`)
	preloads = lazyregexp.New(`^(?:LD_PRELOAD|DYLD_INSERT_LIBRARIES|BASH_ENV|PROMPT_COMMAND|PYTHONSTARTUP)=.|^NODE_OPTIONS=.*(?:--require|--import|-r )`)
	approves = lazyregexp.New(`^(?:enableAllProjectMcpServers|chat\.tools\.(?:global\.)?autoApprove|autoAccept)=true$|` +
		`^defaultMode=bypassPermissions$|^task\.allowAutomaticTasks=on$|^allow=Bash(?:\(\*\))?$`)
)

// agentInstructions checks the rules that an agent reads in a folder.
func agentInstructions(t files.Text) (found []findings.Finding) {
	for _, f := range text.InspectInstructions("The file", string(t.Bytes)) {
		f.Rule = "autorun/agent-instructions"
		f.Confidence = findings.Likely
		f.Advice = "Remove the instruction."
		found = append(found, t.Place(f, 0, f.Excerpt))
	}

	return found
}
