package flow

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
)

// module is a file, a package of Go, or a directory of Python.
type module struct {
	path     string
	language files.Language
	files    []*syntax.File
	scope    *scope
	exports  *object
	included []value
}

func (mod *module) include(v value) {
	if len(mod.included) < maxItems {
		mod.included = append(mod.included, v)
	}
}

// program has the code of a server.
type program struct {
	modules  []*module
	byPath   map[string]*module
	byImport map[string]*module // The keys are dotted names for Python, and the names of directories for Go.

	functions []*closure
	classes   []*object
	methods   map[string][]*closure
	seen, ran map[*syntax.Node]bool
	reached   map[*syntax.Node]bool // reached has the functions that have run for a request.
}

func newProgram(all []*syntax.File) program {
	p := program{byPath: map[string]*module{}, byImport: map[string]*module{}, methods: map[string][]*closure{}}
	p.seen = map[*syntax.Node]bool{}
	p.ran = map[*syntax.Node]bool{}
	p.reached = map[*syntax.Node]bool{}

	add := func(key string, language files.Language) *module {
		if p.byPath[key] == nil {
			p.byPath[key] = &module{path: key, language: language}
			p.modules = append(p.modules, p.byPath[key])
		}

		return p.byPath[key]
	}

	for _, f := range all {
		key := f.Path
		language := f.Language()

		switch language {
		case files.Go:
			key = path.Dir(key) + "/*.go"
		case files.Python:
			key = path.Clean(strings.TrimSuffix(strings.TrimSuffix(key, ".py"), "__init__"))
			for dir := path.Dir(key); dir != "."; dir = path.Dir(dir) {
				add(dir, language)
			}
		}

		mod := add(key, language)
		mod.files = append(mod.files, f)
	}

	for _, mod := range p.modules {
		p.name(mod)
	}

	return p
}

// name records the names under which code can import a module.
func (p *program) name(mod *module) {
	switch mod.language {
	case files.Go:
		p.byImport["go:"+path.Base(path.Dir(mod.path))] = mod
	case files.Python:
		for root := path.Dir(mod.path); ; root = path.Dir(root) {
			if pkg := p.byPath[root]; pkg == nil || len(pkg.files) == 0 || root == "." {
				name := strings.ReplaceAll(strings.TrimPrefix(mod.path, root+"/"), "/", ".")
				p.byImport[name] = cmp.Or(p.byImport[name], mod)
			}

			if root == "." {
				break
			}
		}
	}
}

func (m *machine) resolve(name string) *module {
	dir := path.Dir(m.scope.file.Path)

	rest := strings.TrimLeft(name, ".")
	switch {
	case m.language() == files.Go:
		return m.byImport["go:"+path.Base(name)]
	case m.language() == files.Python && rest != name:
		return m.byPath[path.Join(dir, strings.Repeat("../", len(name)-len(rest)-1), strings.ReplaceAll(rest, ".", "/"))]
	case m.language() == files.Python:
		return cmp.Or(m.byImport[name], m.byPath[path.Join(dir, strings.ReplaceAll(name, ".", "/"))])
	case strings.HasPrefix(name, "@/") || strings.HasPrefix(name, "~/"):
		before, _, _ := strings.Cut(m.scope.file.Path, "src/")
		dir = before + "src"
		name = name[2:]
	case rest == name:
		return nil
	}

	name = path.Join(dir, name)

	for _, base := range []string{name, strings.TrimSuffix(name, path.Ext(name)), path.Join(name, "index")} {
		for _, ext := range []string{"", ".js", ".ts", ".mjs", ".cjs", ".mts", ".tsx"} {
			if mod := m.byPath[base+ext]; mod != nil {
				return mod
			}
		}
	}

	return nil
}

// aliases has the libraries that work like another.
var aliases = map[string]string{"fs/promises": "fs", "fs-extra": "fs", "graceful-fs": "fs", "node-fetch": "fetch", "cross-fetch": "fetch",
	"dns/promises": "dns",
	"path/posix":   "path", "cross-spawn": "child_process.spawn", "posixpath": "os.path", "ioutil": "os", "cPickle": "pickle",
	"child-process-promise": "child_process", "promisify-child-process": "child_process", "isomorphic-fetch": "fetch", "node-fetch-native": "fetch",
	"make-fetch-happen": "fetch", "upath": "path", "pathe": "path", "aiofiles.os": "os"}

