package core

import (
	"encoding/json"
	"maps"
	"slices"
	"time"
)

// Format is the format in which a manifest was published.
type Format string

// Formats of manifests.
const (
	FormatMCP    Format = "mcp.json"
	FormatServer Format = "server.json"
)

// Server is a server with its current facts. Packages and tools belong to versions. The facts here are from the latest
// version, or set by the owner.
type Server struct {
	ID          string // UUIDv7
	Name        Name
	Title       string
	Description string // in full; the official API shows at most 100 characters
	License     string // SPDX expression
	Homepage    string
	Repository  string // URL of the source repository
	Keywords    []string
	Categories  []string
	Icon        string     // https URL, or empty
	Origin      string     // "" for servers published here; otherwise the source of the import
	Restriction Visibility // "" for a public server
	Latest      LatestFacts
	Installs    int64  // installs reported by mcpm
	Score       int    // metadata score, 0 to 100; see docs/use/search.md
	Security    Rating // of the latest version
	DistTags    map[string]string
	CreatedAt   time.Time
	UpdatedAt   time.Time // last visible change; strictly increasing
}

// Mirrored reports whether the server was imported from another catalog or registry.
func (s *Server) Mirrored() bool { return s.Origin != "" }

// LatestFacts are the facts of the latest version for lists and filters.
type LatestFacts struct {
	VersionID    string
	Version      string
	State        State
	PackageTypes []string // npm, pypi, oci, mcpb, nuget, cargo, bundle, remote; sorted
	Transports   []string // stdio, streamable-http, sse; sorted
	Runtime      string   // docker, node, python, go, binary, remote or ""
	Tools        int
	Resources    int
	Prompts      int
}

// Unstartable reports whether mcpm cannot start any of the packages. NuGet and cargo packages cannot be locked.
func (f LatestFacts) Unstartable() bool {
	return len(f.PackageTypes) > 0 && !slices.ContainsFunc(f.PackageTypes, func(t string) bool { return t != "nuget" && t != "cargo" })
}

// Version is a version of a server. Manifest, ServerJSON and Bundle never change after Submit; the state, its message
// and the latest flag do.
type Version struct {
	ID          string // UUIDv7
	ServerID    string
	Name        Name // ID of the server
	Version     string
	State       State
	Message     string // reason why it is deprecated, yanked, quarantined, rejected ...; at most 500 characters
	Replacement string // name of the replacement server, if deprecated

	Format         Format
	Manifest       []byte // canonical mcp.json: compact JSON, no comments
	ManifestDigest string // "sha256:<hex>" of Manifest
	ServerJSON     []byte // the official server.json, compact, as returned by /v0.1
	FullText       string // description, if it is too long for ServerJSON
	Readme         string // Markdown, at most 256 KiB; untrusted
	Bundle         *Bundle
	Capabilities   []Capability // declared capabilities; set by Submit and Version, not in lists
	Facts          LatestFacts  // of this version; VersionID and State are empty

	Latest          bool
	Mirrored        bool
	PublishedBy     string    // account ID; "" for imported versions
	Publisher       string    // current name of that account; set by Version, not in lists
	CreatedAt       time.Time // when it was submitted
	PublishedAt     time.Time // zero until published
	UpdatedAt       time.Time // last visible change
	StatusChangedAt time.Time
}

// PublicationKnown reports whether PublishedAt is the real publication time. For catalogs without dates, it is the time
// of the import.
func (v *Version) PublicationKnown() bool {
	return !v.Mirrored || v.CreatedAt.Sub(v.PublishedAt).Abs() >= time.Minute
}

// UnpublishWindow is how long after publishing the owner can unpublish a version.
const UnpublishWindow = 24 * time.Hour

// Bundle is an archive stored on this hub, identified by its digest.
type Bundle struct {
	Digest    string // "sha256:<hex>", the key of the blob
	Integrity string // "sha512-<base64>", Subresource Integrity
	Size      int64  // bytes of the .tgz
	Files     int    // number of entries
}

// CapabilityType is tool, resource or prompt.
type CapabilityType string

// Types of capabilities.
const (
	Tool     CapabilityType = "tool"
	Resource CapabilityType = "resource"
	Prompt   CapabilityType = "prompt"
)

// CapabilityTypes lists all types.
var CapabilityTypes = []CapabilityType{Prompt, Resource, Tool}

// Capability is one tool, resource or prompt that a version declares.
type Capability struct {
	Type        CapabilityType  `json:"type,omitempty" required:"true"` // omitted only in mcp.json, where the list implies it
	Name        string          `json:"name"`
	Title       string          `json:"title,omitempty"`
	Description string          `json:"description,omitempty"`
	Schema      json.RawMessage `json:"schema,omitempty"` // input schema of a tool, arguments of a prompt
	URI         string          `json:"uri,omitempty"`    // URI of a resource, or a template
	Annotations *Annotations    `json:"annotations,omitempty"`
}

// Annotations are what a tool says about its effects. They are not verified.
type Annotations struct {
	ReadOnly    bool `json:"readOnlyHint,omitempty"`    // it changes nothing
	Destructive bool `json:"destructiveHint,omitempty"` // it can delete or overwrite
}

// Inputs returns the sorted names of a tool's inputs or a prompt's arguments: the properties of a JSON Schema object,
// or the names in a list of arguments. It returns nil for an invalid schema.
func (c Capability) Inputs() []string {
	var (
		names  []string
		object struct {
			Properties map[string]json.RawMessage `json:"properties"`
		}
		list []struct {
			Name string `json:"name"`
		}
	)
	switch {
	case len(c.Schema) == 0:
	case json.Unmarshal(c.Schema, &object) == nil:
		names = slices.Collect(maps.Keys(object.Properties))
	case json.Unmarshal(c.Schema, &list) == nil:
		for _, a := range list {
			names = append(names, a.Name)
		}
	}

	slices.Sort(names)

	return names
}

// CapabilityCount is a capability name and the number of servers whose latest version declares it.
type CapabilityCount struct {
	Type    CapabilityType `json:"type"`
	Name    string         `json:"name"`
	Servers int            `json:"servers"`
}

// Score returns the metadata score, 0 to 100. It says nothing about security. docs/use/search.md explains how it is
// calculated; keep both in sync.
func Score(s *Server, facts LatestFacts, readme bool) int {
	score := 0
	add := func(points int, ok bool) {
		if ok {
			score += points
		}
	}
	add(10, s.Title != "")
	add(15, len(s.Description) >= 30)
	add(15, s.Repository != "")
	add(15, s.License != "")
	add(5, s.Homepage != "")
	add(5, len(s.Keywords)+len(s.Categories) > 0)
	add(20, facts.Tools+facts.Resources+facts.Prompts > 0)
	add(10, len(facts.PackageTypes) > 0)
	add(5, readme)

	return score
}

// Described is the displayed Score: half for deprecated servers.
func (s *Server) Described() int {
	if s.Latest.State == Deprecated {
		return s.Score / 2
	}

	return s.Score
}
