// Package files gives checks safe access to the files of a target, and runs the programs that scan them. It opens only
// regular files, never leaves a part, and needs the same memory for files of any size.
package files

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// File is a regular file of a part.
type File struct {
	Part *findings.Part
	Path string // Path is in the part, with slashes.
	Own  bool   // The file belongs to no dependency.
	Real string // Real is the path on this machine, without links.
	root string
}

// Name returns the last element of the path in lower case, since many file systems ignore case.
func (f File) Name() string { return strings.ToLower(path.Base(f.Path)) }

// Ext returns the extension in lower case.
func (f File) Ext() string { return path.Ext(f.Name()) }

// InPackage returns the path below the directory of its npm package or site-packages, or else the whole path.
func (f File) InPackage() string {
	name := "/" + f.Path

	if i := strings.LastIndex(name, "/node_modules/"); i >= 0 {
		dir, rest, _ := strings.Cut(name[i+len("/node_modules/"):], "/")
		if strings.HasPrefix(dir, "@") {
			_, rest, _ = strings.Cut(rest, "/")
		}

		return rest
	}

	if i := strings.LastIndex(name, "/site-packages/"); i >= 0 {
		return name[i+len("/site-packages/"):]
	}

	return f.Path
}

var sample = lazyregexp.New(`(?i)(?:^|/)(?:_*tests?_*|testdata|testing|specs?|e2e|_*fixtures?_*|_*mocks?_*|examples?|samples?|docs?|` +
	`benchmarks?)/|[._-](?:test|spec|example|sample)\.\w+$|(?:^|/)(?:test[_-][^/]*|conftest\.py)$`)

// IsSample reports whether the file is a test, an example, or documentation.
func (f File) IsSample() bool { return sample.MatchString(f.InPackage()) }

// Place returns a finding with this file as its evidence. Tests and examples contain attacks for good reasons, so
// findings in them are at most medium, and weak signs are low.
func (f File) Place(found findings.Finding, line int, excerpt string) findings.Finding {
	found.Part = f.Part.Name
	found.File = f.Path
	found.Line = line
	found.Excerpt = Masked(excerpt)

	if found.Severity.Rank() > core.Medium.Rank() && f.IsSample() {
		found.Severity = core.Medium
		found.Confidence = findings.Possible
		found.Malicious = false
	} else if f.IsSample() && found.Confidence == findings.Possible {
		found.Severity = core.Low
	}

	return found
}

// Find returns the regular file at a path relative to the root of the same part.
func (f File) Find(name string) (File, bool) {
	f.Path = path.Clean(name)

	real, info := resolve(f.root, f.Path)
	f.Real = real

	return f, info != nil && info.Mode().IsRegular()
}

// resolve follows links. It returns nil if there is no such file inside of root.
func resolve(root, name string) (string, fs.FileInfo) {
	if !filepath.IsLocal(name) {
		return "", nil
	}

	real, err := filepath.EvalSymlinks(filepath.Join(root, name))
	if err != nil {
		return "", nil
	}

	if !strings.HasPrefix(real, root+string(filepath.Separator)) {
		return "", nil
	}

	info, err := os.Lstat(real)
	if err != nil {
		return "", nil
	}

	return real, info
}

// Walk visits the regular files of all parts. It continues after errors, and returns the first with the number of others.
func Walk(ctx context.Context, t *findings.Target, visit func(File) error) error {
	w := walker{ctx: ctx, visit: visit}

	for i := range t.Parts {
		w.part = &t.Parts[i]
		w.own = map[string]bool{}
		for _, name := range w.part.Own {
			w.own[path.Clean(name)] = true
		}

		root, err := filepath.Abs(w.part.Dir)
		if err == nil {
			w.root, err = filepath.EvalSymlinks(root)
		}

		w.note(".", err)

		if err == nil {
			w.dir(".", w.root, w.own["."] || w.part.Kind == findings.Repository, false)
		}
	}

	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case w.failed > 1:
		return fmt.Errorf("%w (and %d more files)", w.first, w.failed-1)
	}

	return w.first
}

type walker struct {
	ctx   context.Context
	visit func(File) error

	part *findings.Part
	root string
	own  map[string]bool

	first  error
	failed int
}

func (w *walker) note(name string, err error) {
	if err == nil {
		return
	}

	if withPath, ok := errors.AsType[*fs.PathError](err); ok { // Reports are public, and paths of this machine are not.
		err = withPath.Err
	}

	w.failed++

	if w.first == nil {
		w.first = fmt.Errorf("%s in %s was not scanned: %w", name, w.part.Name, err)
	}
}

// dir visits the regular files below a directory. name is its path in the report, and real its path on disk. own says that it
// holds the server's own code, and linked that it was reached through a symbolic link.
func (w *walker) dir(name, real string, own, linked bool) {
	entries, err := os.ReadDir(real)
	w.note(name, err)

	for _, e := range entries {
		if w.ctx.Err() != nil {
			return
		}

		f := File{Part: w.part, Path: path.Join(name, e.Name()), Real: filepath.Join(real, e.Name()), root: w.root}
		f.Own = w.own[f.Path] || (own && e.Name() != "node_modules" && e.Name() != "site-packages")
		mode := e.Type()
		isLink := e.Type()&fs.ModeSymlink != 0

		// The target of a link is visited anyway. Visit the link too, because its name decides which programs read it, as in .claude ->
		// docs.
		if isLink && f.Own {
			var info fs.FileInfo
			f.Real, info = resolve(w.root, f.Path)
			if info != nil && (!info.IsDir() || (e.Name()[0] == '.' && !linked)) {
				mode = info.Mode()
			}
		}

		switch {
		case mode.IsRegular() && len(w.part.Known) > 0 && w.part.Known[dependencyOf(w.part.Kind, f.Path)]:
		case mode.IsRegular():
			w.note(f.Path, w.visit(f))
		case mode.IsDir() && (w.part.Kind != findings.Repository || f.Path != ".git"):
			w.dir(f.Path, f.Real, f.Own, linked || isLink)
		}
	}
}

// maxOfKind limits the findings of one rule and severity, so that many harmless ones cannot displace a severe one.
const maxOfKind = 1000

// Findings collects findings within a limit.
type Findings struct {
	List   []findings.Finding
	counts map[[3]string]int
}

// Add adds findings.
func (c *Findings) Add(found ...findings.Finding) {
	if c.counts == nil {
		c.counts = map[[3]string]int{}
	}

	for _, f := range found {
		kind := [3]string{f.Rule, string(f.Severity), string(f.Confidence)}
		c.counts[kind]++

		if c.counts[kind] <= maxOfKind {
			c.List = append(c.List, f)
		}
	}
}

// Inspect returns what a function finds in all files, with the error of a check that needs them.
func Inspect(ctx context.Context, t *findings.Target, inspect func(File) ([]findings.Finding, error)) ([]findings.Finding, error) {
	var all Findings

	err := Walk(ctx, t, func(f File) error {
		found, err := inspect(f)
		all.Add(found...)

		return err
	})
	if err == nil {
		err = t.NeedFiles()
	}

	return all.List, err
}
