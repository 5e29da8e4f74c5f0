package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/manifest/workspace"
	"github.com/mcphub/mcphub/internal/lib/programs"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/sandboxcheck"
)

// maxHostFile is the maximum size of a configuration file.
const maxHostFile = 64 << 20

// place is a server in a project.
type place struct {
	project store.Project
	name    core.Name
}

// hostRecords records the servers that are installed and added to AI applications. The applications' entries are compared with
// it.
type hostRecords struct {
	locks    map[string]*store.Lockfile  // locks is indexed by directory of the project.
	recorded map[place][]string          // recorded lists, for each server, the applications to which mcpm added it.
	edited   map[string]map[place]string // edited has the entries of mcpm that were edited by hand, by application.
	gone     map[string]map[place]bool   // gone has the entries that were deleted, by application.
	moved    map[string]string           // moved has the new directory of each missing project that was searched for, or "".
	global   store.Project
	home     store.Home
}

// readHostRecords collects, for all projects, which servers mcpm has added to which AI applications. A dry run of adding them
// again shows which entries were edited or deleted since.
func (d *Doctor) readHostRecords(r *hostconfig.Registrar) (*hostRecords, error) {
	m := &hostRecords{
		locks:    map[string]*store.Lockfile{},
		recorded: map[place][]string{},
		edited:   map[string]map[place]string{},
		gone:     map[string]map[place]bool{},
		moved:    map[string]string{},
		global:   r.Home.Global(),
		home:     r.Home,
	}

	projects, err := d.projects()
	if err != nil {
		return nil, err
	}

	look, err := d.Registrar(true)
	if err != nil {
		return nil, err
	}

	for _, p := range slices.Clone(projects) { // Each workspace member has its own entries.
		dirs, _ := workspace.Members(p.Dir) // Errors in mcp.json are reported elsewhere.
		for _, dir := range dirs {
			projects = append(projects, store.Project{Dir: filepath.Join(p.Dir, filepath.FromSlash(dir)), Root: p.Dir})
		}
	}

	left, err := r.Recorded()
	if err != nil {
		return nil, err
	}

	for _, w := range left {
		if projectDeleted(w.Project) {
			projects = append(projects, w.Project)
		}
	}

	for _, p := range projects {
		where, err := r.Where(p)
		if err != nil {
			return nil, err
		}

		for name, ids := range where {
			m.recorded[place{p, name}] = ids
		}

		if len(where) == 0 || projectDeleted(p) {
			continue
		}

		changes, err := look.Register(p, slices.Collect(maps.Keys(where)))
		if err != nil {
			return nil, err
		}

		for _, c := range changes {
			switch c.Action {
			case "kept":
				if m.edited[c.Host.ID] == nil {
					m.edited[c.Host.ID] = map[place]string{}
				}

				m.edited[c.Host.ID][place{p, c.Server}] = c.Key
			case "added":
				if m.gone[c.Host.ID] == nil {
					m.gone[c.Host.ID] = map[place]bool{}
				}

				m.gone[c.Host.ID][place{p, c.Server}] = true
			}
		}
	}

	return m, nil
}

// locked reports whether a server is locked or linked in a project, or globally, where mcpm run looks next.
func (m *hostRecords) locked(p store.Project, name core.Name) (bool, error) {
	for _, at := range []store.Project{p, m.global} {
		links, err := m.home.Links(at)
		if err != nil {
			return false, err
		}

		if dir := links[name]; dir != "" {
			info, err := os.Stat(filepath.Join(dir, store.ManifestFile))
			return err == nil && info.Mode().IsRegular(), nil
		}

		lock := m.locks[at.Dir]
		if lock == nil {
			var err error
			if lock, err = store.ReadLock(at); err != nil {
				return false, err
			}

			m.locks[at.Dir] = lock
		}

		if lock.Servers[name] != nil {
			return true, nil
		}
	}

	return false, nil
}

