// Package catalogs imports servers: from catalog files (the official registry's lists, mcpm.sh, Docker, ToolHive), from
// other registries over the network, and from the built-in starter catalog. All input is untrusted. Each server becomes
// an Entry: imported, imported with warnings, or refused with a reason. The package also has the HTTP client with which
// the hub connects to addresses from others; it cannot reach the hub's own network.
package catalogs

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/spdx"
	"github.com/mcphub/mcphub/internal/lib/human"
	apiv0 "github.com/modelcontextprotocol/registry/pkg/api/v0"
)

// Origins of imported servers.
const (
	OriginOfficial = "official"
	OriginPreview  = "official-preview" // The registry's first lists were collected from repositories, without their owners.
	OriginMCPM     = "mcpm.sh"
	OriginDocker   = "docker/mcp-registry"
	OriginToolHive = "toolhive"
	OriginStarter  = "starter"
)

// Entry is one server version of a catalog. Either Refused has the reason why it was not imported, or Server and
// Version are set. IDs, creation time and unknown publication times are empty.
type Entry struct {
	Source   string // Source is the file and position: "servers.json[12]".
	Name     string // Name is the name in the catalog.
	Server   *core.Server
	Version  *core.Version
	Warnings []string // Warnings name the values that were changed or skipped, and other problems.
	Refused  string   // Refused is the reason why it was not imported. It is empty if it was.

	// Original means that the source is an mcphub that has more of this version than its server.json: the mcp.json, and possibly
	// a bundle, whose digest is in Bundle. See Mirror.Original.
	Original bool
	Bundle   string
}

func (e *Entry) warn(format string, args ...any) {
	w := fmt.Sprintf(format, args...)
	for _, have := range e.Warnings {
		if have == w {
			return
		}
	}

	e.Warnings = append(e.Warnings, w)
}

func (e *Entry) refuse(format string, args ...any) { e.Refused = fmt.Sprintf(format, args...) }

// warnIssues adds findings as warnings, the first few by name.
func (e *Entry) warnIssues(issues []core.Issue) {
	const most = 5
	for i, is := range issues {
		if i == most {
			e.warn("%d more warnings", len(issues)-most)
			return
		}

		at := is.Path
		if at != "" {
			at += ": "
		}

		e.warn("%s%s", at, is.Message)
	}
}

// syntheticVersion generates a version for entries without one. It depends only on the content.
func syntheticVersion(content []byte) string {
	return "0.0.0+" + strings.TrimPrefix(digest.SHA256(content), "sha256:")[:12]
}

// fill sets Server and Version from a manifest. official is the publisher's original server.json, or nil to generate it
// from the manifest.
func (e *Entry) fill(name core.Name, origin string, m *manifest.Manifest, official *apiv0.ServerJSON, raw []byte) {
	full := ""
	if official == nil {
		official, full = m.ServerJSON()
		raw = nil
	} else if utf8.RuneCountInString(official.Description) > 100 {
		full = official.Description
		short, _ := m.ServerJSON()
		c := *official
		c.Description = short.Description
		official = &c
		raw = nil
	}

	if full != "" {
		e.warn("the description has %d characters; the official API shows 100 of them", utf8.RuneCountInString(full))
	}

	if raw == nil {
		var err error
		if raw, err = json.Marshal(official); err != nil {
			e.refuse("cannot be converted to server.json: %v", err)
			return
		}
	}

	canonical := m.Canonical()
	facts := manifest.Facts(m, false)
	srv := manifest.ServerFacts(m)
	srv.Name = name
	srv.Origin = origin
	srv.Latest = facts
	e.Server = &srv
	e.Version = &core.Version{
		Name:           name,
		Version:        m.Version,
		State:          core.Published,
		Format:         core.FormatServer,
		Mirrored:       true,
		Manifest:       canonical,
		ManifestDigest: digest.SHA256(canonical),
		ServerJSON:     raw,
		FullText:       full,
		Capabilities:   manifest.CapabilitiesOf(m),
		Facts:          facts,
	}
}

// setStatus sets the state and the times given by the catalog.
func (e *Entry) setStatus(status, message string, published, updated, changed time.Time) {
	v := e.Version
	v.PublishedAt = published.UTC()
	v.UpdatedAt = updated.UTC()
	v.StatusChangedAt = changed.UTC()

	if status == "" {
		return
	}

	state, ok := core.Status(status).StateOf()
	if !ok {
		e.warn("unknown status %q; treated as active", status)
		return
	}

	v.State = state

	if state != core.Published {
		v.Message = human.Fit(message, 500, "…")
	}
}

// mirrorName returns the name of an entry from a catalog without namespaces.
func (e *Entry) mirrorName(namespace, name string) (core.Name, bool) {
	clean := strings.Trim(strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '-', r == '_', r == '.':
			return r
		}

		return '-'
	}, strings.TrimPrefix(name, "@")), "-._")

	n, err := core.ParseMirrorName(namespace + "/" + clean)
	if err != nil {
		e.refuse("invalid name %q: %v", human.Fit(name, 80, "…"), err)
		return "", false
	}

	if clean != name {
		e.warn("changed the name %q to %q", human.Fit(name, 80, "…"), clean)
	}

	return n, true
}

// cleanWords cleans up keywords and categories: it removes empty, duplicate, long and excess ones.
func (e *Entry) cleanWords(what string, list []string) []string {
	var out []string

	seen := map[string]bool{}

	for _, w := range list {
		w = strings.Join(strings.Fields(w), " ")
		if w == "" || seen[strings.ToLower(w)] {
			continue
		}

		seen[strings.ToLower(w)] = true
		if utf8.RuneCountInString(w) > manifest.MaxWord {
			e.warn("skipped the %s %q: too long", what, human.Fit(w, 40, "…"))
			continue
		}

		if len(out) == manifest.MaxKeywords {
			e.warn("imported only the first %d %s", manifest.MaxKeywords, what)
			break
		}

		out = append(out, w)
	}

	return out
}

// license returns SPDX expressions and drops values that mean "none".
func (e *Entry) license(s string) string {
	s = strings.TrimSpace(s)
	switch strings.ToLower(s) {
	case "", "noassertion", "unknown", "none", "n/a", "not specified", "other", "unlicensed":
		return ""
	}

	s = spdx.Canonical(s)
	if unknown, err := spdx.Check(s); err == nil && len(unknown) == 0 {
		return s
	}

	e.warn("skipped the license %q: not an SPDX expression", human.Fit(s, 60, "…"))

	return ""
}

// link returns http and https URLs and drops others.
func (e *Entry) link(what, s string) string {
	s = strings.TrimSpace(s)
	if s == "" {
		return ""
	}

	probe := &manifest.Manifest{Homepage: s}
	if core.HasErrors(probe.Validate(manifest.ForProject)) {
		e.warn("skipped the %s %q: not a URL", what, human.Fit(s, 80, "…"))
		return ""
	}

	return s
}

func (e *Entry) repository(s, subfolder string) *manifest.Repository {
	if strings.TrimSpace(s) == "" {
		return nil
	}

	r := manifest.RepositoryOf(s)
	if e.link("repository", r.URL) == "" {
		return nil
	}

	subfolder = strings.Trim(subfolder, "/")
	if subfolder != "" && subfolder != "." {
		r.Subfolder = subfolder
	}

	return &r
}
