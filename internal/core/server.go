package core

import (
	"encoding/json"
	"maps"
	"slices"
	"time"
)

// Format is the format in which a manifest was published.
type Format string

const (
	FormatMCP    Format = "mcp.json"
	FormatServer Format = "server.json"
)

// Server is a server with its current facts. Packages and tools belong to versions. The facts here are from the latest
// version, or set by the owner.
type Server struct {
	Summary

	ID          string // ID is a UUIDv7.
	Name        Name
	Title       string
	Description string // Description is complete; the official API shows at most 100 characters.
	License     string // License is an SPDX expression.
	Homepage    string
	Repository  string // Repository is the URL of the source repository.
	Keywords    []string
	Categories  []string
	Icon        string     // Icon is an https URL, or empty.
	Origin      string     // Origin is "" for servers published here; otherwise the source of the import.
	Restriction Visibility // Restriction is "" for a public server.
	Latest      LatestFacts
	Installs    int64 // Installs counts the installs reported by mcpm.
	Score       int   // Score is the metadata score, 0 to 100; see docs/use/search.md.
	Security    Rating
	Health      Health
	Reception   Reception
	DistTags    map[string]string
	CreatedAt   time.Time
	UpdatedAt   time.Time // UpdatedAt is the last visible change; strictly increasing.
}

// Mirrored reports whether the server was imported from another catalog or registry.
func (s *Server) Mirrored() bool { return s.Origin != "" }

// LatestFacts are the facts of the latest version for lists and filters.
type LatestFacts struct {
	VersionID    string
	Version      string
	State        State
	PackageTypes []string // PackageTypes lists some of npm, pypi, oci, mcpb, nuget, cargo, bundle, remote; sorted.
	Transports   []string // Transports lists some of stdio, streamable-http, sse; sorted.
	Runtime      string   // Runtime is docker, node, python, go, binary, remote or "".
	Tools        int
	Resources    int
	Prompts      int
	Skills       int
}

// Capabilities returns the number of tools, resources, prompts, and skills.
func (f LatestFacts) Capabilities() int { return f.Tools + f.Resources + f.Prompts + f.Skills }

// Unstartable reports whether mcpm cannot start any of the packages. NuGet and cargo packages cannot be locked.
func (f LatestFacts) Unstartable() bool {
	return len(f.PackageTypes) > 0 && !slices.ContainsFunc(f.PackageTypes, func(t string) bool { return t != "nuget" && t != "cargo" })
}

// Installable reports whether there is a package or an address that mcpm can start.
func (f LatestFacts) Installable() bool { return len(f.PackageTypes) > 0 && !f.Unstartable() }

// Withdrawn reports whether a server has no version left for new installations.
func (s *Server) Withdrawn() bool { return !s.Latest.State.Resolvable() }

// Usable reports whether a server can be installed, and is not known to be retired or broken.
func (s *Server) Usable() bool {
	return s.Latest.Installable() && s.Latest.State == Published && !s.Archived && !s.Health.Failing()
}

// Counting returns the facts with the numbers of tools, resources, prompts, and skills in a list.
func (f LatestFacts) Counting(list []Capability) LatestFacts {
	count := map[CapabilityType]int{}
	for _, c := range list {
		count[c.Type]++
	}

	f.Tools = count[Tool]
	f.Resources = count[Resource]
	f.Prompts = count[Prompt]
	f.Skills = count[Skill]

	return f
}

// Sighting says how and when a hub saw a running server list its capabilities.
type Sighting struct {
	By string    `json:"by" enum:"probe,scan" doc:"What saw the server list them."`
	At time.Time `json:"at,omitzero" doc:"When. While probes see the same list, this is renewed once a day."`
}

// Values of Sighting.By.
const (
	SeenByProbe = "probe"
	SeenByScan  = "scan"
)

