package findings

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// Target is a version of a server with everything that checks look at. All of it is untrusted.
type Target struct {
	Name     core.Name
	Version  string
	Manifest *manifest.Manifest

	// Instructions and Capabilities are the texts that a model reads, from the manifest and from the running server.
	Instructions string
	Capabilities []core.Capability
	Twice        map[string]bool // Twice holds the names that several tools have in one answer of the server.
	Listed       bool            // The server itself answered.
	Unlisted     string          // Unlisted explains why the server did not answer.
	Start        Start           // Start is the best result of all entries.
	Listing      Listing

	// InCode and InstructionsInCode are the texts for a model that the "flow" check has read in the code. They may be incomplete.
	InCode             []core.Capability
	InstructionsInCode []string

	Parts    []Part
	Packages []Package

	// Missing says why files could not be fetched. Checks that need them report it, because an unread part has not passed.
	Missing []Gap

	// Traced has the calls that the "flow" check has already judged: it decided whether a tool's input makes them dangerous.
	Traced []Span

	// Withstood has the attempts in which an input reached a dangerous call in the running server, but no harmful value had an
	// effect.
	Withstood map[Attempt]bool

	Previous *History // Previous describes the version before this one. It is nil for a first version, or if that version is unknown.
	History  History
}

// Listing is what a running server said about itself, for the pages of servers whose manifest does not say it.
type Listing struct {
	Capabilities []core.Capability  `json:"capabilities,omitempty"`
	Examples     []manifest.Example `json:"examples,omitempty"` // Examples has the contents of resources and the texts of prompts.
}

// Attempt is one test of a tool's input for a kind of flaw, such as "path-traversal". File is the source file that the value
// reaches.
type Attempt struct{ Tool, Input, Kind, File string }

// Span is a range of lines.
type Span struct {
	Part, File  string
	First, Last int
}

// PartKind says where files come from.
type PartKind string

const (
	Bundle     PartKind = "bundle" // Bundle is a bundle on a hub, or an author's directory.
	NPM        PartKind = "npm"
	PyPI       PartKind = "pypi"
	Image      PartKind = "oci"
	MCPB       PartKind = "mcpb"
	Repository PartKind = "repository"
	Lock       PartKind = "lock"
)

// Part is a directory with files of a server.
type Part struct {
	Kind PartKind
	Name string // Name is a label such as "npm:left-pad@1.3.0", "bundle", or "repository".
	Dir  string

	// Own lists the files and directories with the server's own code, relative to Dir and with slashes. "." is everything
	// outside of node_modules and site-packages. The rest are dependencies, or belong to an operating system.
	Own []string

	// Known has the directories of dependencies that a check has read in an earlier scan, and can skip.
	Known map[string]bool
}

// Gap is a part that is missing.
type Gap struct {
	Kind   PartKind
	Reason string
	NoRoom bool // NoRoom means that the disk is full, which is a failure of this machine, not of the server.
}

// Package is a locked package.
type Package struct {
	Ecosystem string `json:"ecosystem"` // Ecosystem is a name of OSV, such as "npm" or "Debian:12".
	Name      string `json:"name"`
	Version   string `json:"version"`
	Own       bool   `json:"own,omitempty"`
	Part      string `json:"part,omitempty"`
	Path      string `json:"path,omitempty"`
}

// History has the facts whose change between two versions is suspicious.
type History struct {
	Version     string   `json:"version,omitempty"`
	Repository  string   `json:"repository,omitempty"`
	Publisher   string   `json:"publisher,omitempty"`   // Publisher is the ID of the account on the hub.
	Maintainers []string `json:"maintainers,omitempty"` // Maintainers lists the accounts at npm or PyPI. It is nil if they are unknown.
}

// Check is one kind of evidence about a server.
type Check struct {
	Name  string // Name, such as "semgrep", starts the IDs of the check's rules.
	Group Group

	// Run returns the findings. With an error, the check has not passed, whatever it found before. It fails with Skip if it
	// cannot run, and with NothingToCheck if it does not apply. It must return soon after ctx ends.
	Run func(ctx context.Context, t *Target) ([]Finding, error)
}

// Group is the part of the score to which a check counts.
type Group string

// Groups of checks.
const (
	Text         Group = "text"
	Code         Group = "code"
	Dependencies Group = "dependencies"
	Malware      Group = "malware"
	Behavior     Group = "behavior"
)

// NeedFiles returns the error for a check that has read all parts of these kinds, or of all kinds: Skip if one is missing,
// NothingToCheck if the server has none, and otherwise nil. A missing repository alone does not count, since users do not run it.
func (t *Target) NeedFiles(kinds ...PartKind) error {
	wanted := func(k PartKind) bool { return len(kinds) == 0 || slices.Contains(kinds, k) }
	has := slices.ContainsFunc(t.Parts, func(p Part) bool { return wanted(p.Kind) })

	for _, gap := range t.Missing {
		if wanted(gap.Kind) && (gap.Kind != Repository || !has) {
			return Skip("%s", gap.Reason)
		}
	}

	if !has {
		return NothingToCheck("the server has no such files")
	}

	return nil
}

// AddListed adds what a running server said. Texts that differ from the declared ones are kept next to them.
func (t *Target) AddListed(instructions string, listed []core.Capability) {
	if !t.Listed {
		t.Listed = true
		t.Listing.Capabilities = listed
	}

	if t.Twice == nil {
		t.Twice = map[string]bool{}
	}

	if !strings.Contains(t.Instructions, instructions) {
		t.Instructions = strings.TrimSpace(t.Instructions + "\n" + instructions)
	}

	known := map[string]bool{}
	for _, c := range t.Capabilities {
		known[Fingerprint(c)] = true
	}

	names := map[string]string{}

	for _, c := range listed {
		if first, ok := names[c.Name]; ok && c.Type == core.Tool && first != Fingerprint(c) {
			t.Twice[c.Name] = true
		} else if c.Type == core.Tool {
			names[c.Name] = Fingerprint(c)
		}

		if key := Fingerprint(c); !known[key] {
			known[key] = true
			t.Capabilities = append(t.Capabilities, c)
		}
	}
}

// Fingerprint is equal for capabilities that a model cannot tell apart.
func Fingerprint(c core.Capability) string {
	var schema any

	_ = json.Unmarshal(c.Schema, &schema)

	return string(core.JSON([]any{c.Type, c.Name, c.Title, c.Description, c.URI, schema}))
}
