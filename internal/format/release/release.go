// Package release describes the releases of mcpm that people download: from the project, or from the hub of their company.
package release

import (
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// SumsFile lists the files of a release with their SHA-256 digests, like sha256sum.
const SumsFile = "SHA256SUMS"

// Release is a release of mcpm.
type Release struct {
	Version string `json:"version"`
	Files   []File `json:"files"`

	// Program is the digest of the mcpm binary if the release came from ImportProgram. Platform says where that binary runs.
	Program  string `json:"program,omitempty"`
	Platform string `json:"platform,omitempty"`
}

// File is a file of a release.
type File struct {
	Name   string `json:"name"`
	SHA256 string `json:"sha256"` // SHA256 is in hex.
	Size   int64  `json:"size,omitempty"`
}

var (
	line    = lazyregexp.New(`^([0-9a-f]{64}) [ *]([A-Za-z0-9][A-Za-z0-9._+~-]*)$`)
	archive = lazyregexp.New(`^mcpm_(.+)_(linux|darwin|windows)_(amd64|arm64)\.(tar\.gz|zip)$`)
)

const maxFiles = 200

// Parse reads a list of files. It ignores files that are no archives or packages of mcpm.
func Parse(sums string) (*Release, error) {
	r := &Release{}

	for text := range strings.Lines(sums) {
		text = strings.TrimRight(text, "\r\n")
		if text == "" {
			continue
		}

		m := line.FindStringSubmatch(text)
		if m == nil {
			return nil, core.Errorf(core.Invalid, "%s has the line %.100q, which is not a digest with a file name", SumsFile, text)
		}

		if !strings.HasPrefix(m[2], "mcpm_") {
			continue
		}

		if a := archive.FindStringSubmatch(m[2]); a != nil {
			if r.Version != "" && r.Version != a[1] {
				return nil, core.Errorf(core.Invalid, "%s lists two versions of mcpm, %s and %s", SumsFile, r.Version, a[1])
			}

			r.Version = a[1]
		}

		r.Files = append(r.Files, File{Name: m[2], SHA256: m[1]})
		if len(r.Files) > maxFiles {
			return nil, core.Errorf(core.TooLarge, "%s lists more than %d files", SumsFile, maxFiles)
		}
	}

	if r.Version == "" {
		return nil, core.Errorf(core.Invalid, "%s lists no archive of mcpm", SumsFile)
	}

	return r, nil
}

// Sums returns the list of files, which Parse reads.
func (r *Release) Sums() string {
	var b strings.Builder
	for _, f := range r.Files {
		b.WriteString(f.SHA256 + "  " + f.Name + "\n")
	}

	return b.String()
}

// Archive returns the archive for a system, or nil.
func (r *Release) Archive(system, arch string) *File {
	for i, f := range r.Files {
		if m := archive.FindStringSubmatch(f.Name); m != nil && m[2] == system && m[3] == arch {
			return &r.Files[i]
		}
	}

	return nil
}

// File returns the file with a name, or nil.
func (r *Release) File(name string) *File {
	for i, f := range r.Files {
		if f.Name == name {
			return &r.Files[i]
		}
	}

	return nil
}
