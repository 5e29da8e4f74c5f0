package web

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/contents"
	"github.com/mcphub/mcphub/internal/hub/web/view"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// filesView is the Files tab, with a directory or a file.
type filesView struct {
	Path     string
	Package  string // Package is "" for the bundle.
	Packages []string
	Refusal  string
	Entries  []dirEntry
	File     *wire.FileChange // File is nil for a directory.
}

// dirEntry is a file, or a directory with all that is below it.
type dirEntry struct {
	Name            string // Name ends with a slash for a directory.
	Size            int64
	Files, Findings int
}

func (s *ServerPages) files(r *http.Request, v *core.Version) (*filesView, error) {
	ctx := r.Context()
	out := &filesView{Path: strings.Trim(r.URL.Query().Get("path"), "/")}
	out.Package = r.URL.Query().Get("package")
	out.Packages = s.Packages.Of(v)

	if err := registry.RefuseRecalled(v); err != nil {
		out.Refusal = err.Error()
		return out, nil
	}

	found, err := s.Security.Findings(ctx, v)
	if err != nil {
		return nil, err
	}

	found = withoutAdvice(found, view.Visitor(r), v.Name)

	from, found, err := s.Packages.Select(s.Registry.Bundles, v, out.Package, found)
	if err != nil {
		return nil, err
	}

	all, err := contents.List(ctx, from, v)
	if err != nil {
		return nil, err
	}

	out.Entries = entriesOf(all, out.Path, contents.FindingsByFile(found))
	if len(out.Entries) > 0 || out.Path == "" {
		return out, nil
	}

	same, err := contents.Compare(ctx, from, v, v, contents.Query{Path: out.Path, Findings: found})
	if err != nil {
		return nil, err
	}

	out.File = &same.Files[0]

	return out, nil
}

// entriesOf returns what a directory contains, directories first.
func entriesOf(all []wire.File, dir string, found map[string][]findings.Finding) []dirEntry {
	entries := map[string]dirEntry{}

	for _, f := range all {
		rest, inside := strings.CutPrefix(f.Path, strings.TrimPrefix(dir+"/", "/"))
		if !inside {
			continue
		}

		name := strings.SplitAfterN(rest, "/", 2)[0]
		flaws, _ := findings.Split(found[f.Path])
		e := entries[name]
		entries[name] = dirEntry{name, e.Size + f.Size, e.Files + 1, e.Findings + len(flaws)}
	}

	return slices.SortedFunc(maps.Values(entries), func(a, b dirEntry) int {
		return cmp.Or(strings.Count(b.Name, "/")-strings.Count(a.Name, "/"), cmp.Compare(a.Name, b.Name))
	})
}

// filePath returns the address of a file or a directory on the Files tab. pkg is "" for the bundle.
func (v *serverView) filePath(pkg string, parts ...string) string {
	query := url.Values{"package": {pkg}, "path": {path.Join(parts...)}}
	maps.DeleteFunc(query, func(_ string, values []string) bool { return values[0] == "" })

	return address(v.tabPath("files"), query)
}

// sourceName names the files of a package, or with "" those that the hub has.
func sourceName(pkg string, v *core.Version) string {
	if pkg == "" && v.Bundle == nil {
		return "Manifest"
	}

	return cmp.Or(pkg, "Bundle")
}

// diffView is a comparison of files on some page.
type diffView struct {
	*wire.Comparison
	Refusal  string
	Path     string
	Package  string // Package is "" for the bundle.
	Packages []string
	New      *core.Version
	here     string
	query    url.Values
}

// link returns the address of the same comparison with a parameter, unless its value is "".
func (v *diffView) link(name, value string) templ.SafeURL {
	query := maps.Clone(v.query)
	if v.Package != "" && name != "package" {
		query.Set("package", v.Package)
	}

	if value != "" {
		query.Set(name, value)
	}

	return templ.SafeURL(address(v.here, query) + "#files")
}

func (v *diffView) paging() (p view.Paging) {
	if v.Page > 1 {
		p.Previous = string(v.link("page", strconv.Itoa(v.Page-1)))
	}

	if v.Page < v.Pages {
		p.Next = string(v.link("page", strconv.Itoa(v.Page+1)))
	}

	return p
}

// fileFacts returns the size of a file, and whether it is executable.
func fileFacts(f *wire.FileChange) string {
	describe := func(file *wire.File) string {
		if file.Executable {
			return human.Bytes(file.Size) + ", executable"
		}

		return human.Bytes(file.Size)
	}

	if f.Before != nil && f.After != nil && describe(f.Before) != describe(f.After) {
		return describe(f.After) + " (was " + describe(f.Before) + ")"
	}

	return describe(cmp.Or(f.After, f.Before))
}

func whyNoLines(f *wire.FileChange) string {
	switch {
	case f.Omitted == wire.BinaryFile:
		return "Not shown: this is a binary file."
	case f.Omitted == wire.LargeFile:
		return fmt.Sprintf("Not shown: the file has more than %s, or more than %s lines and invisible characters.",
			human.Bytes(contents.MaxSize), core.Thousands(contents.MaxLines))
	case cmp.Or(f.After, f.Before).Size == 0:
		return "The file is empty."
	case f.Change == wire.Changed:
		return "Only its permissions changed."
	}

	return ""
}

// findingsAt returns the findings of a file by their lines. Those whose line is not shown are at 0.
func findingsAt(f *wire.FileChange) map[int][]findings.Finding {
	at := map[int][]findings.Finding{}

	for _, one := range f.Findings {
		line := one.Line
		if !slices.ContainsFunc(f.Lines, func(l wire.FileLine) bool { return l.After == line }) {
			line = 0
		}

		at[line] = append(at[line], one)
	}

	return at
}

// skipsLines reports whether lines are left out before the one at an index.
func skipsLines(lines []wire.FileLine, i int) bool {
	return i > 0 && ((lines[i].Before > 0 && lines[i-1].Before > 0 && lines[i].Before > lines[i-1].Before+1) ||
		(lines[i].After > 0 && lines[i-1].After > 0 && lines[i].After > lines[i-1].After+1))
}

func lineNumber(n int) string {
	if n == 0 {
		return ""
	}

	return strconv.Itoa(n)
}

var lineSigns = map[string]string{wire.Added: "+", wire.Removed: "−"}

// diff compares the files of two versions for the page at here. The query of a request selects a page or a file.
func diff(ctx context.Context, s *view.Site, packages *contents.Packages, r *http.Request, here string, old, new *core.Version, found []findings.Finding) (*diffView, error) {
	v := &diffView{Path: r.URL.Query().Get("path"), here: s.Prefix + here, query: url.Values{}}
	page, _ := strconv.Atoi(r.URL.Query().Get("page")) // The default is the first.

	v.Package = r.URL.Query().Get("package")
	v.Packages = packages.Of(new)
	v.New = new

	from, found, err := packages.Select(s.Registry.Bundles, new, v.Package, found)
	if err != nil {
		return v, err
	}

	v.Comparison, err = contents.Compare(ctx, from, old, new, contents.Query{Page: page, Path: v.Path, Findings: found})

	return v, err
}
