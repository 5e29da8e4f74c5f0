package pypi

import (
	"bytes"
	"cmp"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/build"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi/wheel"
	"github.com/mcphub/mcphub/internal/format/pep508"
	"golang.org/x/net/html"
)

// project is a package on an index with all of its releases.
type project struct {
	name     string
	releases []*release // releases has final versions before prereleases, and the highest first.

	mu     sync.Mutex
	ranges map[string][]bool
}

// release is a version of a project.
type release struct {
	version pep508.Version
	place   int
	wheels  []*file
	source  *file // source is nil if there is none.
	sums    []string
	yanked  bool // yanked means that all files were withdrawn.

	parse sync.Once
	names []wheel.Name
}

// file is a file of a release.
type file struct {
	name     string
	url      string
	sha256   string
	python   string // python has the supported versions of Python, or is "" for all.
	yanked   bool
	metadata bool   // metadata can be downloaded without the wheel.
	uploaded string // uploaded is a time, or "" if the index does not say it.
	late     bool   // late means that the file is too new, or of unknown age.
	local    bool

	source *build.Package
}

const maxProjectFiles = 200_000

// parsePage parses the page of a project.
func parsePage(name, at string, raw []byte, before time.Time) (*project, error) {
	files, err := parseFiles(name, at, raw)
	if err != nil {
		return nil, err
	}

	return newProject(name, files, before), nil
}

// newProject returns a project with its files. Those that were not published before a time are marked, unless it is zero.
func newProject(name string, files []*file, before time.Time) *project {
	for _, f := range files {
		f.late = !before.IsZero() && !f.local && !published(f.uploaded, before)
	}

	return collect(name, files)
}

// parseFiles parses a page with files, in JSON or HTML, which private indexes send.
func parseFiles(name, at string, raw []byte) ([]*file, error) {
	base, err := url.Parse(at)
	if err != nil {
		return nil, core.Errorf(core.Invalid, "%.200q is not a valid URL", at)
	}

	var files []*file

	if head := bytes.TrimSpace(raw); bytes.HasPrefix(head, []byte("{")) {
		files, err = readJSON(base, raw)
	} else {
		files, err = readHTML(base, raw)
	}

	if err != nil {
		return nil, core.Errorf(core.Invalid, "the index has an invalid page for %s: %v", name, err).WithHint("check the URL of the package index")
	}

	if len(files) > maxProjectFiles {
		return nil, core.Errorf(core.TooLarge, "%s has %d files; the limit is %d", name, len(files), maxProjectFiles)
	}

	return files, nil
}

// published reports whether a time is known and before another one.
func published(text string, before time.Time) bool {
	at, err := time.Parse(time.RFC3339, text)
	return err == nil && at.Before(before)
}

// readJSON reads a page by PEP 691.
func readJSON(base *url.URL, raw []byte) ([]*file, error) {
	var (
		files []*file
		err   error
	)

	s := &scanner{text: string(raw)}
	given := func() bool { v := s.value(); return v != "false" && v != "null" }

	member := func(f *file, name string) {
		switch name {
		case "filename":
			f.name = s.string()
		case "url":
			f.url = s.string()
		case "requires-python":
			f.python = s.string()
		case "yanked":
			f.yanked = given()
		case "core-metadata", "dist-info-metadata":
			f.metadata = given() || f.metadata
		case "hashes":
			s.object(func(name string) {
				if sum := s.string(); name == "sha256" {
					f.sha256 = lowerHex(sum)
				}
			})
		case "upload-time":
			f.uploaded = s.string()
		default:
			s.value()
		}
	}

	s.object(func(name string) {
		if name != "files" {
			s.value()
			return
		}

		s.list('[', ']', func() {
			f := &file{}

			s.object(func(name string) { member(f, name) })

			if at, wrong := resolve(base, f.url); wrong != nil {
				err = wrong
			} else {
				f.url = at
			}

			files = append(files, f)
		})
	})

	if s.bad {
		return nil, core.Errorf(core.Invalid, "it is not valid JSON")
	}

	return files, err
}

// lowerHex is like strings.ToLower for hexadecimal digits. Digits and small letters have the same bit set, which is faster
// to test than their ranges.
func lowerHex(sum string) string {
	all := byte(0xff)
	for i := range len(sum) {
		all &= sum[i]
	}

	if all&0x20 != 0 {
		return sum
	}

	return strings.ToLower(sum)
}

