// Package manifest reads and writes the two formats that describe a server: mcp.json, used by publishers and projects,
// and server.json of the official MCP registry. It parses, validates, normalizes and converts them, edits files without
// losing comments, and determines how to start a server. It does no I/O.
package manifest

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Manifest is an mcp.json.
type Manifest struct {
	Schema      string   `json:"$schema,omitempty"`
	Name        string   `json:"name,omitempty"` // Name is "@scope/name" or "io.github.x/name"; optional in projects.
	Version     string   `json:"version,omitempty"`
	Title       string   `json:"title,omitempty"`
	Description string   `json:"description,omitempty"`
	License     string   `json:"license,omitempty"` // License is an SPDX expression.
	Author      *Author  `json:"author,omitempty"`  // Author also accepts the string "Name <mail> (url)".
	Keywords    []string `json:"keywords,omitempty"`
	Categories  []string `json:"categories,omitempty"`
	Homepage    string   `json:"homepage,omitempty"`

	Repository *Repository       `json:"repository,omitempty"` // Repository also accepts a URL as a string.
	Icons      []model.Icon      `json:"icons,omitempty"`
	Engines    map[string]string `json:"engines,omitempty"` // Engines holds the version ranges of "mcp", "node" and "python".
	Hosts      []string          `json:"hosts,omitempty"`
	Platforms  []string          `json:"platforms,omitempty"` // Platforms lists systems such as "linux" or "linux/arm64". If it is nil, all are supported.
	Runtime    string            `json:"runtime,omitempty"`   // Runtime is docker, node, python, go, binary, or remote.

	Servers         map[string]ServerSpec  `json:"servers,omitempty"`
	Configuration   map[string]Input       `json:"configuration,omitempty"`
	Permissions     *Permissions           `json:"permissions,omitempty"`
	Examples        []Example              `json:"examples,omitempty"`
	Dependencies    map[string]string      `json:"dependencies,omitempty"`
	DevDependencies map[string]string      `json:"devDependencies,omitempty"`
	Overrides       map[string]string      `json:"overrides,omitempty"`
	Options         map[string]*Options    `json:"options,omitempty"`    // Options is indexed by dependency; it is never published.
	Configured      map[string]*Configured `json:"configured,omitempty"` // Configured is indexed by dependency; it is never published.
	Workspaces      []string               `json:"workspaces,omitempty"`

	// PublisherMeta is the publisher's object in _meta of server.json.
	PublisherMeta map[string]any `json:"publisherMeta,omitempty"`

	// ServerSchema is the $schema of the original server.json, if it is not the current one.
	ServerSchema string `json:"serverSchema,omitempty"`
}

// Author of a server.
type Author struct {
	Name  string `json:"name,omitempty"`
	Email string `json:"email,omitempty"`
	URL   string `json:"url,omitempty"`
}

// Repository is the source repository.
type Repository struct {
	URL       string `json:"url"`
	Source    string `json:"source,omitempty"` // Source is a service such as "github" or "gitlab".
	ID        string `json:"id,omitempty"`
	Subfolder string `json:"subfolder,omitempty"`
}

// ServerSpec is one way to start or connect to the server, with its key in Manifest.Servers. Exactly one of Command,
// Package, Remote and URL is set.
type ServerSpec struct {
	Transport string            `json:"transport,omitempty"` // Transport is stdio (default), streamable-http, or sse.
	Command   string            `json:"command,omitempty"`
	Args      []string          `json:"args,omitempty"`
	Env       map[string]string `json:"env,omitempty"`
	Listen    string            `json:"listen,omitempty"` // Listen is the URL on this machine at which a command with an HTTP transport answers.

	Platforms map[string]PlatformCommand `json:"platforms,omitempty"` // Platforms is indexed by "windows", or "linux/arm64" for one architecture.

	URL     string            `json:"url,omitempty"`
	Headers map[string]string `json:"headers,omitempty"`

	Package *model.Package   `json:"package,omitempty"`
	Remote  *model.Transport `json:"remote,omitempty"`

	Capabilities *Capabilities `json:"capabilities,omitempty"`
}

// Capabilities are the declared capabilities of the server. In the file, each item is a name or an object.
type Capabilities struct {
	Tools     []core.Capability `json:"tools,omitempty"`
	Resources []core.Capability `json:"resources,omitempty"`
	Prompts   []core.Capability `json:"prompts,omitempty"`
}

// Input is a user setting. It corresponds to Input of the official registry.
type Input struct {
	Type        string   `json:"type,omitempty"` // Type is string (default), number, boolean, or filepath.
	Description string   `json:"description,omitempty"`
	Required    bool     `json:"required,omitempty"`
	Secret      bool     `json:"secret,omitempty"`
	Default     string   `json:"default,omitempty"`
	Placeholder string   `json:"placeholder,omitempty"`
	Choices     []string `json:"choices,omitempty"`
}

// Permissions are the permissions that the server requires. Everything else is denied.
type Permissions struct {
	Network     *NetworkPermissions `json:"network,omitempty"`
	Filesystem  []PathPermission    `json:"filesystem,omitempty"`
	Environment []string            `json:"environment,omitempty"`
	Secrets     []string            `json:"secrets,omitempty"`
	Resources   *ResourceLimits     `json:"resources,omitempty"`
	Subprocess  bool                `json:"subprocess,omitempty"`
}

// NetworkPermissions lists "host:port" patterns. The host may start with "*.".
type NetworkPermissions struct {
	Outbound []string `json:"outbound,omitempty"`
}

// PathPermission grants access to a path.
type PathPermission struct {
	Path   string `json:"path"`   // Path is a path such as "${workspace}" or "~/Notes".
	Access string `json:"access"` // Access is read or write.
}

// ResourceLimits limits the resources of the server.
type ResourceLimits struct {
	Memory string  `json:"memory,omitempty"` // Memory is a text such as "512Mi".
	CPUs   float64 `json:"cpus,omitempty"`
	Pids   int     `json:"pids,omitempty"`
}
