package importer

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/onhub"
)

// lostSettings returns a note for each field and variable of an old entry that the replacing server will not get.
func (im *Importer) lostSettings(it *Item, k *onhub.Known, key string) (notes []string) {
	var kept map[string]json.RawMessage

	replaced := it.Host != nil && it.Stays == "" && !im.KeepEntries
	if replaced {
		if rest, err := hosts.Replaced(*it.Host, it.raw[it.Key], func(string) bool { return true }); err == nil { // After an error, all unread fields count as lost.
			_ = json.Unmarshal(rest, &kept)
		}
	}

	if gone := slices.DeleteFunc(slices.Clone(it.Unread), func(name string) bool { return kept[name] != nil }); len(gone) > 0 {
		notes = append(notes, "not imported: "+core.List(gone))
	}

	if len(it.Filled) > 0 {
		notes = append(notes, "read from your environment now, not at each start: "+core.List(it.Filled))
	}

	for _, name := range []string{"envFile", "env_keys", "env_vars"} {
		if kept[name] != nil && slices.Contains(it.Unread, name) {
			notes = append(notes, name+" stays in the entry; in the sandbox, the server only gets the variables that it declares")
		}
	}

	declared := onhub.InputNames(k.Manifest, k.Manifest.Servers[key])
	unknown := slices.DeleteFunc(slices.Concat(it.Match.Fit.Stays, it.Elsewhere), func(name string) bool {
		return slices.ContainsFunc(declared, func(d string) bool { return strings.EqualFold(d, name) })
	})

	switch {
	case len(unknown) == 0:
	case replaced && it.Kind != migrate.Remote:
		notes = append(notes, "the server does not declare "+core.List(unknown)+
			"; to pass it into the sandbox: mcpm allow"+store.Project{Global: im.Global}.Flag()+" "+k.Name.String()+" env="+strings.Join(unknown, " env="))
	case it.Kind != migrate.Remote || len(it.Match.Fit.Needs) == 0: // A header may have a setting with another name.
		notes = append(notes, "not imported, because the server does not declare it: "+core.List(unknown))
	}

	return notes
}