// Version is a version of a server. Manifest, ServerJSON and Bundle never change after Submit; the state, its message
// and the latest flag do.
type Version struct {
	ID          string // ID is a UUIDv7.
	ServerID    string
	Name        Name
	Version     string
	State       State
	Message     string // Message is the reason for a state such as Yanked, in at most 500 characters.
	Replacement string // Replacement is the name of the replacement server, if deprecated.

	Format         Format
	Manifest       []byte // Manifest is the canonical mcp.json: compact JSON, no comments.
	ManifestDigest string // ManifestDigest is "sha256:<hex>" of Manifest.
	ServerJSON     []byte // ServerJSON is the official server.json, compact, as returned by /v0.1.
	FullText       string // FullText is the description, if it is too long for ServerJSON.
	Readme         string // Readme is Markdown, at most 256 KiB; untrusted.
	Bundle         *Bundle
	Capabilities   []Capability // Submit and Version set Capabilities. Lists leave them out.
	Seen           Sighting     // Seen is set if Capabilities are not only declared. The store never sets it.
	Facts          LatestFacts

	Latest          bool
	Mirrored        bool
	PublishedBy     string    // PublishedBy is an account ID. It is "" for imported versions.
	Publisher       string    // Publisher is the current name of that account; set by Version, not in lists.
	CreatedAt       time.Time // CreatedAt says when it was submitted.
	PublishedAt     time.Time // PublishedAt is zero until published.
	UpdatedAt       time.Time // UpdatedAt is the last visible change.
	StatusChangedAt time.Time
}

// PublicationKnown reports whether PublishedAt is the real publication time. For catalogs without dates, it is the time
// of the import.
func (v *Version) PublicationKnown() bool {
	return !v.Mirrored || v.CreatedAt.Sub(v.PublishedAt).Abs() >= time.Minute
}

// ReleasedAt returns when the version of a server with this origin was released, or the zero time. The dates of the starter catalog
// are those of the catalog.
func (v *Version) ReleasedAt(origin string) time.Time {
	if !v.PublicationKnown() || origin == "starter" {
		return time.Time{}
	}

	return v.PublishedAt
}

// UnpublishWindow says how long after publishing the owner can unpublish a version.
const UnpublishWindow = 24 * time.Hour

// Bundle is an archive stored on this hub, identified by its digest.
type Bundle struct {
	Digest    string // Digest is "sha256:<hex>", the key of the blob.
	Integrity string // Integrity is "sha512-<base64>", Subresource Integrity.
	Size      int64  // Size counts the bytes of the .tgz.
	Files     int    // Files is the number of entries.
}

// CapabilityType is tool, resource, prompt, or skill.
type CapabilityType string

const (
	Tool     CapabilityType = "tool"
	Resource CapabilityType = "resource"
	Prompt   CapabilityType = "prompt"
	Skill    CapabilityType = "skill"
)

// CapabilityTypes lists all types.
var CapabilityTypes = []CapabilityType{Prompt, Resource, Skill, Tool}

// Facet returns the search filter for the names of a type, or "". Skills are served as resources, and share their filter.
func (t CapabilityType) Facet() Facet {
	return map[CapabilityType]Facet{Tool: FacetTool, Resource: FacetResource, Prompt: FacetPrompt, Skill: FacetResource}[t]
}

// Capability is one tool, resource, prompt, or skill that a version declares.
type Capability struct {
	Type        CapabilityType  `json:"type,omitempty" required:"true"` // Type is omitted only in mcp.json, where the list implies it.
	Name        string          `json:"name"`
	Title       string          `json:"title,omitempty"`
	Description string          `json:"description,omitempty"`
	Schema      json.RawMessage `json:"schema,omitempty"` // Schema is the input schema of a tool, the arguments of a prompt, or the files of a skill.
	URI         string          `json:"uri,omitempty"`    // URI is the URI of a resource or a skill, or a template.
	Annotations *Annotations    `json:"annotations,omitempty"`
}

// Annotations are what a tool says about its effects. They are not verified.
type Annotations struct {
	ReadOnly    bool `json:"readOnlyHint,omitempty"`    // The tool changes nothing.
	Destructive bool `json:"destructiveHint,omitempty"` // The tool can delete or overwrite data.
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
	add(20, facts.Capabilities() > 0)
	add(10, len(facts.PackageTypes) > 0)
	add(5, readme)

	return score
}

// Described returns the Score that is shown, which is halved for deprecated servers.
func (s *Server) Described() int {
	if s.Latest.State == Deprecated {
		return s.Score / 2
	}

	return s.Score
}
