package web

import (
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// directWay is how an AI application reaches or starts a server without mcpm.
type directWay struct {
	hosts.Entry
	Placeholders []string // Placeholders stand in the entry for values that the user must fill in.
}

// directWayOf prefers a remote server, which runs nothing on the user's machine. It returns nil for a version that is recalled,
// refused by rules, or has a proven problem, since only mcpm would say so before it runs.
func directWayOf(v *serverView) *directWay {
	if !registry.Available(v.Version) || v.Refusal != "" || len(v.Unapproved) > 0 || v.Rating.Shown().Level.Bad() {
		return nil
	}

	var local *directWay

	for _, key := range slices.Sorted(maps.Keys(v.Manifest.Servers)) {
		way := launchDirectly(v.Manifest, v.Manifest.Servers[key])

		switch {
		case way == nil:
		case way.URL != "":
			return way
		case local == nil:
			local = way
		}
	}

	return local
}

// launchDirectly returns nil for a command of the publisher's choice, and for a package that an application cannot start alone.
func launchDirectly(m *manifest.Manifest, spec manifest.ServerSpec) *directWay {
	hasRunner := spec.Package == nil || slices.Contains([]string{core.NPMPackage, core.PyPIPackage, core.OCIPackage}, spec.Package.RegistryType)
	if spec.Command != "" || !hasRunner {
		return nil
	}

	way := &directWay{}

	l, missing, err := manifest.Launch(m, spec, nil)
	if len(missing) > 0 {
		values := map[string]string{}

		for _, one := range missing {
			values[one.Name] = placeholderFor(one.Name)
			way.Placeholders = append(way.Placeholders, values[one.Name])
		}

		l, _, err = manifest.Launch(m, spec, values)
	}

	if err != nil {
		return nil
	}

	listensLocally := spec.Package != nil && l.URL != ""
	if listensLocally {
		return nil
	}

	way.Entry = hosts.Entry{Command: l.Command, Args: l.Args, Env: l.Env}
	if l.URL != "" {
		way.Entry = hosts.Entry{Transport: l.Transport, URL: l.URL, Headers: l.Headers}
	}

	return way
}

func placeholderFor(name string) string {
	return "YOUR_" + strings.ToUpper(strings.ReplaceAll(strings.TrimLeft(name, "-"), "-", "_"))
}
