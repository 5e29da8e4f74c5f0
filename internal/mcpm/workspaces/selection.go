package workspaces

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/edit"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/format/manifest/workspace"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// Part is an mcp.json: of a project, or of the root or a member of a workspace.
type Part struct {
	store.Project
	Member   string             // Member is the name in the lockfile: "." for the root, and "" outside of a workspace.
	Text     []byte             // Text is the content of mcp.json, or nil if the file is missing.
	Manifest *manifest.Manifest // Manifest is never nil.
}

// Selection has the mcp.json files that a command works on, and those that share their lockfile.
type Selection struct {
	Owner    store.Project // Owner has the lockfile.
	All      []*Part       // All has the root first, then the members by directory. Outside of a workspace, it has only the project.
	Selected []*Part       // Selected has the files to work on.
}

// Reach is what a command works on at the root of a workspace, if no member is selected.
type Reach bool

const (
	RootOnly Reach = false // RootOnly selects the mcp.json of the root.
	Whole    Reach = true  // Whole selects the root and all members.
)

// Select returns the files to work on: the global servers, the selected members, the current member, or at the root of
// a workspace, what reach says.
func (p *Filter) Select(here store.Project, at store.Machine, reach Reach) (*Selection, error) {
	s := &Selection{Owner: here.Owner()}

	if !here.Global {
		w, err := Find(at)
		if err != nil {
			return nil, err
		}

		if w != nil && w.Root.Dir == s.Owner.Dir {
			return p.selectInWorkspace(at, here, w, reach)
		}
	}

	if p.Any() {
		_, err := p.Choose(at)
		return nil, err
	}

	part, err := readPart(here, "")
	if err != nil {
		return nil, err
	}

	s.All = []*Part{part}
	s.Selected = []*Part{part}

	return s, nil
}

func (p *Filter) selectInWorkspace(at store.Machine, here store.Project, w *Workspace, reach Reach) (*Selection, error) {
	s := &Selection{Owner: w.Root}

	root, err := readPart(w.Root, store.RootMember)
	if err != nil {
		return nil, err
	}

	s.All = []*Part{root}

	for _, m := range w.Members {
		part, err := readPart(store.Project{Dir: w.dir(m), Root: w.Root.Dir}, m.Dir)
		if err != nil {
			return nil, err
		}

		s.All = append(s.All, part)
	}

	dirs := []string{here.Dir}
	switch {
	case p.Any():
		if dirs, err = p.Choose(at); err != nil {
			return nil, err
		}
	case here.Dir == w.Root.Dir && reach == Whole:
		s.Selected = s.All
		return s, nil
	}

	for _, part := range s.All {
		if slices.Contains(dirs, part.Dir) {
			s.Selected = append(s.Selected, part)
		}
	}

	return s, nil
}

func readPart(p store.Project, member string) (*Part, error) {
	m, text, err := store.ReadManifest(p)
	if err != nil {
		return nil, err
	}

	if m == nil {
		m = &manifest.Manifest{}
	}

	return &Part{Project: p, Member: member, Text: text, Manifest: m}, nil
}

// Alone reports whether the project is not part of a workspace.
func (s *Selection) Alone() bool { return s.All[0].Member == "" }

// Whole reports whether a whole workspace is selected.
func (s *Selection) Whole() bool { return !s.Alone() && len(s.Selected) == len(s.All) }

// Named returns the part for a member in the lockfile, or nil if it no longer exists.
func (s *Selection) Named(member string) *Part {
	if i := slices.IndexFunc(s.All, func(p *Part) bool { return p.Member == member }); i >= 0 {
		return s.All[i]
	}

	return nil
}

// Lock returns what is locked for the selection. See store.ReadLock.
func (s *Selection) Lock() (*store.Lockfile, error) {
	if s.Alone() || s.Selected[0].Member == store.RootMember {
		return store.ReadLockfile(s.Owner.Lock())
	}

	if len(s.Selected) == 1 {
		return store.ReadLock(s.Selected[0].Project)
	}

	l, err := store.ReadLockfile(s.Owner.Lock())
	if err != nil {
		return nil, err
	}

	var who []string
	for _, p := range s.Selected {
		who = append(who, p.Member)
	}

	return l.For(who...), nil
}

