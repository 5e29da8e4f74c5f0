package wire

import "github.com/mcphub/mcphub/internal/format/findings"

// Reasons why the text of a file is not shown.
const (
	BinaryFile = "binary"
	LargeFile  = "too_large"
)

// Kinds of changes of files and lines.
const (
	Added     = "added"
	Removed   = "removed"
	Changed   = "changed"
	Unchanged = "unchanged"
)

// File is a file of a version.
type File struct {
	Path       string `json:"path" doc:"Path in the bundle or the package." example:"dist/index.js"`
	Size       int64  `json:"size" doc:"Size in bytes." example:"2048"`
	Executable bool   `json:"executable,omitempty" doc:"Whether it has the permission to run." example:"true"`
	Digest     string `json:"digest" doc:"SHA-256 of the content." example:"sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`
}

// FileList has the files of a version.
type FileList struct {
	Files []File `json:"files" doc:"All files by path. A version without a bundle has only its manifest, as mcp.json."`

	Packages []string `json:"packages,omitempty" doc:"The values of the parameter package for this version." example:"[\"npm:@acme/postgres\"]"`
}

// FileContent is a file with its text.
type FileContent struct {
	File
	Text    string `json:"text" doc:"The content. Bytes that are not UTF-8 are replaced." example:"console.log(1)"`
	Omitted string `json:"omitted,omitempty" doc:"Why text is empty. The bundle has the file." enum:"binary,too_large"`
}

// Comparison is one page of the differences between the files of two versions.
type Comparison struct {
	From  string       `json:"from" doc:"The earlier version." example:"1.1.0"`
	To    string       `json:"to" doc:"The later version." example:"1.2.0"`
	Total int          `json:"total" doc:"Number of files on all pages." example:"3"`
	Page  int          `json:"page" doc:"Number of this page, from 1." example:"1"`
	Pages int          `json:"pages" doc:"Number of pages." example:"1"`
	Files []FileChange `json:"files" doc:"The files that differ or have findings. Those with findings come first."`
}

// FileChange says how a file differs between two versions.
type FileChange struct {
	Path      string             `json:"path" doc:"Path in the bundle or the package." example:"dist/index.js"`
	Change    string             `json:"change" doc:"What happened to the file." enum:"added,removed,changed,unchanged"`
	Before    *File              `json:"before,omitempty" doc:"The file in the earlier version."`
	After     *File              `json:"after,omitempty" doc:"The file in the later version."`
	Lines     []FileLine         `json:"lines" doc:"The lines that differ or have a finding, with three lines around them."`
	Shortened bool               `json:"shortened,omitempty" doc:"Lines are cut or missing. Ask for this path to get all of them." example:"true"`
	Omitted   string             `json:"omitted,omitempty" doc:"Why there are no lines." enum:"binary,too_large"`
	Findings  []findings.Finding `json:"findings" doc:"What the scan of the later version found in this file."`
}

// FileLine is a line in a comparison.
type FileLine struct {
	Change string `json:"change" doc:"What happened to the line." enum:"added,removed,unchanged"`
	Before int    `json:"before,omitempty" doc:"Its number in the earlier version, from 1." example:"11"`
	After  int    `json:"after,omitempty" doc:"Its number in the later version, from 1." example:"12"`
	Text   string `json:"text" doc:"The line without its line feed." example:"console.log(1)"`
}
