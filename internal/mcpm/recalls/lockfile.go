package recalls

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/osv"
)

// ReadLockfile is store.ReadLockfile, but faster: it does not validate the locked packages.
func ReadLockfile(file string) (*store.Lockfile, error) {
	data, err := store.ReadFile(file, store.MaxLock)
	if err == nil && data != nil {
		if lock := skimLockfile(data); lock != nil {
			return lock, nil
		}
	}

	return store.ReadLockfile(file)
}

// skimLockfile replaces each document of packages by a number, parses the rest as usual, and puts the documents back.
func skimLockfile(data []byte) *store.Lockfile {
	var (
		rest      []byte
		documents [][]byte
		copied    int
	)

	s := &skimmer{data: data}
	cut := func() {
		s.peek()
		rest = strconv.AppendInt(append(rest, data[copied:s.at]...), int64(len(documents)), 10)
		documents = append(documents, s.value())
		copied = s.at
	}

	s.member("servers", func() {
		s.object(func([]byte) {
			s.member("artifacts", func() {
				s.list('[', ']', func() { s.member("tree", func() { s.member("document", cut) }) })
			})
		})
	})

	if s.bad {
		return nil
	}

	lock, err := store.ParseLockfile(append(rest, data[copied:]...))
	if err != nil {
		return nil
	}

	for _, e := range lock.Servers {
		for _, art := range e.Artifacts {
			if art.Tree == nil {
				continue
			}

			i, err := strconv.Atoi(string(art.Tree.Document))
			if err != nil || i < 0 || i >= len(documents) || bytes.Contains(documents[i], []byte("<<<<<<< ")) {
				return nil
			}

			art.Tree.Document = documents[i]
		}
	}

	return lock
}

// Package is a locked npm or PyPI package, or one that is packed into a bundle.
type Package struct {
	Ecosystem string `json:"ecosystem"`
	Name      string `json:"name"`
	Version   string `json:"version"`
	PackedAt  string `json:"packedAt,omitempty"` // PackedAt is its path in the bundle.

	key string
	raw []byte

	reached bool
	parent  *Package // parent is the package that depends on this one, on the shortest path from the server.
}

// tree is a package, or a bundle, with all its dependencies.
type tree struct {
	packages []Package
	name     string
	needs    []string
	byKey    map[string]*Package // byKey is nil until a path is needed.
	queue    []*Package
}

// ecosystems has the ecosystem for each type of artifact.
var ecosystems = map[string]string{core.NPMPackage: osv.NPM, core.PyPIPackage: osv.PyPI}

// EcosystemOf returns the ecosystem for a type of package, or "".
func EcosystemOf(kind string) string { return ecosystems[kind] }

// PackagesOf returns the locked npm and PyPI packages of a server. It returns false if they are damaged.
func PackagesOf(e *store.Locked) (all []Package, ok bool) {
	for i := range e.Artifacts {
		if ecosystems[e.Artifacts[i].Type] == "" {
			continue
		}

		t, ok := treeOf(&e.Artifacts[i])
		if !ok {
			return nil, false
		}

		all = append(all, t.packages...)
	}

	return all, true
}

// treeOf reads the packages of an npm or PyPI artifact. It returns false if they are damaged.
func treeOf(art *store.Artifact) (*tree, bool) {
	ecosystem := ecosystems[art.Type]
	t := &tree{name: art.Identifier}
	if art.Tree == nil {
		t.packages = []Package{{Ecosystem: ecosystem, Name: art.Identifier, Version: art.Version}}
		return t, true
	}

	s := &skimmer{data: art.Tree.Document}

	s.object(func(name []byte) {
		switch {
		case isField(name, "packages"):
			s.object(func(key []byte) { t.packages = append(t.packages, readPackage(s, ecosystem, string(key))) })
		case isField(name, "needs"):
			s.list('[', ']', func() { t.needs = append(t.needs, string(s.bytes())) })
		default:
			s.value()
		}
	})

	return t, !s.bad && len(t.packages) > 0
}

const nodeModules = "node_modules/"

func readPackage(s *skimmer, ecosystem, key string) Package {
	p := Package{Ecosystem: ecosystem, key: key}
	start := s.at

	p.Name, _, _ = strings.Cut(key, " ")

	if ecosystem == osv.NPM { // An npm key is a path, which ends with the name. A PyPI key is "NAME" or "NAME VERSION".
		if i := strings.LastIndex("/"+key, "/"+nodeModules); i >= 0 {
			p.Name = key[i+len(nodeModules):]
		}
	}

	installedAs := p.Name

	s.object(func(name []byte) {
		switch {
		case isField(name, "version") && s.peek() == '"':
			p.Version = string(s.bytes())
		case isField(name, "name") && s.peek() == '"' && ecosystem == osv.NPM:
			p.Name = string(s.bytes())
			if p.Name == "" {
				p.Name = installedAs
			}
		default:
			s.value()
		}
	})

	p.raw = s.data[start:s.at]

	return p
}

// pathTo returns the shortest chain of packages that leads to one. Lockfiles do not say which PyPI package needs which.
func (t *tree) pathTo(p *Package) []string {
	if p.PackedAt != "" {
		return packedPath(p)
	}

	if p.Ecosystem != osv.NPM || p.key == "" {
		if t.needs != nil || osv.Key(p.Ecosystem, p.Name) == osv.Key(p.Ecosystem, t.name) {
			return []string{p.Name}
		}

		return []string{t.name, p.Name}
	}

	if t.byKey == nil {
		t.startSearch()
	}

	t.searchUntil(p)

	names := []string{p.Name}
	for at := p.parent; at != nil; at = at.parent {
		names = append(names, at.Name)
	}

	slices.Reverse(names)

	return names
}

// startSearch begins the search for parents at the packages that the server needs itself.
func (t *tree) startSearch() {
	t.byKey = make(map[string]*Package, len(t.packages))
	for i := range t.packages {
		t.byKey[t.packages[i].key] = &t.packages[i]
	}

	if t.needs == nil {
		t.queueDependency(nil, []byte(t.name))
	}

	for _, name := range t.needs {
		t.queueDependency(nil, []byte(name))
	}
}

// queueDependency resolves a dependency as Node.js does, in the nearest node_modules at or above from, and queues the package.
func (t *tree) queueDependency(from *Package, name []byte) {
	var buffer [200]byte

	dir := ""
	if from != nil {
		dir = from.key + "/"
	}

	for {
		if p := t.byKey[string(append(append(append(buffer[:0], dir...), nodeModules...), name...))]; p != nil {
			if !p.reached {
				p.reached = true
				p.parent = from
				t.queue = append(t.queue, p)
			}

			return
		}

		if dir == "" {
			return
		}

		dir = dir[:max(strings.LastIndex(dir, nodeModules), 0)]
	}
}

// searchUntil continues the search, breadth first, until it finds a package.
func (t *tree) searchUntil(wanted *Package) {
	for ; len(t.queue) > 0 && !wanted.reached; t.queue = t.queue[1:] {
		p := t.queue[0]
		if len(p.key) > 1000 { // need searches every level of the path, so a path longer than any real one is skipped.
			continue
		}

		s := &skimmer{data: p.raw}

		s.object(func(group []byte) {
			if !isField(group, "dependencies") && !isField(group, "optionalDependencies") && !isField(group, "peerDependencies") {
				s.value()
				return
			}

			s.object(func(name []byte) {
				s.value()
				t.queueDependency(p, name)
			})
		})
	}
}
