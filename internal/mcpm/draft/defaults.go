package draft

import (
	"cmp"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/project"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/spdx"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

var notInName = lazyregexp.New(`[^a-z0-9._-]+`)

// FillIn fills in missing values from the image or the directory. account is that of the author, or "".
func (d *Draft) FillIn(dir, account string, report progress.Reporter) {
	if d.Described != nil {
		d.Found.About = *d.Described
	} else {
		d.Found = project.Read(dir)

		for _, problem := range project.Unreadable(dir) {
			report.Warnf("%s; the file is ignored", progress.Clean(problem))
		}
	}

	about := d.Found.About

	d.Version = cmp.Or(d.Version, about.Version, "0.1.0")
	d.Description = cmp.Or(d.Description, about.Description)

	about.License = spdx.Canonical(about.License)
	if unknown, err := spdx.Check(about.License); d.License == "" && err == nil && len(unknown) == 0 {
		d.License = about.License
	} else if d.License == "" && about.License != "" {
		report.Warnf("left out the license %.60q of %s, because it is not an SPDX expression; set one with --license", about.License, d.Found.File)
	}

	usual := NameFor(account, path.Base(cmp.Or(about.Name, filepath.Base(dir)))) // The npm scope is dropped, because it is unrelated to the scopes of a hub.
	d.Name = cmp.Or(d.Name, usual)

	if !d.hasStart() {
		d.Command = cmp.Or(commandLine(d.Found.Start), usualCommand(dir, path.Base(usual)))
	}

	if !d.hasStart() && d.Runtime == Docker {
		d.Command = DockerfileCommand(dir)
	}

	if !d.hasStart() && d.Runtime == "" && project.HasSkills(dir) {
		d.Command = commandLine(manifest.SkillsEntry())
	}
}

// UnknownScope takes the place of the account of a user who is not signed in.
const UnknownScope = "my-scope"

// NameFor proposes the name of an account's server in a directory.
func NameFor(account, dir string) string {
	base := strings.Trim(notInName.ReplaceAllString(strings.ToLower(dir), "-"), "-._")
	if len(base) < 2 {
		base = "server"
	}

	return "@" + cmp.Or(account, UnknownScope) + "/" + base
}

// commandLine returns the command of an entry as people type it.
func commandLine(s manifest.ServerSpec) string {
	line := s.Command

	for _, arg := range s.Args {
		if strings.Contains(arg, " ") {
			arg = `"` + arg + `"`
		}

		line += " " + arg
	}

	return line
}

// usualCommand returns the command for a file with a usual name, or "".
func usualCommand(dir, name string) string {
	for _, file := range []string{"dist/index.js", "index.js", "server.py", "main.py"} {
		if _, ok := ProjectFile(dir, file); ok {
			return map[string]string{".js": "node", ".py": "python3"}[path.Ext(file)] + " ${bundle}/" + file
		}
	}

	for _, file := range []string{"bin/" + name, name} {
		if info, err := os.Stat(filepath.Join(dir, file)); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			return "./" + file
		}
	}

	return ""
}

// copyProjectMetadata copies metadata from the project's other files, such as package.json. Their rules are looser, so it leaves
// out values that mcp.json does not allow.
func (d *Draft) copyProjectMetadata(m *manifest.Manifest, dir string, report progress.Reporter) {
	about := d.Found.About
	spec := m.Servers["default"]
	changes := map[string]func(*manifest.Manifest){
		"homepage":   func(m *manifest.Manifest) { m.Homepage = about.Homepage },
		"repository": func(m *manifest.Manifest) { m.Repository = about.Repository },
	}

	keywords, more := core.First(about.Keywords, manifest.MaxKeywords)
	changes["keywords"] = func(m *manifest.Manifest) { m.Keywords = keywords }

	if more > 0 {
		report.Warnf("left out %s of %s, because mcp.json allows %d", core.Plural(more, "keyword"), d.Found.File, manifest.MaxKeywords)
	}

	if icon := project.Icon(dir); icon != "" {
		m.Icons = []model.Icon{{Src: icon}}
	}

	if i := slices.Index(spec.Args, "-m"); i >= 0 && i+1 < len(spec.Args) && strings.HasPrefix(spec.Command, "python") {
		spec.Env = mergeEnv(spec.Env, project.PythonPath(dir, spec.Args[i+1]))
	}

	if spec.Command != "" && d.Command == commandLine(d.Found.Start) {
		spec.Env = mergeEnv(spec.Env, d.Found.Start.Env)
		spec.Platforms = d.Found.Start.Platforms
		m.Runtime = about.Runtime
		m.Platforms = about.Platforms
		changes["engines"] = func(m *manifest.Manifest) { m.Engines = about.Engines }
	}

	m.Servers["default"] = spec

	problems := func(m *manifest.Manifest) int {
		return len(slices.DeleteFunc(m.Validate(manifest.ForPublish), func(i core.Issue) bool { return i.Severity != core.SeverityError }))
	}

	for _, field := range slices.Sorted(maps.Keys(changes)) {
		changed := *m
		changes[field](&changed)

		if problems(&changed) <= problems(m) {
			*m = changed
		} else {
			report.Warnf("left out %q of %s, because mcp.json does not allow its value", field, d.Found.File)
		}
	}
}

func mergeEnv(env, more map[string]string) map[string]string {
	for name, value := range more {
		if env == nil {
			env = map[string]string{}
		}

		env[name] = value
	}

	return env
}

// IgnorePackages keeps the author's node_modules out of the bundle of a new server, which gets locked packages instead.
func (d *Draft) IgnorePackages(dir string, m *manifest.Manifest) error {
	file := filepath.Join(dir, ".mcpmignore")
	if _, err := os.Lstat(file); err == nil || !m.NeedsBundle() || d.Found.File != "package.json" {
		return nil
	}

	ignored, err := bundle.Ignores(dir, "node_modules")
	if err != nil {
		return err
	}

	if ignored {
		return nil
	}

	return store.WriteFile(file, []byte("# mcpm publish locks the dependencies, and users install them.\nnode_modules/\n"), 0o644)
}
