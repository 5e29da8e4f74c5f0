package pins

import (
	"encoding/json"
	"slices"
	"strings"
)

// Servers offer some tools only to clients that can use them, for example a tool that asks the user. So the first list for a
// client with more capabilities than all earlier ones counts as a first use, too. This is safe because the server does not control
// which client connects.

const (
	maxClients      = 32 // maxClients limits the kinds of clients in one file.
	maxSetups       = 64
	maxCapabilities = 64
	maxCapability   = 100
)

// Client returns the kind of a client: the sorted names of its capabilities, separated by spaces.
func Client(capabilities json.RawMessage) string {
	var all map[string]map[string]json.RawMessage

	_ = json.Unmarshal(capabilities, &all)

	var names []string

	for name, parts := range all {
		if parts != nil && name != "experimental" && name != "extensions" {
			names = append(names, name)
		}

		for part := range parts {
			if part != "listChanged" && part != "form" { // These capabilities do not widen what a tool can do.
				names = append(names, name+"."+part)
			}
		}
	}

	names = slices.DeleteFunc(names, func(n string) bool { return len(n) > maxCapability || len(strings.Fields(n)) != 1 })
	slices.Sort(names)

	return strings.Join(names[:min(len(names), maxCapabilities)], " ")
}

// Covers reports whether all tools were recorded for a client with at least these capabilities.
func (f *File) Covers(client string) bool {
	return len(f.Clients) >= maxClients || slices.ContainsFunc(f.Clients, func(known string) bool {
		has := strings.Fields(known)
		return !slices.ContainsFunc(strings.Fields(client), func(name string) bool { return !slices.Contains(has, name) })
	})
}

// isNewKindOfClient reports whether no earlier client, with any version of the server, had all capabilities of the current one. It is
// false for files that did not record capabilities.
func (f *File) isNewKindOfClient() bool {
	if f.Complete && len(f.Clients) == 0 {
		return false
	}

	all := append([]*File{f}, f.others...)

	return slices.ContainsFunc(all, func(o *File) bool { return len(o.Clients) > 0 }) &&
		!slices.ContainsFunc(all, func(o *File) bool { return o.Covers(f.Client) })
}

// NewSetup reports whether the user has changed the server's setup since all tools were seen. Tools that appear then are the
// result of that change. It is false for files that do not say which setups they had.
func (f *File) NewSetup() bool {
	return f.Setup != "" && len(f.Setups) > 0 && len(f.Setups) < maxSetups && !slices.Contains(f.Setups, f.Setup)
}
