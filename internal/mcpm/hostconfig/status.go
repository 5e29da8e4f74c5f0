package hostconfig

import (
	"encoding/json"
	"os"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig/hostrecord"
)

// File describes an application's file.
type File struct {
	Host    hosts.Host
	Scope   hosts.Scope
	Path    string        // Path is "" if the application does not support this system.
	Moved   bool          // The user changed its path.
	Found   bool          // The application is installed, or the project file exists.
	Takes   bool          // Installed servers are added to the file.
	Servers [][]core.Name // Servers holds the servers of each requested project, sorted.
	Beyond  int           // Beyond counts servers that mcpm added for other projects.
	Others  int           // Others counts entries not managed by mcpm.
	Err     error
}

// Files returns the user file of every known application, and the existing application files of the project at
// Env.Project. Servers counts the servers that mcpm added for projects.
func (r *Registrar) Files(projects ...store.Project) ([]File, error) {
	rec, err := r.readRecord()
	if err != nil {
		return nil, err
	}

	var keys []string
	for _, p := range projects {
		keys = append(keys, p.Key())
	}

	var out []File

	for _, h := range hosts.All() {
		f := File{
			Host:  h,
			Scope: hosts.User,
			Path:  h.UserPath(r.Env),
			Moved: r.Env.Override[h.ID] != "",
			Found: r.isInstalled(h),
			Takes: r.receivesServers(h),
		}
		f.countEntries(rec.Files[f.Path], keys)
		out = append(out, f)

		for _, p := range h.Paths(r.Env) {
			if p.Scope != hosts.Project || !isFile(p.Path) {
				continue
			}

			if !f.Found && !f.Takes && sharesFile(h, p.Path, r.Env) { // The file is no sign of this application.
				continue
			}

			own := File{Host: h, Scope: hosts.Project, Path: p.Path, Found: true}
			own.countEntries(rec.Files[p.Path], keys)
			out = append(out, own)
		}
	}

	return out, nil
}

// sharesFile reports whether an application uses the project file of one that comes before it, as VS Code Insiders does.
func sharesFile(h hosts.Host, path string, env hosts.Env) bool {
	first := slices.IndexFunc(hosts.All(), func(other hosts.Host) bool { return other.ProjectPath(env) == path })
	return first >= 0 && hosts.All()[first].ID != h.ID
}

// countEntries reads the file. It does not count recorded entries that the file no longer has.
func (f *File) countEntries(rec *hostrecord.File, keys []string) {
	f.Servers = make([][]core.Name, len(keys))
	if f.Path == "" {
		return
	}

	text, err := store.ReadFile(f.Path, MaxFile)
	if err != nil {
		f.Err = err
		return
	}

	have, err := f.Host.Entries(text)
	if err != nil {
		f.Err = store.InFile(f.Path, err)
		return
	}

	for key, value := range have {
		var e hostrecord.Entry
		if rec != nil {
			e = rec.Entries[key]
		}

		if e.Server == "" && f.Scope == hosts.Project && len(keys) > 0 { // The entry came with a clone or another branch.
			e = hostrecord.Entry{Server: sharedServer(f.Host, value), Project: keys[0]}
		}

		i := slices.Index(keys, e.Project)
		switch {
		case e.Server == "" || !hostrecord.Runs(f.Host, value, e.Server):
			f.Others++
		case i < 0:
			f.Beyond++
		case !slices.Contains(f.Servers[i], e.Server):
			f.Servers[i] = append(f.Servers[i], e.Server)
		}
	}

	for _, names := range f.Servers {
		slices.Sort(names)
	}
}

// sharedServer returns the server that an entry in a project's file runs with the mcpm on PATH, or "".
func sharedServer(h hosts.Host, value json.RawMessage) core.Name {
	line := hosts.Runs(h, value)
	if len(line) < 3 || line[0] != "mcpm" || slices.Contains(line, "-g") {
		return ""
	}

	name, err := core.ParseLocalName(line[2])
	if err != nil {
		return ""
	}

	return name
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
