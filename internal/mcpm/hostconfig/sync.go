package hostconfig

import (
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/hostchoice"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig/hostrecord"
)

// Want is the list of servers of a project that applications should have.
type Want struct {
	Project store.Project
	Servers []core.Name
}

// Sync updates the files of AI applications: it adds missing servers, and removes servers of the same projects that are
// no longer wanted in general or in an application. Servers of other projects do not change. Linked working copies are
// included.
func (r *Registrar) Sync(wants ...Want) ([]Change, error) {
	wants = slices.Clone(wants)
	for i, w := range wants {
		links, err := r.Home.Links(w.Project)
		if err != nil {
			return nil, err
		}

		for name := range links {
			if !slices.Contains(w.Servers, name) {
				wants[i].Servers = append(slices.Clone(wants[i].Servers), name)
			}
		}

		slices.Sort(wants[i].Servers)
	}

	var projects []store.Project
	for _, w := range wants {
		projects = append(projects, w.Project)
	}

	return r.edit(func(rec *hostrecord.Record, h hosts.Host, path string, f *hostrecord.File) ([]Change, error) {
		var all []Change

		for _, w := range wants {
			if f.Own == "" && !w.Project.Global {
				f.Follow(w.Project.Key(), w.Servers, store.Missing)
			}

			if !r.Returning {
				rec.Forget(w.Project.Key(), w.Servers)
			}

			names, err := r.serversForFile(rec, h, path, f, w)
			if err != nil {
				return all, err
			}

			var gone []core.Name

			for _, e := range f.Entries {
				if e.Project == w.Project.Key() && !e.Left && !slices.Contains(names, e.Server) {
					gone = append(gone, e.Server)
				}
			}

			done, err := r.unregisterIn(h, path, f, w.Project, gone)
			if err != nil {
				return all, err
			}

			all = append(all, done...)

			if len(names) == 0 {
				continue
			}

			if done, err = r.registerIn(h, path, f, w.Project, names); err != nil {
				return all, err
			}

			all = append(all, done...)
		}

		return all, nil
	}, projects...)
}

// Recorded returns the recorded servers in application files by project, the global one first.
func (r *Registrar) Recorded() ([]Want, error) {
	rec, err := r.readRecord()
	if err != nil {
		return nil, err
	}

	servers := map[string]map[core.Name]bool{}

	for _, f := range rec.Files {
		for _, e := range f.Entries {
			if e.Left {
				continue
			}

			if servers[e.Project] == nil {
				servers[e.Project] = map[core.Name]bool{}
			}

			servers[e.Project][e.Server] = true
		}
	}

	var out []Want

	for _, dir := range slices.Sorted(maps.Keys(servers)) {
		out = append(out, Want{r.projectAt(dir), slices.Sorted(maps.Keys(servers[dir]))})
	}

	return out, nil
}

// Narrow limits servers of a project to some applications, or removes the limit if there are no hosts. It takes effect
// with the next Sync or Register.
func (r *Registrar) Narrow(p store.Project, servers []core.Name, hosts []string) {
	if r.narrowed.Only == nil {
		r.narrowed.Only = map[string]map[core.Name][]string{}
	}

	key := p.Key()
	if r.narrowed.Only[key] == nil {
		r.narrowed.Only[key] = map[core.Name][]string{}
	}

	for _, n := range servers {
		r.narrowed.Only[key][n] = slices.Clone(hosts)
	}
}

// Widen adds applications to those that a server is limited to. It does nothing for a server without a limit.
func (r *Registrar) Widen(p store.Project, server core.Name, hosts []string) error {
	rec, err := r.readRecord()
	if err != nil {
		return err
	}

	if only := rec.Only[p.Key()][server]; len(only) > 0 {
		all := slices.DeleteFunc(slices.Concat(only, hosts), func(id string) bool { return id == nowhere })
		r.Narrow(p, []core.Name{server}, slices.Compact(slices.Sorted(slices.Values(all))))
	}

	return nil
}

// Selection has the applications that servers are limited to, by the directory of their project and by server.
type Selection map[string]map[core.Name][]string

