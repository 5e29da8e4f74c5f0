// Package importer plans mcpm migrate: it finds the servers in the files of AI applications and other tools, matches them with
// those of a hub, and replaces their entries.
package importer

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/onhub"
)

// Importer takes over the servers that a user has set up elsewhere.
type Importer struct {
	store.Machine
	Registrar  *hostconfig.Registrar
	Launcher   *launcher.Launcher
	Hubs       onhub.Hubs
	WithoutHub func() bool
	Report     progress.Reporter

	Global      bool // Global means that the servers are installed for all projects.
	KeepEntries bool // KeepEntries means that the caller will not call Replace.
}

// Source is a configuration file.
type Source struct {
	Tool string
	Path string

	Host    *hosts.Host
	Scope   hosts.Scope
	Stays   string // Stays says why the file's entries cannot be replaced. It is "" if mcpm may replace them.
	raw     map[string]json.RawMessage
	Problem string // Problem says why it is unreadable.
	Servers []migrate.Server
	ours    []core.Name // ours holds the servers that already run through mcpm.
}

// maxRuns is the maximum number of ToolHive run configurations.
const maxRuns = 500

// Sources reads the AI applications, tools, or files in from, or all known ones.
func (im *Importer) Sources(from []string) ([]*Source, error) {
	if len(from) == 0 {
		all := im.readHosts("")
		return append(all, im.readTools("")...), nil
	}

	var all []*Source

	for _, source := range from {
		found, err := im.readSource(source)
		if err != nil {
			return nil, err
		}

		all = append(all, found...)
	}

	return all, nil
}

// readSource reads one value of --from: an AI application, a tool, or a file.
func (im *Importer) readSource(from string) ([]*Source, error) {
	if h, err := hostconfig.FindHost(from); err == nil {
		found := im.readHosts(h.ID)
		if len(found) == 0 {
			return nil, core.Errorf(core.NotFound, "%s has no configuration file on this machine", h.Name).WithHint("mcpm hosts path %s", h.ID)
		}

		return found, nil
	}

	for _, p := range migrate.Places(im.Registrar.Env) {
		if !strings.EqualFold(p.Tool, from) {
			continue
		}

		found := im.readTools(p.Tool)
		if len(found) == 0 {
			return nil, core.Errorf(core.NotFound, "no servers of %s found: %s does not exist", p.Tool, p.Path).WithHint("use --from FILE for a file in another place")
		}

		return found, nil
	}

	return im.readFile(from)
}

// readFile reads a file. It recognizes the formats of other tools by their content, otherwise it tries those of AI
// applications.
func (im *Importer) readFile(from string) ([]*Source, error) {
	path := from

	path = paths.FromHome(im.UserHome, path)
	if !filepath.IsAbs(path) {
		path = filepath.Join(im.Dir, path)
	}

	text, err := store.ReadFile(path, migrate.MaxFile)
	if err != nil {
		return nil, err
	}

	if text == nil {
		return nil, core.Errorf(core.NotFound, "--from %s is not a supported AI application, tool, or file", from).
			WithHint("tools: mcpm.sh, getmcpm, Docker, and ToolHive. For AI applications, run mcpm hosts list")
	}

	if text, err = input.Text(text); err != nil {
		return nil, core.Errorf(core.Invalid, "%s %v", path, err).WithHint(input.SaveAsUTF8)
	}

	s := &Source{Tool: filepath.Base(path), Path: path}

	if format := migrate.Detect(text); format != "" {
		found, err := migrate.Read(format, text)
		if err != nil {
			return nil, core.Errorf(core.KindOf(err), "%s: %s", path, err.Error())
		}

		s.addServers(found)

		return []*Source{s}, nil
	}

	for _, id := range []string{"cursor", "vscode", "zed", "opencode", "amp", "codex", "mistral-vibe", "continue", "goose"} {
		h, _ := hosts.ByID(id)

		entries, err := h.Entries(text)
		if err != nil || len(entries) == 0 {
			continue
		}

		found, err := im.references().FromHost(h, text)
		if err != nil {
			return nil, core.Errorf(core.KindOf(err), "%s: %s", path, err.Error())
		}

		s.addServers(found)

		return []*Source{s}, nil
	}

	if err := migrate.Mistake(path, text); err != nil {
		return nil, err
	}

	return nil, core.Errorf(core.Invalid, "%s contains no servers in a supported format", path).
		WithHint("supported: files of AI applications, servers.json of mcpm.sh, mcpm.yaml, Docker profiles, and ToolHive run configurations")
}

// addServers adds the servers that don't run through mcpm yet.
func (s *Source) addServers(found []migrate.Server) {
	for _, f := range found {
		if n, err := core.ParseMirrorName(f.Identifier); f.Ours {
			if err == nil {
				s.ours = append(s.ours, n)
			}
		} else {
			s.Servers = append(s.Servers, f)
		}
	}
}

// readHosts reads the existing files of AI applications, or only those of the application id.
func (im *Importer) readHosts(id string) []*Source {
	var all []*Source

	seen := map[string]bool{}
	taking := im.Registrar.Taking()

	for _, h := range hosts.All() {
		if id != "" && h.ID != id {
			continue
		}

		for _, p := range h.Paths(im.Registrar.Env) {
			text, err := store.ReadFile(p.Path, hostconfig.MaxFile)
			if (text == nil && err == nil) || seen[p.Path] {
				continue
			}

			seen[p.Path] = true

			s := &Source{Tool: h.Name, Path: p.Path, Host: &h, Scope: p.Scope}
			switch {
			case p.Scope == hosts.Project:
				s.Stays = "mcpm does not change files in projects"
			case !slices.ContainsFunc(taking, func(t hosts.Host) bool { return t.ID == h.ID }):
				s.Stays = h.Name + " is disabled in your .mcpmrc"
			}

			all = append(all, s)
			if err == nil {
				s.raw, err = h.Entries(text)
			}

			var found []migrate.Server
			if err == nil {
				found, err = im.references().FromHost(h, text)
			}

			if err != nil {
				s.Problem = progress.Clean(err.Error())
				continue
			}

			s.addServers(found)
		}
	}

	return all
}

// readTools reads the existing files of other tools, or only those of one tool.
func (im *Importer) readTools(tool string) []*Source {
	var all []*Source

	for _, p := range migrate.Places(im.Registrar.Env) {
		if tool != "" && p.Tool != tool {
			continue
		}

		if p.Why != "" {
			if _, err := os.Stat(p.Path); err == nil {
				all = append(all, &Source{Tool: p.Tool, Path: p.Path, Problem: p.Why})
			}

			continue
		}

		files := []string{p.Path}
		if p.Pattern != "" {
			files = paths.Glob(p.Path, p.Pattern)
		}

		var s *Source

		for i, file := range files {
			text, err := store.ReadFile(file, migrate.MaxFile)
			if text == nil && err == nil {
				continue
			}

			if s == nil {
				s = &Source{Tool: p.Tool, Path: p.Path}
				all = append(all, s)
			}

			if i >= maxRuns {
				s.Problem = "only the first 500 files were read"
				break
			}

			var found []migrate.Server
			if err == nil {
				found, err = migrate.Read(p.Format, text)
			}

			if err != nil {
				s.Problem = progress.Clean(filepath.Base(file) + ": " + err.Error())
				continue
			}

			s.addServers(found)
		}
	}

	return all
}

// references returns what the references in entries mean for the project that gets the servers.
func (im *Importer) references() migrate.Context {
	c := migrate.Context{Getenv: im.Getenv, Home: im.UserHome}
	if !im.Global {
		c.Workspace = im.FindProject().Dir
	}

	return c
}