// hosts checks the configuration files of all AI applications on this machine.
func (d *Doctor) hosts(context.Context) []Finding {
	r, err := d.Registrar(true)
	if err != nil {
		return []Finding{{Name: "files", Status: Problem, Text: err.Error()}}
	}

	m, err := d.readHostRecords(r)
	if err != nil {
		return []Finding{{Name: "records", Status: Problem, Text: err.Error(), Hint: "correct or remove this file"}}
	}

	var (
		out     []Finding
		without []string
	)

	missing, err := d.missingEntries(m)
	if err != nil {
		return []Finding{{Name: "records", Status: Problem, Text: err.Error()}}
	}

	found := r.Found()
	for _, h := range found {
		lacking := slices.DeleteFunc(slices.Clone(missing), func(f Finding) bool { return f.Name != h.Name })

		list := d.host(h, r.Env, m, slices.Concat(lacking, d.projectEntries(h, r.Env, m)))
		if len(list) == 0 {
			without = append(without, h.Name)
		}

		out = append(out, list...)
	}

	if len(found) == 0 {
		return []Finding{{Name: "none", Status: Absent, Text: "no supported AI application found"}}
	}

	if len(without) > 0 {
		out = append(out, Finding{Name: "others", Status: Absent, Text: core.List(without) + ": no servers from mcpm"})
	}

	return out
}

// host compares the entries of one AI application with the installed servers. out has its findings so far.
func (d *Doctor) host(h hosts.Host, env hosts.Env, m *hostRecords, out []Finding) []Finding {
	path := h.UserPath(env)
	if path == "" {
		return nil
	}

	say := func(s sandboxcheck.Status, fix, hint, format string, args ...any) Finding {
		return Finding{Name: h.Name, Status: s, Text: fmt.Sprintf(format, args...), Hint: hint, Fix: fix}
	}

	text, err := store.ReadFile(path, maxHostFile)
	if err != nil {
		return []Finding{say(Problem, "", "check the permissions of the file", "%v", err)}
	}

	entries, err := h.Entries(text)
	if err != nil {
		hint := "correct the file"
		if e := (*core.Error)(nil); errors.As(err, &e) && e.Hint != "" {
			hint = e.Hint
		}

		return []Finding{say(Problem, "", hint, "%s cannot be read: %v", path, err)}
	}

	seen := map[place]bool{}

	for _, key := range slices.Sorted(maps.Keys(entries)) {
		at, command, ok := d.parseEntry(h, entries[key], m)
		if !ok {
			continue
		}

		seen[at] = true

		fix := ""
		if slices.Contains(m.recorded[at], h.ID) {
			fix = fixHosts
		}

		if why := d.whyNotStartable(command); why != "" {
			hint := "change the command in the entry to the path of mcpm"
			if fix != "" {
				hint = "mcpm doctor --fix"
			}

			out = append(out, say(Problem, fix, hint, "%q starts %s, %s", phrase.Short(key), phrase.Short(command), why).about(at))

			continue
		}

		if members := hosts.Misplaced(h, entries[key]); len(members) > 0 {
			out = append(out, say(Problem, fix, "mcpm doctor --fix",
				"%q has both a command and settings of a remote server (%s); %s may reject the whole file", phrase.Short(key), strings.Join(members, ", "), h.Name).about(at))

			continue
		}

		have, err := m.locked(at.project, at.name)
		switch {
		case err != nil:
			out = append(out, say(Problem, "", "restore the lockfile from version control", "%q: %v", phrase.Short(key), err))
		case projectDeleted(at.project) && d.movedTo(m, at.project) != "":
			out = append(out, say(Notice, fix, "mcpm doctor --fix",
				"%q starts %s%s, which is now %s", phrase.Short(key), at.name, projectPhrase(at.project), d.movedTo(m, at.project)).about(at))
		case projectDeleted(at.project):
			hint := "remove the entry"
			if fix != "" {
				hint = "mcpm doctor --fix"
			}

			out = append(out, say(Problem, fix, hint, "%q starts %s%s, which no longer exists", phrase.Short(key), at.name, projectPhrase(at.project)).about(at))
		case !have:
			hint := "mcpm doctor --fix"
			if fix == "" || !m.dropped(at) {
				hint = "mcpm install " + d.projectFlags(at.project) + at.name.String() + ", or remove the entry"
				fix = ""
			}

			out = append(out, say(Problem, fix, hint,
				"%q starts %s, which is not installed%s", phrase.Short(key), at.name, strings.TrimSuffix(projectPhrase(at.project), forAllProjects)).about(at))
		case fix != "" && at.project.Global && !slices.Contains(hosts.Runs(h, entries[key]), "-g"):
			out = append(out, say(Notice, fix, "mcpm doctor --fix", "%q has no -g, so a project with its own %s would replace it", phrase.Short(key), at.name))
		}
	}

	for at, ids := range m.recorded {
		have, err := m.locked(at.project, at.name)
		if !slices.Contains(ids, h.ID) || seen[at] || err != nil || !have {
			continue
		}

		if key, ok := m.edited[h.ID][at]; ok {
			out = append(out, say(Notice, "", "mcpm hosts sync --force"+d.syncFlags(at.project),
				"%q was edited by hand and no longer runs %s%s", phrase.Short(key), at.name, projectPhrase(at.project)))
		} else if m.gone[h.ID][at] { // An entry that is neither edited nor deleted is in the project's own file for the application.
			out = append(out, missingEntry(h, at))
		}
	}

	slices.SortStableFunc(out, func(a, b Finding) int { return strings.Compare(a.Text, b.Text) })

	if len(out) == 0 && len(seen) > 0 {
		out = append(out, say(Fine, "", "", "%s, up to date", core.Plural(len(seen), "server")))
	}

	return out
}