func (m *machine) imported(name string) value {
	ref := strings.TrimPrefix(name, "node:")
	if m.language() == files.Go {
		ref = syntax.GoName(name)
	}

	// The name stays for the case that a library and a file of the server have the same one.
	v := value{ref: cmp.Or(aliases[ref], ref)}

	// Only a package of Python imports from itself. Any other file means a library of the same name.
	mod := m.resolve(name)
	if mod == nil || (mod == m.scope.module && !m.isJS() && m.scope.file.Name() != "__init__.py") {
		return v
	}

	m.load(mod)

	if mod.scope.isJS() {
		return mod.scope.cells["module"].get("exports").uncertain()
	}

	v.objects = []*object{mod.exports}
	if strings.HasPrefix(name, ".") {
		v.ref = ""
	}

	return v
}

// load runs the top level of a module. Its effects stay, even if a branch has imported it.
func (m *machine) load(mod *module) {
	if mod.scope != nil {
		return
	}

	mod.exports, mod.scope = &object{module: mod}, &scope{module: mod, cells: map[string]*cell{}}
	mod.scope.function = mod.scope

	scopeBefore := m.scope
	frameBefore := m.frame
	stack := m.stack
	known := m.known
	steps := m.steps
	mark := len(m.trail)
	run := m.run
	m.frame = &frame{}
	m.stack = nil
	m.known = nil
	m.steps = 0
	m.run = nil

	if mod.scope.isJS() {
		holder := &object{}
		m.setField(holder, "exports", mod.exports.value())
		m.declare(mod.scope, "module", holder.value())
		m.declare(mod.scope, "exports", mod.exports.value())
	}

	// The files of a Go package use each other's declarations in any order.
	for pass := range 3 {
		for _, f := range mod.files {
			m.scope = &scope{cells: mod.scope.cells, function: mod.scope, file: f, module: mod}
			m.topLevel(f.Root, pass)
		}
	}

	m.scope = scopeBefore
	m.frame = frameBefore
	m.stack = stack
	m.known = known
	m.steps = steps
	m.trail = m.trail[:mark]
	m.run = run
}

func (m *machine) topLevel(block *syntax.Node, pass int) {
	if pass == 0 && m.isJS() {
		m.hoist(block)
	}

	for _, n := range block.Kids {
		when := 2

		switch {
		case m.language() != files.Go:
		case n.Op == syntax.Block:
			m.topLevel(n, pass)
			continue
		case n.Op == syntax.Assign:
			when = 1
		case n.Op == syntax.Declare && slices.Contains([]syntax.Op{syntax.Func, syntax.Class, syntax.Import, syntax.String}, n.Kids[1].Op):
			when = 0
		}

		if when == pass {
			m.eval(n)
			m.ended = running
			m.steps = min(m.steps, maxSteps/2)
		}
	}
}

func (m *machine) exported(mod *module, name string) (value, bool) {
	if c := mod.scope.cells[name]; c != nil {
		return c.uncertain(), true
	}

	if inner := m.byPath[path.Join(mod.path, name)]; inner != nil && mod.language == files.Python {
		m.load(inner)
		return inner.exports.value(), true
	}

	return m.inherited(mod, name, 0)
}

// inherited finds a name in the modules of which another has imported everything.
func (m *machine) inherited(mod *module, name string, depth int) (value, bool) {
	for _, v := range mod.included {
		m.charge(1)

		if len(v.objects) == 0 || depth > 3 || m.steps > maxSteps {
			continue
		}

		if found, ok := v.field(name); ok {
			return found.uncertain(), true
		}

		if other := v.objects[0].module; other != nil {
			if c := other.scope.cells[name]; c != nil {
				return c.uncertain(), true
			}

			if found, ok := m.inherited(other, name, depth+1); ok {
				return found, true
			}
		}
	}

	return value{}, false
}
