package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
)

// CheckEntries returns what is wrong with the entries in AI applications for the current project, for all projects, and for
// projects that are gone. Problems of the last kind are only notices, because no server of this project depends on them.
// global leaves out all but those for all projects.
func (d *Doctor) CheckEntries(ctx context.Context, global bool) ([]Finding, error) {
	scopes, err := d.Scopes(global)
	if err != nil {
		return nil, err
	}

	var out []Finding

	for _, f := range askAll(ctx, []probe{{"hosts", longTimeout, d.hosts}}) {
		if f.Server == "" {
			continue
		}

		if projectDeleted(f.Project) && !global {
			f.Status = Notice
		} else if !slices.ContainsFunc(scopes, func(p store.Project) bool { return p.Dir == f.Project.Dir }) {
			continue
		}

		out = append(out, f)
	}

	return out, nil
}

// about marks a finding as one about the entry of a server.
func (f Finding) about(at place) Finding {
	f.Project = at.project
	f.Server = at.name

	return f
}

// unlisted returns the servers of the current project, and for all projects, that no application has an entry for,
// as after a switch to a branch with another server. Projects that were never installed here are left out.
func (d *Doctor) unlisted(m *hostRecords) ([]hostconfig.Want, error) {
	scopes, err := d.Scopes(false)
	if err != nil {
		return nil, err
	}

	var out []hostconfig.Want

	for _, p := range scopes {
		w, _, err := hostconfig.WantOf(p)
		if err != nil {
			continue // The check of the store reports it.
		}

		w.Servers = slices.DeleteFunc(w.Servers, func(name core.Name) bool { return len(m.recorded[place{p, name}]) > 0 })
		if len(w.Servers) > 0 && m.home.Knows(p) {
			out = append(out, w)
		}
	}

	return out, nil
}

// missingEntries returns a finding for each entry that the servers of unlisted lack.
func (d *Doctor) missingEntries(m *hostRecords) ([]Finding, error) {
	r, err := d.Registrar(true)
	if err != nil {
		return nil, err
	}

	wants, err := d.unlisted(m)
	if err != nil {
		return nil, err
	}

	var out []Finding

	for _, w := range wants {
		changes, err := r.Register(w.Project, w.Servers)
		if err != nil {
			return nil, err
		}

		for _, c := range changes {
			if c.Action == "added" {
				out = append(out, missingEntry(c.Host, place{w.Project, c.Server}))
			}
		}
	}

	return out, nil
}

func missingEntry(h hosts.Host, at place) Finding {
	text := fmt.Sprintf("the entry of %s%s is missing", at.name, projectPhrase(at.project))
	return Finding{Name: h.Name, Status: Notice, Text: text, Hint: "mcpm doctor --fix", Fix: fixHosts}.about(at)
}

// dropped reports whether a project no longer has a server at all. A project without its mcp.json may only be on another branch.
func (m *hostRecords) dropped(at place) bool {
	have, err := m.locked(at.project, at.name)
	if err != nil {
		return false
	}

	_, uninstalled, err := hostconfig.WantOf(at.project)
	if err != nil {
		return false
	}

	return !have && !slices.Contains(uninstalled, at.name) && (at.project.Global || at.project.Exists())
}

// projectEntries checks the entries that mcpm added to the application's file in the current project.
func (d *Doctor) projectEntries(h hosts.Host, env hosts.Env, m *hostRecords) (out []Finding) {
	p := d.FindProject()
	env.Project = p.Dir

	for _, e := range hostconfig.Entries(m.home, p) {
		if e.Path != h.ProjectPath(env) || e.Path == h.UserPath(env) || e.Project != p.Key() {
			continue
		}

		at := place{p, e.Server}
		f := Finding{Name: h.Name, Status: Problem}.about(at)
		program := hosts.Runs(h, []byte(e.Value))[0]
		why := d.whyNotStartable(program)

		switch {
		case m.dropped(at):
			f.Text = fmt.Sprintf("%q starts %s, which is not installed%s", phrase.Short(e.Key), e.Server, projectPhrase(p))
			f.Hint = "mcpm doctor --fix"
			f.Fix = fixHosts
		case why != "":
			f.Text = fmt.Sprintf("%q starts %s, %s", phrase.Short(e.Key), phrase.Short(program), why)
			f.Hint = "add the directory of mcpm to PATH, or run mcpm hosts sync to use its full path"
		default:
			continue
		}

		out = append(out, f)
	}

	return out
}

// movedTo returns the directory that a missing project has now, or "".
func (d *Doctor) movedTo(m *hostRecords, p store.Project) string {
	if _, searched := m.moved[p.Dir]; !searched {
		m.moved[p.Dir] = m.home.FindMoved(p.Dir, d.Dir, d.UserHome)
	}

	return m.moved[p.Dir]
}

// followMoves lets the entries and values of the projects that were moved follow them.
func (d *Doctor) followMoves(ctx context.Context, m *hostRecords) (done []string, err error) {
	for at := range m.recorded {
		if projectDeleted(at.project) {
			d.movedTo(m, at.project)
		}
	}

	for _, from := range slices.Sorted(maps.Keys(m.moved)) {
		to := m.moved[from]
		if to == "" {
			continue
		}

		if err := d.Follow(ctx, store.ProjectAt(to).Owner().Dir); err != nil {
			return done, err
		}

		done = append(done, "followed "+from+" to "+to)
	}

	return done, nil
}