// projectDeleted reports whether the directory of a project was deleted.
func projectDeleted(p store.Project) bool {
	return !p.Global && store.Missing(p.Dir)
}

// parseEntry parses an entry that runs mcpm: the server, its project, and the program.
func (d *Doctor) parseEntry(h hosts.Host, value json.RawMessage, m *hostRecords) (at place, command string, ok bool) {
	line := hosts.Runs(h, value)
	if len(line) < 3 || line[1] != "run" {
		return at, "", false
	}

	base := programs.Name(line[0])

	name, err := core.ParseLocalName(line[2])
	if err != nil || (base != "mcpm" && line[0] != d.Exe) {
		return at, "", false
	}

	at = place{m.global, name}
	if i := slices.Index(line, "-C"); i > 0 && i+1 < len(line) && line[3] != "-g" {
		at.project = store.ProjectAt(filepath.Clean(line[i+1]))
	}

	return at, line[0], true
}

// whyNotStartable returns why a command cannot be started, or "".
func (d *Doctor) whyNotStartable(command string) string {
	if !strings.ContainsAny(command, `/\`) {
		if _, err := d.LookPath(command); err != nil {
			return "which is not on PATH"
		}

		return ""
	}

	info, err := os.Stat(command)
	switch {
	case err != nil:
		return "which does not exist"
	case info.IsDir() || (d.OS != "windows" && info.Mode()&0o111 == 0):
		return "which is not executable"
	}

	return ""
}

const forAllProjects = " for all projects"

// projectPhrase returns the project as the end of a sentence about a server.
func projectPhrase(p store.Project) string {
	if p.Global {
		return forAllProjects
	}

	return " in " + p.Dir
}

// syncFlags returns the flags of mcpm hosts sync for a project.
func (d *Doctor) syncFlags(p store.Project) string {
	return strings.TrimSuffix(" "+d.projectFlags(p), " ")
}

// projectFlags returns the flags that make mcpm work on a project.
func (d *Doctor) projectFlags(p store.Project) string {
	switch {
	case p.Global:
		return "-g "
	case p.Dir != d.FindProject().Dir:
		return "-C " + shell.Quote(p.Dir) + " "
	}

	return ""
}
