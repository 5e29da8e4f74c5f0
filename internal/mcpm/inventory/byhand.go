package inventory

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/programs"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
)

// addByHand adds the entries that do not run mcpm, from the files of all applications.
func (c *collector) addByHand(env hosts.Env) {
	for _, h := range hosts.All() {
		for _, file := range h.Paths(env) {
			if c.read[file.Path] {
				continue
			}

			text, err := store.ReadFile(file.Path, hostconfig.MaxFile)
			if text == nil && err == nil {
				continue
			}

			c.read[file.Path] = true

			var found []migrate.Server
			if err == nil {
				found, err = migrate.FromHost(h, text)
			}

			if err != nil { // The error is not reported, because it can quote the file.
				c.gap(wire.GapOfApplication, h.Name)
			}

			for _, s := range found {
				if name, version := identify(s); name != "" {
					c.add(wire.InventoryServer{
						Name:         name,
						Version:      version,
						ByHand:       true,
						Altered:      mayRunOtherCode(s),
						State:        wire.ServerOn,
						Applications: []string{h.Name},
					})
				}
			}
		}
	}
}

var (
	versionRE = lazyregexp.New(`^v?\d[\w.+!-]{0,63}$`)
	programRE = lazyregexp.New(`^[\w.+-]{1,40}$`)
)

// identify names an entry by its package or origin, or else by its key and program. It returns "" for an entry of mcpm. The
// package name is the only argument that is reported, and only if it does not look like a secret.
func identify(s migrate.Server) (name, version string) {
	if s.Kind == "" && s.Command != "" {
		s = migrate.Identify(s)
	}

	program := programs.Name(s.Command)
	if s.Ours || program == "mcpm" {
		return "", ""
	}

	if s.Origin != "" {
		return wire.InventoryName(core.Name(s.Origin)), ""
	}

	if n, err := core.PackageName(s.Kind, s.Identifier); err == nil && !migrate.Secret("", s.Identifier) {
		if versionRE.MatchString(s.Version) {
			version = s.Version
		}

		return wire.InventoryName(n), version
	}

	name = "other:" + s.Key
	if migrate.Secret("", s.Key) || strings.ContainsAny(s.Key, `\=?`) || strings.HasPrefix(s.Key, "/") {
		name = "other:unnamed"
	}

	if programRE.MatchString(program) {
		name += " (" + program + ")"
	}

	return name, ""
}

// overridingVariableRE matches the variables that choose where packages come from, or load other code into a runtime.
var overridingVariableRE = lazyregexp.New(`(?i)^(npm_config_|uv_|pip_|ld_|dyld_|bun_config_|node_(options|path)$|python(path|home|startup)$)`)

// mayRunOtherCode reports whether an entry that names a package may run something else.
func mayRunOtherCode(s migrate.Server) bool {
	variables := slices.AppendSeq(slices.Clone(s.Elsewhere), maps.Keys(s.Env))

	if s.Kind == "" {
		s = migrate.Identify(s)
	}

	if s.Kind == "" || s.Kind == migrate.Remote {
		return false
	}

	r, isRunner, _ := manifest.RunnerOf(programs.Name(s.Command), s.Args) // An entry with unknown options has no kind.
	if isRunner && (len(r.With) > 0 || (r.Command != "" && r.Command != path.Base(r.Name))) {
		return true
	}

	return slices.ContainsFunc(slices.Concat(variables, s.Args), func(word string) bool {
		name, _, _ := strings.Cut(word, "=")
		return name == "--entrypoint" || overridingVariableRE.MatchString(name)
	})
}