// ReadSelection returns the limits for the servers of a project, and of the members of its workspace.
func ReadSelection(h store.Home, p store.Project) (Selection, error) {
	rec, err := (&Registrar{Home: h}).readRecord()
	if err != nil {
		return nil, err
	}

	out := Selection{}

	for dir, servers := range rec.Only {
		if isProjectOrMember(p, dir) {
			out[dir] = servers
		}
	}

	return out, nil
}

// Select limits servers of a project as in an earlier selection.
func (r *Registrar) Select(p store.Project, servers []core.Name, was Selection) {
	for _, name := range servers {
		r.Narrow(p, []core.Name{name}, was[p.Key()][name])
	}
}

// Save records the limits from Narrow without editing files.
func (r *Registrar) Save() error {
	_, err := r.edit(func(*hostrecord.Record, hosts.Host, string, *hostrecord.File) ([]Change, error) { return nil, nil })
	return err
}

// nowhere is a placeholder for servers without any application. No application has this name.
const nowhere = "none"

// Withhold excludes servers of a project from all applications until Narrow is called. It does not edit files, so
// existing entries stay.
func (r *Registrar) Withhold(p store.Project, servers []core.Name) error {
	in, err := r.Where(p)
	if err != nil {
		return err
	}

	r.Narrow(p, slices.DeleteFunc(slices.Clone(servers), func(n core.Name) bool { return len(in[n]) > 0 }), []string{nowhere})

	return r.Save()
}

// serversForFile returns the servers for a file. There are none if the application is excluded, if the user changed the path of
// its file, or if the project uses another file.
func (r *Registrar) serversForFile(rec *hostrecord.Record, h hosts.Host, path string, f *hostrecord.File, w Want) ([]core.Name, error) {
	if f.Own != "" && f.Own != w.Project.Key() { // The file is that of another project.
		return nil, nil
	}

	if f.Own == "" {
		moved := r.Env.Override[h.ID] != "" && path != h.UserPath(r.Env)
		if moved || !r.receivesServers(h) {
			return nil, nil
		}
	}

	choice, err := r.choiceOf(w.Project)
	if err != nil {
		return nil, err
	}

	if hostchoice.LeavesOut(choice, h.ID) || (r.projectFilePath(h, w.Project, choice) != "") != (f.Own != "") {
		return nil, nil
	}

	only := rec.Only[w.Project.Key()]

	names := slices.DeleteFunc(slices.Clone(w.Servers), func(n core.Name) bool { return len(only[n]) > 0 && !slices.Contains(only[n], h.ID) })
	if f.Own != "" {
		return names, nil
	}

	return r.withoutDisabled(w.Project, names)
}

// choiceOf returns a project's settings for applications, which are read once.
func (r *Registrar) choiceOf(p store.Project) (map[string]hostchoice.Place, error) {
	if choice, ok := r.choices[p.Dir]; ok {
		return choice, nil
	}

	choice, err := store.ProjectHosts(p, r.Env.Home)
	if err == nil {
		r.Suppose(p, choice)
	}

	return choice, err
}

// Suppose makes the registrar use these "hosts" for a project instead of those in its .mcpmrc.
func (r *Registrar) Suppose(p store.Project, hosts map[string]hostchoice.Place) {
	if r.choices == nil {
		r.choices = map[string]map[string]hostchoice.Place{}
	}

	r.choices[p.Dir] = hosts
}

func (r *Registrar) receivesServers(h hosts.Host) bool {
	found := r.isInstalled(h)
	if r.Takes == nil {
		return found
	}

	return r.Takes(h.ID, found)
}

// Where returns the applications with a recorded entry for each server of a project.
func (r *Registrar) Where(p store.Project) (map[core.Name][]string, error) {
	rec, err := r.readRecord()
	if err != nil {
		return nil, err
	}

	out := map[core.Name][]string{}

	for _, h := range hosts.All() {
		for _, f := range rec.Files {
			if f.Host != h.ID {
				continue
			}

			for _, e := range f.Entries {
				if e.Project == p.Key() && !e.Left && !slices.Contains(out[e.Server], h.ID) {
					out[e.Server] = append(out[e.Server], h.ID)
				}
			}
		}
	}

	return out, nil
}
