package main

import (
	"strings"

	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

var registries = map[string]string{model.RegistryURLNPM: "npm", model.RegistryURLPyPI: "PyPI"}

// nameRegistries puts the names of package registries in place of their hosts, which no file of this project contains.
// Servers ask them for updates.
func nameRegistries(all []findings.Finding) {
	for address, name := range registries {
		host := strings.TrimPrefix(address, "https://")
		replace := strings.NewReplacer(address, name, host+":443", name, host, name).Replace

		for i := range all {
			f := &all[i]
			f.Message, f.Excerpt = replace(f.Message), replace(f.Excerpt)

			if strings.HasPrefix(f.Host, host) {
				f.Host = ""
			}
		}
	}
}
