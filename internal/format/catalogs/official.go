package catalogs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/lib/human"
	apiv0 "github.com/modelcontextprotocol/registry/pkg/api/v0"
)

// readOfficial reads a server.json, alone or in the {server, _meta} object of the official API.
func readOfficial(source, origin string, data []byte) Entry {
	e := Entry{Source: source}

	var envelope map[string]json.RawMessage
	if err := json.Unmarshal(data, &envelope); err != nil {
		e.refuse("invalid server: %v", err)
		return e
	}

	if origin == OriginOfficial && len(envelope["version_detail"]) > 0 {
		origin = OriginPreview
	}

	raw := json.RawMessage(data)

	var meta, publisher object

	if len(envelope["server"]) > 0 {
		raw = envelope["server"]
		meta = e.officialMeta(envelope)
		_ = json.Unmarshal(envelope["x-publisher"], &publisher)
	}

	e.Name = nameIn(raw)
	raw, meta = e.upgrade(raw, meta, publisher)

	sj, issues, err := manifest.ParseServerJSON(raw)
	if err != nil {
		e.refuse("%v", err)
		return e
	}

	name, err := core.ParseMirrorName(sj.Name)
	if err = cmp.Or(err, core.CheckVersion(sj.Version)); err != nil {
		e.refuse("%v", err)
		return e
	}

	if sj.Description == "" {
		e.warn("no description")
	}

	if sj.Version == "" {
		e.warn("no version; generated one from the content")

		sj.Version = syntheticVersion(raw)
		if raw, err = json.Marshal(sj); err != nil {
			e.refuse("%v", err)
			return e
		}
	}

	e.warnIssues(issues)

	for _, f := range manifest.CheckServerJSON(sj) {
		// Old entries have old schemas, and cutting the description already reports its length.
		if f.Severity == core.SeverityError && f.Reference != "description-length" {
			e.warnIssues([]core.Issue{f.Issue})
		}
	}

	m := manifest.FromServerJSON(sj)
	e.importToolHiveMeta(m, sj)

	var compact bytes.Buffer
	if err := json.Compact(&compact, raw); err != nil {
		e.refuse("invalid JSON: %v", err)
		return e
	}

	e.fill(name, origin, m, sj, compact.Bytes())

	if e.Refused == "" {
		e.setStatus(textOf(meta["status"]), textOf(meta["statusMessage"]), e.parseTime("publishedAt", meta), e.parseTime("updatedAt", meta), e.parseTime("statusChangedAt", meta))
		e.hubMeta(envelope["_meta"])
	}

	return e
}

// nameIn returns the name of an entry that may be invalid.
func nameIn(raw []byte) string {
	var doc struct {
		Name any `json:"name"`
	}
	if json.Unmarshal(raw, &doc) != nil || doc.Name == nil {
		return ""
	}

	return human.Fit(fmt.Sprint(doc.Name), 200, "…")
}

// officialMeta returns the registry's metadata of a version, which is next to the server.
func (e *Entry) officialMeta(envelope map[string]json.RawMessage) object {
	var all map[string]json.RawMessage
	if err := json.Unmarshal(envelope["_meta"], &all); err != nil && len(envelope["_meta"]) > 0 {
		e.warn("invalid _meta from the registry: %v", err)
	}

	raw := all[core.OfficialKey]
	if len(raw) == 0 {
		raw = envelope[oldMetaKey]
	}

	var meta object
	if err := json.Unmarshal(raw, &meta); err != nil && len(raw) > 0 {
		e.warn("invalid _meta from the registry: %v", err)
	}

	return meta
}

func (e *Entry) parseTime(what string, meta object) time.Time {
	s := textOf(meta[what])
	if s == "" {
		return time.Time{}
	}

	at, err := time.Parse(time.RFC3339Nano, s)
	if err != nil {
		e.warn("%s %q is not a valid time", what, human.Fit(s, 40, "…"))
	}

	return at
}

// toolHiveMeta is ToolHive's metadata of one package or remote, in the publisher's part of _meta.
type toolHiveMeta struct {
	Tags            []string         `json:"tags"`
	Tools           []string         `json:"tools"`
	ToolDefinitions []map[string]any `json:"tool_definitions"`
	Permissions     struct {
		Network struct {
			Outbound struct {
				AllowAll  bool     `json:"insecure_allow_all"`
				AllowHost []string `json:"allow_host"`
				AllowPort []int    `json:"allow_port"`
			} `json:"outbound"`
		} `json:"network"`
	} `json:"permissions"`
}

// importToolHiveMeta imports tags, tools and permissions from ToolHive's publisher metadata. The metadata itself is kept.
func (e *Entry) importToolHiveMeta(m *manifest.Manifest, sj *apiv0.ServerJSON) {
	if sj.Meta == nil {
		return
	}

	for _, publisher := range slices.Sorted(maps.Keys(sj.Meta.PublisherProvided)) {
		b, err := json.Marshal(sj.Meta.PublisherProvided[publisher])
		if err != nil {
			continue
		}

		byPackage, err := jsonc.Parse("the metadata", b, false)
		if err != nil {
			continue
		}

		for _, key := range slices.Sorted(maps.Keys(m.Servers)) {
			s := m.Servers[key]
			id := ""
			switch {
			case s.Package != nil:
				id = s.Package.Identifier
			case s.Remote != nil:
				id = s.Remote.URL
			}

			node := byPackage.Get(id)
			if node == nil {
				continue
			}

			var p toolHiveMeta
			e.decode(node, &p)

			m.Keywords = e.cleanWords("keywords", append(m.Keywords, p.Tags...))
			if m.Permissions == nil {
				m.Permissions = p.permissions()
			}

			s.Capabilities = p.capabilities(e)
			if s.Capabilities != nil {
				m.Servers[key] = s
			}
		}
	}

	slices.Sort(m.Keywords)
}

func (p toolHiveMeta) permissions() *manifest.Permissions {
	out := p.Permissions.Network.Outbound

	var list []string
	if out.AllowAll {
		list = append(list, "*:*")
	}

	for _, host := range out.AllowHost {
		if len(host) > 0 && host[0] == '.' {
			host = "*" + host
		}

		for _, port := range out.AllowPort {
			list = append(list, fmt.Sprintf("%s:%d", host, port))
		}

		if len(out.AllowPort) == 0 {
			list = append(list, host+":*")
		}
	}

	if len(list) == 0 {
		return nil
	}

	return &manifest.Permissions{Network: &manifest.NetworkPermissions{Outbound: list}}
}

func (p toolHiveMeta) capabilities(e *Entry) *manifest.Capabilities {
	defined := map[string]map[string]any{}

	for _, d := range p.ToolDefinitions {
		if name, ok := d["name"].(string); ok {
			defined[name] = d
		}
	}

	var tools []rawTool

	for _, name := range p.Tools {
		t := rawTool{Name: name}
		if d := defined[name]; d != nil {
			t.Description, _ = d["description"].(string)
			if schema, ok := d["inputSchema"].(map[string]any); ok {
				t.Schema = schema
			}
		}

		tools = append(tools, t)
	}

	list := e.tools(tools)
	if len(list) == 0 {
		return nil
	}

	return &manifest.Capabilities{Tools: list}
}
