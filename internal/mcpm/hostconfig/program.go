package hostconfig

import (
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/programs"
)

// Program is the running mcpm.
type Program struct {
	store.Machine
	Exe     string // Exe is its absolute path.
	Invoked string // Invoked is the name or path under which it was started.
	NoCopy  bool   // A copy would not work, because AppArmor allows the sandbox only for this path.
}

var (
	// transientRE matches a path that an upgrade or a cleanup removes: it has a version, or is in a store or a cache.
	transientRE = lazyregexp.New(`[/_@-]v?\d+\.\d+[^/]*/|^/nix/store/|^/gnu/store/|/_npx/|/fnm_multishells/|` +
		`/mcpm[/_@-](v?\d+|[0-9a-f]{7,})/|/installs/mcpm/`)
	homebrewRE = lazyregexp.New(`^(.*)/Cellar/([^/]+)/[^/]+/(.*)$`)
	scoopRE    = lazyregexp.New(`^(.*/apps/[^/]+)/[^/]+/([^/]+)$`)
)

func isTransient(path string) bool { return transientRE.MatchString(filepath.ToSlash(path)) }

// Command returns the path of mcpm for the entries of applications, which must outlast an upgrade. That is the link or shim which a
// package manager keeps up to date. Without one, as under nvm, mise, and asdf, a path with a version is replaced by a copy in the home
// of mcpm.
func (p Program) Command() string {
	for _, path := range p.userPaths() {
		if filepath.IsAbs(path) && !isTransient(path) && (SameFile(path, p.Exe) || p.isShim(path)) {
			return path
		}
	}

	if !isTransient(p.Exe) {
		return p.Exe
	}

	for _, link := range p.possibleLinks() {
		if filepath.IsAbs(link) && !isTransient(link) && SameFile(link, p.Exe) {
			return link
		}
	}

	if p.NoCopy || p.copyPath() == "" {
		return p.Exe
	}

	return p.copyPath()
}

// userPaths returns the paths by which the user may have reached mcpm, the most likely one first.
func (p Program) userPaths() (list []string) {
	if p.Invoked != p.Exe && programs.Name(p.Invoked) == "mcpm" {
		list = append(list, p.Invoked)
	}

	name := "mcpm"
	if strings.EqualFold(filepath.Ext(p.Exe), ".exe") {
		name = "mcpm.exe"
	}

	for _, dir := range filepath.SplitList(p.Getenv("PATH")) {
		list = append(list, filepath.Join(dir, name))
	}

	return list
}

// possibleLinks returns where package managers keep their links. The PATH of an application often lacks them.
func (p Program) possibleLinks() []string {
	name := filepath.Base(p.Exe)
	exe := filepath.ToSlash(p.Exe)

	return []string{
		filepath.FromSlash(homebrewRE.ReplaceAllString(exe, "$1/$3")),
		filepath.FromSlash(homebrewRE.ReplaceAllString(exe, "$1/opt/$2/$3")),
		filepath.FromSlash(scoopRE.ReplaceAllString(exe, "$1/current/$2")),
		filepath.Join(p.UserHome, ".nix-profile", "bin", name),
		filepath.Join("/run/current-system/sw/bin", name),
	}
}

func (p Program) copyPath() string {
	h, err := p.Home()
	if err != nil {
		return ""
	}

	if strings.EqualFold(filepath.Ext(p.Exe), ".exe") {
		return h.Path("bin", "mcpm.exe")
	}

	return h.Path("bin", "mcpm")
}

// HasCopy reports whether the home has a copy of mcpm.
func (p Program) HasCopy() bool { return isFile(p.copyPath()) }

// Provide makes sure that Command exists, and is this version of mcpm.
func (p Program) Provide() error {
	if p.Command() != p.copyPath() {
		return nil
	}

	return p.UpdateCopy()
}

// UpdateCopy makes the copy in the home this version of mcpm.
func (p Program) UpdateCopy() error {
	path := p.copyPath()

	own, err := os.Stat(p.Exe)
	if err != nil {
		return err
	}

	copied, err := os.Stat(path)
	if err == nil && copied.Size() == own.Size() && copied.ModTime().Equal(own.ModTime()) {
		return nil
	}

	source, err := os.Open(p.Exe)
	if err != nil {
		return err
	}
	defer source.Close()

	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}

	if filepath.Ext(path) == ".exe" { // Windows can rename a running program, but not replace it. The write reports a failure.
		_ = os.Remove(path + ".old")
		_ = atomicfile.TryMove(path, path+".old")
	}

	err = atomicfile.Write(path, 0o755, func(w io.Writer) error {
		_, err := io.Copy(w, source)
		return err
	})
	if err != nil {
		return err
	}

	return os.Chtimes(path, own.ModTime(), own.ModTime())
}

// SameFile reports whether two paths lead to one file.
func SameFile(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}

	second, err := os.Stat(b)
	if err != nil {
		return false
	}

	return os.SameFile(first, second)
}
