package hostconfig

import (
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig/hostrecord"
)

// Disabled has the servers that the user has switched off, by the key of their project. Each has the entries that it had in
// the files of applications, so that enabling it restores the user's changes to them.
type Disabled map[string]map[core.Name][]Entry

// DisabledPath returns the file that lists the servers that are switched off.
func DisabledPath(h store.Home) string { return h.Path("disabled.json") }

// ReadDisabled returns the servers that are switched off on this machine.
func ReadDisabled(h store.Home) (Disabled, error) {
	d := Disabled{}
	err := store.ReadJSON(DisabledPath(h), &d)

	return d, err
}

// Has reports whether a server is switched off.
func (d Disabled) Has(p store.Project, name core.Name) bool {
	_, off := d[p.Key()][name]
	return off
}

// Refuse returns an error if a server is switched off.
func (d Disabled) Refuse(p store.Project, name core.Name) error {
	if !d.Has(p, name) {
		return nil
	}

	return store.Refused("%s is switched off", name).WithHint("mcpm enable%s %s", p.Flag(), name)
}

// Disable switches servers off, and removes them from the user's files. The files of a project stay, since others use them.
func (r *Registrar) Disable(p store.Project, names []core.Name) ([]Change, error) {
	entries := Entries(r.Home, p)

	err := r.changeDisabled(p, func(off map[core.Name][]Entry) {
		for _, name := range names {
			if _, already := off[name]; !already {
				off[name] = slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return e.Server != name || e.Project != p.Key() })
			}
		}
	})
	if err != nil {
		return nil, err
	}

	return r.edit(func(_ *hostrecord.Record, h hosts.Host, path string, f *hostrecord.File) ([]Change, error) {
		if f.Own != "" {
			return nil, nil
		}

		return r.unregisterIn(h, path, f, p, names)
	})
}

// Enable switches servers on. The next Register or Sync restores their entries.
func (r *Registrar) Enable(p store.Project, names []core.Name) error {
	return r.changeDisabled(p, func(off map[core.Name][]Entry) {
		for _, name := range names {
			r.Earlier = append(r.Earlier, off[name]...)
			delete(off, name)
		}
	})
}

func (r *Registrar) changeDisabled(p store.Project, change func(map[core.Name][]Entry)) error {
	unlock, err := r.Home.Lock("disabled")
	if err != nil {
		return err
	}
	defer unlock()

	all, err := ReadDisabled(r.Home)
	if err != nil {
		return err
	}

	off := map[core.Name][]Entry{}
	maps.Copy(off, all[p.Key()])
	change(off)

	r.disabled = Disabled{p.Key(): off}
	for key, servers := range all {
		if key != p.Key() {
			r.disabled[key] = servers
		}
	}

	if r.DryRun || len(off) == len(all[p.Key()]) {
		return nil
	}

	return store.WriteJSON(DisabledPath(r.Home), r.disabled, 0o600)
}

// withoutDisabled removes the servers that are switched off.
func (r *Registrar) withoutDisabled(p store.Project, names []core.Name) (_ []core.Name, err error) {
	if r.disabled == nil {
		if r.disabled, err = ReadDisabled(r.Home); err != nil {
			return nil, err
		}
	}

	return slices.DeleteFunc(names, func(name core.Name) bool { return r.disabled.Has(p, name) }), nil
}
