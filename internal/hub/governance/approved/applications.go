package approved

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Application is an AI application whose managed settings can have a list of servers.
type Application struct {
	ID, Name, File string

	host   string // The application's ID in mcpm, or "" if mcpm does not configure it.
	places string
	wrap   func(list any) map[string]any
}

// Applications returns the applications whose managed settings the hub can export.
func Applications() []Application {
	return []Application{
		{
			ID:     "claude-code",
			Name:   "Claude Code",
			File:   "managed-settings.json",
			host:   "claude-code",
			places: `/etc/claude-code, /Library/Application Support/ClaudeCode, or C:\Program Files\ClaudeCode`,
			wrap: func(list any) map[string]any {
				return map[string]any{"allowedMcpServers": list, "allowManagedMcpServersOnly": true}
			},
		},
		{
			ID:     "copilot",
			Name:   "GitHub Copilot",
			File:   "managed-settings.json",
			host:   "copilot-cli",
			places: `/etc/github-copilot, /Library/Application Support/GitHubCopilot, or C:\Program Files\GitHubCopilot`,
			wrap:   func(list any) map[string]any { return map[string]any{"allowedMcpServers": list} },
		},
		{
			ID:     "vscode",
			Name:   "VS Code",
			File:   "policy.json",
			host:   "vscode",
			places: "/etc/vscode, or set the same values with a group policy or a configuration profile",
			wrap: func(list any) map[string]any {
				return map[string]any{"ChatAllowedMcpServers": encode(list, ""), "ChatAllowManagedMcpServersOnly": true}
			},
		},
		{
			ID:     "docker-desktop",
			Name:   "Docker Desktop",
			File:   "admin-settings.json",
			places: `/usr/share/docker-desktop, /Library/Application Support/com.docker.docker, or C:\ProgramData\DockerDesktop`,
			wrap: func(rules any) map[string]any {
				policy := encode(map[string]any{"version": 1, "default": "deny", "rules": rules}, "")
				return map[string]any{"configurationFileVersion": 2, "mcpPolicy": map[string]any{"locked": true, "value": policy}}
			},
		},
	}
}

func encode(value any, indent string) string {
	var b strings.Builder

	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", indent)
	_ = e.Encode(value) // Strings, slices, and maps always encode.

	return strings.TrimSpace(b.String())
}

func (app *Application) render(all []allowed, programs []string) *wire.ApplicationSettings {
	list, notes := dockerRules(all)
	if app.host != "" {
		list, notes = app.matchers(all, programs)
	}

	seen := map[string]bool{}
	list = slices.DeleteFunc(list, func(item any) bool { // Versions and approvals often share an entry.
		text := encode(item, "")
		again := seen[text]
		seen[text] = true

		return again
	})

	return &wire.ApplicationSettings{File: app.File, Content: encode(app.wrap(list), "  ") + "\n", Notes: append([]string{
		fmt.Sprintf("Merge it into %s in %s.", app.File, app.places),
		fmt.Sprintf("Commands, images, and URLs are those of the %d highest versions of each approval.", exportedVersions),
	}, notes...)}
}

// matchers returns the commands and URLs to allow. It never matches by server name, because users choose those names.
func (app *Application) matchers(all []allowed, programs []string) (list []any, notes []string) {
	host, _ := hosts.ByID(app.host)
	list = []any{}

	if len(programs) == 0 {
		programs = []string{"/usr/local/bin/mcpm", "/usr/bin/mcpm"}
	}

	var onlyMcpm []string

	for _, a := range all {
		name := a.name.String()
		if a.name.Unlisted() { // mcpm writes an unlisted server's alias, not its name, into the entry.
			name = core.Nickname(name)
		}

		entries := []hosts.Entry{hosts.RunEntry("mcpm", name), host.SharedEntry(name)}
		for _, program := range programs {
			entries = append(entries, hosts.RunEntry(program, name))
		}

		for _, e := range entries {
			list = append(list, map[string]any{"serverCommand": append([]string{e.Command}, e.Args...)})
		}

		for _, command := range a.commands {
			list = append(list, map[string]any{"serverCommand": command})
		}

		for _, url := range a.urls {
			list = append(list, map[string]any{"serverUrl": url})
		}

		if len(a.commands)+len(a.urls) == 0 {
			onlyMcpm = append(onlyMcpm, a.name.String())
		}
	}

	return list, appendNote([]string{
		"Commands must match exactly. The file has those that mcpm writes into the files of a repository, and with -g if mcpm is at " +
			strings.Join(programs, " or ") + ". Entries with a project's path, another alias, or more flags are blocked.",
		"An entry for mcpm run has no version, so enroll the machines to bind it. Applications do not compare environment variables.",
	}, "These only start through mcpm, because they have no fixed command or URL:", onlyMcpm)
}

// dockerRules has a rule for each action, since the default also denies calls of tools and prompts.
func dockerRules(all []allowed) (list []any, notes []string) {
	list = []any{}

	var neither []string

	for _, a := range all {
		sources := slices.Concat(a.images, a.urls)
		if len(sources) == 0 {
			neither = append(neither, a.name.String())
		}

		for _, source := range sources {
			for _, action := range []string{"load", "invoke", "prompt"} {
				list = append(list, map[string]any{"action": action, "serverSource": source, "allow": true, "reason": "Approved: " + a.name.String()})
			}
		}
	}

	return list, appendNote([]string{
		"Do not rely on this file: it probably restricts nothing. mcpPolicy is from a draft that Docker never published, " +
			"and its gateway only applies it behind a feature flag.",
	},
		"Left out, because Docker Desktop only runs images and remote servers:", neither)
}
