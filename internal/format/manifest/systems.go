package manifest

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// systemWords maps words in archive names to systems.
var systemWords = map[string]string{
	"linux": "linux", "darwin": "darwin", "macos": "darwin", "mac": "darwin", "osx": "darwin",
	"windows": "windows", "win": "windows", "win32": "windows", "win64": "windows",
}

// Systems returns the supported operating systems, of darwin, linux and windows: those of the manifest, or those in the
// names of its archives if it has only archives with names such as "server-1.2.0-linux-arm64.mcpb". It returns nil for
// any.
func Systems(m *Manifest) []string {
	found := map[string]bool{}

	for _, p := range m.Platforms {
		system, _, _ := strings.Cut(p, "/")
		found[system] = true
	}

	if len(found) > 0 {
		return slices.Sorted(maps.Keys(found))
	}

	for _, s := range m.Servers {
		system := ""
		if s.Package != nil && s.Package.RegistryType == model.RegistryTypeMCPB {
			system = archiveSystem(s.Package.Identifier)
		}

		if system == "" {
			return nil
		}

		found[system] = true
	}

	return slices.Sorted(maps.Keys(found))
}

// archiveSystem returns the system at the end of an archive's file name, before an architecture or version, or "". For
// example, "mac-address-lookup.mcpb" supports any system.
func archiveSystem(address string) string {
	name := strings.ToLower(address[strings.LastIndexByte(address, '/')+1:])

	words := strings.FieldsFunc(strings.TrimSuffix(name, path.Ext(name)), func(r rune) bool { return strings.ContainsRune("-_.+", r) })
	for _, w := range slices.Backward(words) {
		if system := systemWords[w]; system != "" {
			return system
		}

		if !processorRE.MatchString(w) {
			return ""
		}
	}

	return ""
}

var processorRE = lazyregexp.New(`^(v?[0-9]+|amd64|arm64|aarch64|x86|x64|universal)$`)

var platformRE = lazyregexp.New(`^(linux|darwin|windows)(/[a-z0-9]+)?$`)

func (v *validator) platforms() {
	if len(v.m.Platforms) > MaxKeywords {
		v.fail(CodeTooMany, "platforms", "%d items; at most %d are allowed", len(v.m.Platforms), MaxKeywords)
	}

	for i, p := range v.m.Platforms {
		if platformRE.MatchString(p) {
			continue
		}

		system, processor, one := strings.Cut(strings.ToLower(p), "/")

		hint := ""
		if known := systemWords[system]; known != "" {
			hint = known

			if one {
				hint += "/" + processor
			}

			hint = "; did you mean " + human.Quote(hint) + "?"
		}

		v.fail(CodeValue, jsonc.Index("platforms", i),
			"unknown platform %s; use linux, darwin or windows, or add an architecture as in linux/arm64%s", human.Quote(p), hint)
	}
}
