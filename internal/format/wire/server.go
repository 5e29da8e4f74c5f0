package wire

import (
	"encoding/json"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Server is a server in lists, search results and details.
type Server struct {
	ID          string            `json:"id" doc:"UUIDv7. Can be used instead of the name." format:"uuid"`
	Name        string            `json:"name" doc:"Server name." example:"@acme/postgres"`
	Title       string            `json:"title,omitempty" doc:"Display name." example:"Postgres"`
	Description string            `json:"description" doc:"Full description. The official API may shorten it." example:"Runs SQL queries on PostgreSQL."`
	Version     string            `json:"version" doc:"Latest version." example:"2.3.1"`
	State       core.State        `json:"state" doc:"Status of the latest version." example:"published"`
	License     string            `json:"license,omitempty" example:"Apache-2.0" doc:"SPDX expression."`
	Homepage    string            `json:"homepage,omitempty" doc:"URL of the project's site." example:"https://acme.example/postgres"`
	Repository  string            `json:"repository,omitempty" doc:"URL of the source code." example:"https://github.com/acme/postgres"`
	Keywords    []string          `json:"keywords,omitempty" doc:"Keywords set by the publisher." example:"sql"`
	Categories  []string          `json:"categories,omitempty" doc:"Categories set by the publisher." example:"databases"`
	Icon        string            `json:"icon,omitempty" doc:"Location of the icon: the URL that the publisher gave, or a path below the address of the hub for a file of the bundle." example:"https://acme.example/icon.png"`
	Packages    []string          `json:"packageTypes,omitempty" doc:"How the latest version is distributed." enum:"npm,pypi,oci,mcpb,nuget,cargo,bundle,remote"`
	Transports  []string          `json:"transports,omitempty" doc:"Transports of the latest version." enum:"stdio,streamable-http,sse"`
	Runtime     string            `json:"runtime,omitempty" doc:"What the latest version needs to run." enum:"docker,node,python,go,binary,remote"`
	Tools       int               `json:"tools" doc:"Number of tools in the latest version." example:"12"`
	Resources   int               `json:"resources" doc:"Number of resources in the latest version." example:"2"`
	Prompts     int               `json:"prompts" doc:"Number of prompts in the latest version." example:"1"`
	Skills      int               `json:"skills,omitempty" doc:"Number of skills in the latest version." example:"1"`
	Installs    int64             `json:"installs" doc:"Number of installs from this hub." example:"1280"`
	Score       int               `json:"score" doc:"Metadata score, 0 to 100: how complete the description of the server is. Halved for deprecated servers. Not a security score." example:"85"`
	Health      core.Health       `json:"health,omitempty" doc:"State in the last probes or in the last scan. Missing if the server was never checked." enum:"up,sign-in,not-mcp,down,unknown"`
	Verdict     core.Verdict      `json:"verdict,omitzero" doc:"Security verdict of the latest version."`
	Security    *int              `json:"securityScore,omitempty" doc:"Security score of the latest version, 0 to 100. Missing if it was not scanned." example:"92"`
	Complete    bool              `json:"securityComplete,omitempty" doc:"True if no check is missing from that score."`
	Tokens      int               `json:"tokens,omitempty" doc:"Estimated tokens that the definitions of its tools take in each conversation. Missing if unknown." example:"1240"`
	Stars       int               `json:"stars,omitempty" doc:"Number of stars on this hub." example:"12"`
	Ratings     int               `json:"ratings,omitempty" doc:"Number of ratings that count." example:"7"`
	Rating      float64           `json:"rating,omitempty" doc:"Average of these ratings, 1 to 5." example:"4.3"`
	Verified    bool              `json:"verified,omitempty" doc:"True if the publisher has proved that they own the domain or GitHub account in the name."`
	Archived    bool              `json:"archived,omitempty" doc:"True if the server is no longer maintained."`
	ReleasedAt  time.Time         `json:"releasedAt,omitzero" doc:"When the latest version was released. Missing if unknown."`
	Visibility  core.Visibility   `json:"visibility,omitempty" doc:"Who can see the server: everyone, everyone with an account, or those with a role for it." enum:"public,internal,private"`
	Mirrored    bool              `json:"mirrored" doc:"True if the server was imported from another catalog or registry."`
	Origin      string            `json:"origin,omitempty" doc:"Catalog or registry that the server was imported from." example:"docker/mcp-registry"`
	DistTags    map[string]string `json:"distTags,omitempty" doc:"Versions by dist-tag." example:"{\"beta\":\"3.0.0-beta.1\"}"`
	CreatedAt   time.Time         `json:"createdAt" doc:"When the server was added to this hub."`
	UpdatedAt   time.Time         `json:"updatedAt" doc:"When the server or one of its versions last changed."`
}

// NewServer renders a server.
func NewServer(s *core.Server) Server {
	var security *int
	if s.Security.Known {
		security = new(s.Security.Points)
	}

	return Server{
		Verdict:     s.Security.Shown(),
		Security:    security,
		Complete:    s.Security.Complete,
		Tokens:      s.Tokens,
		Stars:       s.Reception.Stars,
		Ratings:     s.Reception.Ratings,
		Rating:      s.Reception.Average,
		Verified:    s.Verified(),
		Archived:    s.Archived,
		ReleasedAt:  s.ReleasedAt.UTC(),
		ID:          s.ID,
		Name:        s.Name.String(),
		Title:       s.Title,
		Description: s.Description,
		Version:     s.Latest.Version,
		State:       s.Latest.State,
		License:     s.License,
		Homepage:    s.Homepage,
		Repository:  s.Repository,
		Keywords:    s.Keywords,
		Categories:  s.Categories,
		Icon:        s.Icon,
		Packages:    s.Latest.PackageTypes,
		Transports:  s.Latest.Transports,
		Runtime:     s.Latest.Runtime,
		Tools:       s.Latest.Tools,
		Resources:   s.Latest.Resources,
		Prompts:     s.Latest.Prompts,
		Skills:      s.Latest.Skills,
		Installs:    s.Installs,
		Score:       s.Described(),
		Health:      s.Health,
		Visibility:  s.Visibility(),
		Mirrored:    s.Mirrored(),
		Origin:      s.Origin,
		DistTags:    s.DistTags,
		CreatedAt:   s.CreatedAt.UTC(),
		UpdatedAt:   s.UpdatedAt.UTC(),
	}
}

// ServerList is one page of servers.
type ServerList struct {
	Servers    []Server `json:"servers" doc:"Servers in the requested order."`
	NextCursor string   `json:"nextCursor,omitempty" doc:"Send this as cursor to get the next page. Missing on the last page." example:"eyJvIjoibmFtZSJ9"`
}

// Version is a version without its manifest, as in lists of versions.
type Version struct {
	ID             string     `json:"id" format:"uuid" doc:"ID of the version."`
	Name           string     `json:"name" example:"@acme/postgres" doc:"Server name."`
	Version        string     `json:"version" example:"2.3.1" doc:"Version number."`
	State          core.State `json:"state" example:"published" doc:"Status of the version."`
	Message        string     `json:"message,omitempty" doc:"Reason for the deprecation, yank or rejection." example:"use 2.3.2, which fixes a crash"`
	Replacement    string     `json:"replacement,omitempty" doc:"The server to use instead." example:"@acme/sql"`
	Latest         bool       `json:"latest" doc:"Whether this is the latest version of the server."`
	Mirrored       bool       `json:"mirrored" doc:"Whether the version was imported from another catalog or registry."`
	ManifestDigest string     `json:"manifestDigest" doc:"SHA-256 of the manifest." example:"sha256:9f86d081884c7d65..."`
	Bundle         *Bundle    `json:"bundle,omitempty" doc:"The files of the version. Missing for packages and remote servers."`
	PackageTypes   []string   `json:"packageTypes,omitempty" doc:"How the version is distributed." enum:"npm,pypi,oci,mcpb,nuget,cargo,bundle,remote"`
	Transports     []string   `json:"transports,omitempty" doc:"Transports of the version." enum:"stdio,streamable-http,sse"`
	Runtime        string     `json:"runtime,omitempty" doc:"What the version needs to run." enum:"docker,node,python,go,binary,remote"`
	Tools          int        `json:"tools" doc:"Number of tools." example:"12"`
	Resources      int        `json:"resources" doc:"Number of resources." example:"2"`
	Prompts        int        `json:"prompts" doc:"Number of prompts." example:"1"`
	Skills         int        `json:"skills,omitempty" doc:"Number of skills." example:"1"`
	CreatedAt      time.Time  `json:"createdAt" doc:"When the version was submitted."`
	PublishedAt    *time.Time `json:"publishedAt,omitempty" doc:"When the version was published. Missing until then."`
}

// Bundle is an archive this hub keeps for a version.
type Bundle struct {
	Digest    string `json:"digest" example:"sha256:9f86d081884c7d65..." doc:"SHA-256 of the .tgz."`
	Integrity string `json:"integrity" doc:"Subresource Integrity." example:"sha512-..."`
	Size      int64  `json:"size" doc:"Size of the .tgz in bytes." example:"272384"`
	Files     int    `json:"files" doc:"Number of files in it." example:"9"`
}

// VersionDetail is a version with all that was published with it.
type VersionDetail struct {
	Version
	Manifest     json.RawMessage   `json:"manifest" doc:"The mcp.json in canonical form. manifestDigest is the digest of these exact bytes."`
	ServerJSON   json.RawMessage   `json:"server" doc:"The server.json of the official registry format."`
	Capabilities []core.Capability `json:"capabilities,omitempty" doc:"Tools, resources, prompts, and skills."`
	Seen         core.Sighting     `json:"capabilitiesSeen,omitzero" doc:"Where the capabilities come from. Missing if they are only declared."`
	Readme       string            `json:"readme,omitempty" doc:"Markdown written by the publisher. Sanitize it before you show it." example:"# Postgres"`
	Description  string            `json:"description,omitempty" doc:"Full description of this version." example:"Runs SQL queries on PostgreSQL."`
	Build        *Build            `json:"build,omitempty" doc:"The CI job that uploaded this version, if a trusted publisher did."`
	PublishedBy  string            `json:"publishedBy,omitempty" doc:"Account that published this version. Missing for imported versions." example:"acme"`
	Provenance   *Provenance       `json:"provenance,omitempty" doc:"Where the version comes from. Missing on hubs without a transparency log."`
	Proof        *Proof            `json:"proof,omitempty" doc:"Proof that the version is in the transparency log, if you asked for it."`
	Policies     []HubPolicy       `json:"policies,omitempty" doc:"The policies that apply when you install it, if you asked for the proof."`
}

// NewVersion renders a version.
func NewVersion(v *core.Version) Version {
	w := Version{
		ID:             v.ID,
		Name:           v.Name.String(),
		Version:        v.Version,
		State:          v.State,
		Message:        v.Message,
		Replacement:    v.Replacement,
		Latest:         v.Latest,
		Mirrored:       v.Mirrored,
		ManifestDigest: v.ManifestDigest,
		PackageTypes:   v.Facts.PackageTypes,
		Transports:     v.Facts.Transports,
		Runtime:        v.Facts.Runtime,
		Tools:          v.Facts.Tools,
		Resources:      v.Facts.Resources,
		Prompts:        v.Facts.Prompts,
		Skills:         v.Facts.Skills,
		CreatedAt:      v.CreatedAt.UTC(),
	}
	if v.Bundle != nil {
		w.Bundle = &Bundle{Digest: v.Bundle.Digest, Integrity: v.Bundle.Integrity, Size: v.Bundle.Size, Files: v.Bundle.Files}
	}

	if !v.PublishedAt.IsZero() {
		at := v.PublishedAt.UTC()
		w.PublishedAt = &at
	}

	return w
}

// NewVersionDetail renders a version whole.
func NewVersionDetail(v *core.Version) VersionDetail {
	return VersionDetail{
		Version:      NewVersion(v),
		Manifest:     v.Manifest,
		ServerJSON:   v.ServerJSON,
		Capabilities: v.Capabilities,
		Seen:         v.Seen,
		Readme:       v.ShownReadme(),
		Description:  v.FullText,
		PublishedBy:  v.Publisher,
	}
}

// VersionList is all versions of a server, newest publication first.
type VersionList struct {
	Name     string            `json:"name" doc:"Server name." example:"@acme/postgres"`
	DistTags map[string]string `json:"distTags,omitempty" doc:"Versions by dist-tag." example:"{\"beta\":\"3.0.0-beta.1\"}"`
	Versions []Version         `json:"versions" doc:"Newest publication first."`
	Policies []HubPolicy       `json:"policies,omitempty" doc:"The policies that apply when you install the server."`
}

// ServerDetail is a server with its latest version.
type ServerDetail struct {
	Server
	LatestVersion *VersionDetail `json:"latestVersion,omitempty" doc:"The latest version. Missing if it was unpublished."`
}

// CapabilityList is one page of capability names.
type CapabilityList struct {
	Capabilities []core.CapabilityCount `json:"capabilities" doc:"Names, and how many servers declare each."`
	NextCursor   string                 `json:"nextCursor,omitempty" doc:"Send this as cursor to get the next page. Missing on the last page." example:"eyJ0IjoidG9vbCJ9"`
}

// ServerCapabilities is what one version offers.
type ServerCapabilities struct {
	Name         string            `json:"name" doc:"Server name." example:"@acme/postgres"`
	Version      string            `json:"version" doc:"Version number." example:"2.3.1"`
	Capabilities []core.Capability `json:"capabilities" doc:"Tools, resources, prompts, and skills."`
	Seen         core.Sighting     `json:"capabilitiesSeen,omitzero" doc:"Where the capabilities come from. Missing if they are only declared."`
}
