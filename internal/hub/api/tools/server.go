package tools

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/human"
)

type serverIn struct {
	Name    string `json:"name" jsonschema:"Server name from search_servers."`
	Version string `json:"version,omitempty" jsonschema:"Version or tag. Default: latest."`
}

type serverOut struct {
	found
	License          string       `json:"license,omitempty"`
	Repository       string       `json:"repository,omitempty"`
	State            string       `json:"state"`
	Security         []string     `json:"security,omitempty" jsonschema:"The verdict with the score, the worst findings, and what was not checked."`
	Message          string       `json:"message,omitempty" jsonschema:"Reason for the deprecation or yank."`
	Published        string       `json:"published,omitempty"`
	Versions         []string     `json:"versions" jsonschema:"Newest first, at most 20."`
	MoreVersions     int          `json:"moreVersions,omitempty" jsonschema:"Number of older versions that are not listed."`
	Capabilities     []capability `json:"capabilities"`
	MoreCapabilities int          `json:"moreCapabilities,omitempty" jsonschema:"Number of tools, resources, and prompts that are not listed. The server's page has all."`
	Permissions      *permissions `json:"permissions,omitempty" jsonschema:"Declared permissions. Missing if the publisher declared none."`
	Values           []value      `json:"values,omitempty" jsonschema:"Settings that the user must or can set."`
}

type capability struct {
	Type        string `json:"type"`
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
}

type permissions struct {
	Network     []string `json:"network,omitempty"`
	Files       []string `json:"files,omitempty"`
	Environment []string `json:"environment,omitempty"`
	Programs    bool     `json:"programs,omitempty"`
}

type value struct {
	Name        string   `json:"name"`
	Description string   `json:"description,omitempty"`
	Required    bool     `json:"required,omitempty"`
	Secret      bool     `json:"secret,omitempty"`
	Default     string   `json:"default,omitempty"`
	Choices     []string `json:"choices,omitempty"`
}

const (
	maxVersions     = 20
	maxCapabilities = 100
)

func (t *tools) server(ctx context.Context, in serverIn) (serverOut, error) {
	srv, versions, err := t.Registry.Versions(ctx, in.Name)
	if err != nil {
		return serverOut{}, err
	}

	v, err := t.Registry.VersionWithToolsOf(ctx, srv, cmp.Or(in.Version, "latest"))
	if err != nil {
		return serverOut{}, err
	}

	m, _, err := manifest.Parse(v.Manifest)
	if err != nil {
		return serverOut{}, err
	}

	if v.Version != srv.Latest.Version {
		then := manifest.AtVersion(*srv, m)
		srv = &then
	}

	out := serverOut{
		found:        t.found(srv),
		License:      srv.License,
		Repository:   srv.Repository,
		State:        string(v.State),
		Message:      v.Message,
		Versions:     []string{},
		Capabilities: []capability{},
		Values:       valuesOf(m),
	}

	out.Version = v.Version
	out.Tools = v.Facts.Tools
	if v.PublicationKnown() && !v.PublishedAt.IsZero() {
		out.Published = v.PublishedAt.Format(time.DateOnly)
	}

	versions, out.MoreVersions = core.First(versions, maxVersions)
	for _, other := range versions {
		out.Versions = append(out.Versions, other.Version)
	}

	capabilities, more := core.First(v.Capabilities, maxCapabilities)
	out.MoreCapabilities = more

	for _, c := range capabilities {
		out.Capabilities = append(out.Capabilities, capability{string(c.Type), c.Name, human.Shorten(c.Description, maxText)})
	}

	scored, err := t.Security(ctx, v)
	if err != nil {
		return serverOut{}, err
	}

	out.Verdict = scored.Verdict.String()
	out.Security = scored.Brief()

	if p := m.Permissions; p != nil {
		out.Permissions = &permissions{Environment: p.Environment, Programs: p.Subprocess}
		if p.Network != nil {
			out.Permissions.Network = p.Network.Outbound
		}

		for _, f := range p.Filesystem {
			out.Permissions.Files = append(out.Permissions.Files, f.Access+" "+f.Path)
		}
	}

	return out, nil
}

// valuesOf lists the settings in a manifest.
func valuesOf(m *manifest.Manifest) []value {
	var out []value

	for _, name := range slices.Sorted(maps.Keys(m.Configuration)) {
		in := m.Configuration[name]
		out = append(out, value{
			Name:        name,
			Description: human.Shorten(in.Description, maxText),
			Required:    in.Required,
			Secret:      in.Secret,
			Default:     in.Default,
			Choices:     in.Choices,
		})
	}

	return out
}

type installationIn struct {
	Name string `json:"name" jsonschema:"Server name from search_servers."`
	Host string `json:"host,omitempty" jsonschema:"AI application, such as cursor, vscode or claude-desktop. Default: any."`
}

type installationOut struct {
	Command string  `json:"command" jsonschema:"Installs the server and adds it to the installed AI applications."`
	Run     string  `json:"run" jsonschema:"Starts the server on stdin and stdout."`
	Config  string  `json:"config,omitempty" jsonschema:"Configuration that mcpm adds to the application's file."`
	File    string  `json:"file,omitempty"`
	After   string  `json:"after,omitempty" jsonschema:"What the user does in the application afterwards."`
	Values  []value `json:"values,omitempty" jsonschema:"Settings to set with mcpm config before the first start. Never ask the user for secrets yourself."`
}

func (t *tools) installation(ctx context.Context, in installationIn) (installationOut, error) {
	v, err := t.Registry.Version(ctx, in.Name, "latest")
	if err != nil {
		return installationOut{}, err
	}

	if err := registry.RefuseRecalled(v); err != nil {
		return installationOut{}, err
	}

	if v.Facts.Unstartable() {
		return installationOut{}, core.Errorf(core.Conflict, "mcpm does not support packages from %s", strings.Join(v.Facts.PackageTypes, " and ")).
			WithHint("look for a similar server with an npm, PyPI or container package")
	}

	m, _, err := manifest.Parse(v.Manifest)
	if err != nil {
		return installationOut{}, err
	}

	name := v.Name.String()

	out := installationOut{Command: "mcpm install " + name, Run: "mcpm run " + name, Values: valuesOf(m)}
	if in.Host == "" {
		return out, nil
	}

	h, ok := hosts.ByID(in.Host)
	if !ok {
		var known []string
		for _, h := range hosts.All() {
			known = append(known, h.ID)
		}

		return installationOut{}, core.Errorf(core.NotFound, "unknown AI application %q", in.Host).WithHint("supported applications: %s", strings.Join(known, ", "))
	}

	out.Command = "mcpm install -g " + name // AI applications start globally installed servers.

	text, err := hosts.File(h, []string{v.Name.Base()}, map[string]hosts.Entry{v.Name.Base(): hosts.RunEntry("mcpm", name)})
	if err != nil {
		return installationOut{}, err
	}

	out.Command = out.Command + " --host " + h.ID
	out.Config = string(text)
	out.After = h.AfterEdit
	for _, p := range h.Places() {
		if p.Scope == hosts.User && (p.OS == "any" || p.OS == "linux") {
			out.File = p.Path
			break
		}
	}

	return out, nil
}
