package main

import (
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
)

// summary is what an update can change in an entry.
type summary struct {
	version      string
	capabilities map[string]string // capabilities has the fingerprints by name.
}

func summaryOf(m *manifest.Manifest) summary {
	s := summary{m.Version, map[string]string{}}
	for _, c := range manifest.CapabilitiesOf(m) {
		s.capabilities[c.Name] += capability.Fingerprint([]core.Capability{c})
	}

	return s
}

func (s summary) changes(next summary) (out []string) {
	if s.version != next.version {
		out = append(out, s.version+" -> "+next.version)
	}

	names := map[string][]string{}

	for name, is := range next.capabilities {
		if was, known := s.capabilities[name]; !known {
			names["added"] = append(names["added"], name)
		} else if was != is {
			names["changed"] = append(names["changed"], name)
		}
	}

	for name := range s.capabilities {
		if _, kept := next.capabilities[name]; !kept {
			names["removed"] = append(names["removed"], name)
		}
	}

	for _, kind := range slices.Sorted(maps.Keys(names)) {
		out = append(out, kind+" "+strings.Join(slices.Sorted(slices.Values(names[kind])), ", "))
	}

	return out
}
