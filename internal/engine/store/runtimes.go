package store

import (
	"debug/elf"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core/digest"
)

// Runtime is an official build of Node.js or Python that a server uses instead of the machine's own. It has no address,
// since each user chooses where builds come from.
type Runtime struct {
	Name     string            `json:"name"` // Name is "node" or "python".
	Version  string            `json:"version"`
	Build    string            `json:"build,omitempty"` // Build is the release of python-build-standalone.
	Archives map[string]string `json:"archives"`        // Archives has "sha256:<hex>" by platform, such as "linux-amd64-musl".
}

func (r *Runtime) String() string { return strings.TrimSuffix(r.Name+" "+r.Version+"+"+r.Build, "+") }

// Here reports whether there is a build for this machine. If not, the server uses the machine's own runtime.
func (r *Runtime) Here() bool {
	return r != nil && (r.Name == "node" || r.Name == "python") && digest.IsSHA256(r.Archives[RuntimePlatform()])
}

// ID returns the name of the tree in the store. The runtime must be Here.
func (r *Runtime) ID() string {
	return strings.TrimPrefix(r.Archives[RuntimePlatform()], "sha256:")[:40] + "-" + r.Name
}

// RuntimesHere returns the locked runtimes that have a build for this machine. l may be nil.
func (l *Locked) RuntimesHere() []*Runtime {
	if l == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(l.Runtimes), func(r *Runtime) bool { return !r.Here() })
}

// RuntimeOf returns the runtime for which a tree is installed, or nil for that of the machine.
func (l *Locked) RuntimeOf(t *Tree) *Runtime {
	for _, r := range l.RuntimesHere() {
		if r.String() == t.Runtime {
			return r
		}
	}

	return nil
}

// RuntimePlatform is Platform, followed by "-musl" on a Linux system without glibc.
func RuntimePlatform() string {
	if runtime.GOOS == "linux" && systemUsesMusl() {
		return Platform + "-musl"
	}

	return Platform
}

var systemUsesMusl = sync.OnceValue(func() bool { return UsesMusl("/bin/sh") })

// UsesMusl reports whether a program was built for musl instead of glibc.
func UsesMusl(path string) bool {
	f, err := elf.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()

	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			name, err := io.ReadAll(io.LimitReader(p.Open(), 4096))
			return err == nil && strings.Contains(string(name), "ld-musl")
		}
	}

	return false
}