// String returns the name of the part for messages.
func (p *Part) String() string {
	switch {
	case p.Member == "":
		return "your project"
	case p.Member == store.RootMember:
		return "the root of the workspace"
	}

	if n, err := core.ParseMirrorName(p.Manifest.Name); err == nil {
		return n.String()
	}

	return p.Member
}

// File returns the path of its mcp.json, relative to the root of the workspace.
func (p *Part) File() string {
	if p.Member == "" || p.Member == store.RootMember {
		return store.ManifestFile
	}

	return p.Member + "/" + store.ManifestFile
}

// Flag returns the flag that selects the part, after a space, or "" if none is needed.
func (p *Part) Flag() string {
	if p.Member == "" || p.Member == store.RootMember {
		return p.Project.Flag()
	}

	return " -w " + p.String()
}

// Where is like Flag, for a command that is started inside of a member.
func (p *Part) Where() string {
	if p.Member == store.RootMember {
		return " -C " + shell.Quote(p.Dir)
	}

	return p.Flag()
}

// Specs returns the dependencies: servers of a hub, and workspace members.
func (p *Part) Specs() (others, local map[core.Name]core.Spec, err error) {
	all, err := core.ParseSpecs(p.Manifest.DevDependencies, p.Manifest.Dependencies)
	if err != nil {
		e := core.Errorf(core.KindOf(err), "%s: %s", p.File(), err.Error())
		return nil, nil, e
	}

	others, local = workspace.Split(all)

	return others, local, nil
}

// Overrides returns the overrides in the mcp.json of the root, which apply to the whole workspace. Warnings name
// members with their own overrides, which have no effect.
func (s *Selection) Overrides() (overrides map[core.Name]string, warnings []string) {
	overrides = map[core.Name]string{}

	for k, v := range s.All[0].Manifest.Overrides {
		if n, err := core.ParseLocalName(k); err == nil {
			overrides[n] = v
		}
	}

	for _, p := range s.All[1:] {
		if len(p.Manifest.Overrides) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s: overrides in members have no effect; move them to the mcp.json at the root of the workspace", p.File()))
		}
	}

	return overrides, warnings
}

// NestedLocks returns the members that still have their own lockfile, from before they joined the workspace.
func (s *Selection) NestedLocks() []*Part {
	var out []*Part

	for _, p := range s.All[1:] {
		if lock, err := store.ReadFile(p.OwnLock(), store.MaxLock); lock != nil || err != nil {
			out = append(out, p)
		}
	}

	return out
}

// Locals returns the directories of the members for a part's "workspace:" ranges. It fails with NotFound if there is no
// such member, and with Conflict if its version does not match.
func (s *Selection) Locals(local map[core.Name]core.Spec) (map[core.Name]string, error) {
	if len(local) == 0 {
		return nil, nil
	}

	var w *Workspace
	if !s.Alone() {
		w = &Workspace{Root: s.Owner}
		for _, p := range s.All[1:] {
			n, _ := core.ParseMirrorName(p.Manifest.Name)
			w.Members = append(w.Members, workspace.Member{Name: n, Dir: filepath.ToSlash(p.Member), Version: p.Manifest.Version})
		}
	}

	return w.locals(local)
}

// DependencyLines returns the line of each dependency in mcp.json.
func DependencyLines(text []byte) map[core.Name]int {
	lines := map[core.Name]int{}

	doc, err := jsonc.Parse(store.ManifestFile, text, true)
	if err != nil {
		return lines
	}

	for _, group := range []string{edit.DevDependencies, edit.Dependencies} { // The later group wins.
		if deps := doc.Get(group); deps != nil {
			for _, m := range deps.Members {
				if n, err := core.ParseLocalName(m.Name); err == nil {
					lines[n] = m.Line
				}
			}
		}
	}

	return lines
}
