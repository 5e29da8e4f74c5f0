package packages

import (
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Part is a package in a document.
type Part struct {
	Key      string // of Document.Packages
	Name     string // without its path
	Version  string
	Hashes   []string // npm: "sha512-..." or none for a package bundled in another one; PyPI: "sha256:...", of which each machine uses one
	Optional bool     // skipped on machines that do not support it
	Marker   string   // PyPI only: the environments that need it
	Needs    []string // keys; unknown for PyPI
}

// Parts returns all packages of a document from ParseDocument, sorted by key.
func (d *Document) Parts() []Part {
	var out []Part

	for _, key := range d.keys() {
		if d.Type == model.RegistryTypeNPM {
			out = append(out, d.npmPart(key))
			continue
		}

		var p pypiPackage

		_ = json.Unmarshal(d.Packages[key], &p) // validated by ParseDocument
		name, _, _ := strings.Cut(key, " ")
		out = append(out, Part{Key: key, Name: name, Version: p.Version, Hashes: p.Hashes, Marker: p.Marker})
	}

	return out
}

// Root reports whether a part is the package for which the document was created, or a direct dependency of a bundle.
func (d *Document) Root(p Part) bool {
	if d.OfBundle() {
		return slices.ContainsFunc(d.Needs, func(name string) bool {
			return p.Key == "node_modules/"+name || d.Type == model.RegistryTypePyPI && SameProject(p.Name, name)
		})
	}

	if d.Type == model.RegistryTypeNPM {
		return p.Key == "node_modules/"+d.Name
	}

	return SameProject(p.Name, d.Name) && p.Version == d.Version
}

func (d *Document) npmPart(key string) Part {
	var p struct {
		npmPackage
		Name     string            `json:"name"` // an aliased package
		Needs    map[string]string `json:"dependencies"`
		Maybe    map[string]string `json:"optionalDependencies"`
		Expected map[string]string `json:"peerDependencies"`
	}

	_ = json.Unmarshal(d.Packages[key], &p) // validated by ParseDocument

	out := Part{Key: key, Name: p.Name, Version: p.Version, Optional: p.Optional}
	if name, _ := nameIn(key); !npmName.MatchString(out.Name) {
		out.Name = name
	}

	if p.Integrity != "" {
		out.Hashes = []string{p.Integrity}
	}

	needs := map[string]bool{}

	for _, group := range []map[string]string{p.Needs, p.Maybe, p.Expected} {
		for name := range group {
			if at, ok := d.find(key, name); ok {
				needs[at] = true
			}
		}
	}

	out.Needs = slices.Sorted(maps.Keys(needs))

	return out
}

// find returns the package that Node.js loads by a name from the one at key: the nearest in the parent directories.
func (d *Document) find(key, name string) (string, bool) {
	for at := key; ; {
		candidate := path.Join(at, "node_modules", name)
		if _, ok := d.Packages[candidate]; ok {
			return candidate, true
		}

		if at == "" {
			return "", false
		}

		i := strings.LastIndex(at, "node_modules/")
		if i < 0 {
			return "", false
		}

		at = strings.TrimSuffix(at[:i], "/")
	}
}