// resolve returns the absolute form of a URL. Most are absolute, which needs no parsing.
func resolve(base *url.URL, at string) (string, error) {
	if strings.HasPrefix(at, "https://") || strings.HasPrefix(at, "http://") {
		return at, nil
	}

	u, err := base.Parse(at)
	if err != nil {
		return "", err
	}

	if u.Scheme != "http" && u.Scheme != "https" {
		return "", core.Errorf(core.Invalid, "%.80q is not a web address", at)
	}

	return u.String(), nil
}

func readHTML(base *url.URL, raw []byte) ([]*file, error) {
	var files []*file

	z := html.NewTokenizer(bytes.NewReader(raw))
	for {
		kind := z.Next()
		if kind == html.ErrorToken {
			return files, nil
		}

		t := z.Token()
		if (kind != html.StartTagToken && kind != html.SelfClosingTagToken) || (t.Data != "a" && t.Data != "base") {
			continue
		}

		attr := map[string]string{}
		for _, a := range t.Attr {
			attr[a.Key] = a.Val
		}

		at, err := base.Parse(attr["href"])
		if err != nil {
			return nil, err
		}

		if t.Data == "base" {
			base = at
			continue
		}

		f := &file{name: at.Path[strings.LastIndexByte(at.Path, '/')+1:], python: attr["data-requires-python"]}
		f.sha256 = strings.ToLower(strings.TrimPrefix(at.Fragment, "sha256="))
		_, f.yanked = attr["data-yanked"]
		_, older := attr["data-dist-info-metadata"]
		_, f.metadata = attr["data-core-metadata"]
		f.metadata = f.metadata || older
		at.Fragment = ""
		f.url = at.String()

		if at.Scheme == "http" || at.Scheme == "https" {
			files = append(files, f)
		}
	}
}

// collect groups files by version. It ignores files without a version or a usable digest, which no lockfile can have.
func collect(name string, files []*file) *project {
	p := &project{name: name, ranges: map[string][]bool{}}
	known := map[string]*release{}

	for _, f := range files {
		text, isWheel := versionIn(name, f.name)
		if text == "" || len(f.sha256) != 64 {
			continue
		}

		r, ok := known[text]
		if !ok {
			v, err := pep508.ParseVersion(text)
			if err != nil {
				continue
			}

			if r = known[v.String()]; r == nil {
				r = &release{version: v, yanked: true}
				p.releases = append(p.releases, r)
			}

			known[text], known[v.String()] = r, r
		}

		r.yanked = r.yanked && f.yanked
		r.sums = append(r.sums, f.sha256)

		if isWheel {
			r.wheels = append(r.wheels, f)
		} else {
			r.addSource(name, f)
		}
	}

	slices.SortFunc(p.releases, func(a, b *release) int {
		if x, y := a.version.IsPrerelease(), b.version.IsPrerelease(); x != y {
			return cmp.Compare(btoi(x), btoi(y))
		}

		return b.version.Compare(a.version)
	})

	for i, r := range p.releases {
		r.place = i
	}

	return p
}

func btoi(b bool) int {
	if b {
		return 1
	}

	return 0
}

// versionIn returns the version in the name of a wheel or source distribution, or "" for other files.
func versionIn(name, file string) (version string, isWheel bool) {
	if stem, ok := strings.CutSuffix(file, ".whl"); ok {
		_, rest, _ := strings.Cut(stem, "-")
		if version, _, ok = strings.Cut(rest, "-"); !ok {
			return "", false
		}

		return strings.ReplaceAll(version, "_", "-"), true
	}

	for _, end := range []string{".tar.gz", ".zip", ".tar.bz2", ".tgz"} {
		stem, ok := strings.CutSuffix(file, end)
		if !ok {
			continue
		}

		for i := range len(stem) { // Names of old source distributions can have hyphens.
			if stem[i] == '-' && pep508.Normalize(stem[:i]) == name {
				return stem[i+1:], false
			}
		}
	}

	return "", false
}

// in returns which releases are in a range.
func (p *project) in(s pep508.Specifiers) []bool {
	key := s.String()

	p.mu.Lock()
	defer p.mu.Unlock()

	if known, ok := p.ranges[key]; ok {
		return known
	}

	out := make([]bool, len(p.releases))
	for i, r := range p.releases {
		out[i] = s.Contains(r.version)
	}

	p.ranges[key] = out

	return out
}
