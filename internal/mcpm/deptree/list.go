package deptree

import (
	"cmp"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
)

// Row is one row of the table.
type Row struct {
	Name     core.Name `json:"-"`
	Spelled  string    `json:"name"`
	Server   string    `json:"server,omitempty"` // Server is the server behind an alias.
	Version  string    `json:"version"`
	Range    string    `json:"range,omitempty"`  // Range is the range in mcp.json.
	Why      string    `json:"why"`              // Why is direct, dev, dependency, linked, or missing (not installed yet).
	Linked   string    `json:"linked,omitempty"` // Linked is the directory of the working copy.
	Registry string    `json:"registry,omitempty"`
	Hosts    []string  `json:"hosts"`
	Tools    int       `json:"tools"`
	Tokens   int       `json:"tokens,omitempty"`   // Tokens is the estimate for the definitions of the tools.
	Member   string    `json:"member,omitempty"`   // Member is the directory of the workspace member that depends on it.
	Disabled bool      `json:"disabled,omitempty"` // Disabled means that the user has switched the server off.
	launcher.Marks
}

// Rows returns the servers as a flat list, sorted by name.
func (v *View) Rows(reg *hostconfig.Registrar) ([]Row, error) {
	h := reg.Home

	in, err := reg.Where(v.Project)
	if err != nil {
		return nil, err
	}

	rows := []Row{}

	direct := map[core.Name]Row{}
	for n, w := range v.Direct {
		why := "direct"
		if w.dev {
			why = "dev"
		}

		direct[n] = Row{Name: n, Range: w.Range, Why: why}
	}

	for _, name := range v.Locked.Names() {
		e := v.Locked.Servers[name]

		r, ok := direct[name]
		if !ok {
			r = Row{Name: name, Why: "dependency"}
		}

		delete(direct, name)

		r.Version = e.Version
		r.Registry = e.Registry
		r.Hosts = in[name]
		if m, err := h.Manifest(e.Manifest); err == nil {
			tools, err := offeredTools(h, v.Project, name, m)
			if err != nil {
				return nil, err
			}

			r.Tools = len(tools)
			r.Tokens = core.ToolTokens(tools)
		}

		rows = append(rows, r)
	}

	for _, r := range direct {
		r.Why = "missing"
		rows = append(rows, r)
	}

	if rows, err = applyLinks(h, v.Project, rows, in); err != nil {
		return nil, err
	}

	slices.SortFunc(rows, func(a, b Row) int { return cmp.Compare(a.Name, b.Name) })

	disabled, err := hostconfig.ReadDisabled(h)
	if err != nil {
		return nil, err
	}

	for i := range rows {
		rows[i].Member = v.Member()
		rows[i].Disabled = disabled.Has(v.Project, rows[i].Name)

		rows[i].Spelled = rows[i].Name.String()
		rows[i].Server = v.AliasOf(rows[i].Name)
		if rows[i].Hosts == nil {
			rows[i].Hosts = []string{}
		}
	}

	return rows, nil
}

// offeredTools returns the tools of a server that applications see.
func offeredTools(h store.Home, p store.Project, name core.Name, m *manifest.Manifest) ([]core.Capability, error) {
	stored, err := h.Values(p, name)
	if err != nil {
		return nil, err
	}

	only := values.List(stored, values.Tools)

	return slices.DeleteFunc(slices.Clone(manifest.CapabilitiesOf(m)), func(c core.Capability) bool {
		return c.Type != core.Tool || (len(only) > 0 && !slices.ContainsFunc(only, func(pattern string) bool { return policy.Matches(pattern, c.Name) }))
	}), nil
}

// applyLinks marks servers that are replaced by working copies, and adds linked ones that are not installed.
func applyLinks(h store.Home, p store.Project, rows []Row, hosts map[core.Name][]string) ([]Row, error) {
	links, err := h.Links(p)
	if err != nil {
		return nil, err
	}

	for name, dir := range links {
		i := slices.IndexFunc(rows, func(r Row) bool { return r.Name == name })
		if i < 0 {
			i = len(rows)
			rows = append(rows, Row{Name: name, Why: "linked"})
		}

		if rows[i].Why == "missing" {
			rows[i].Why = "linked"
		}

		rows[i].Version = "linked"
		rows[i].Linked = dir
		rows[i].Hosts = hosts[name]
	}

	return rows, nil
}

// Tree returns the servers with their dependencies, and with the working copies that replace them.
func (v *View) Tree(h store.Home) ([]Branch, error) {
	roots := v.lockedTree()

	rows, err := applyLinks(h, v.Project, nil, nil)
	if err != nil {
		return nil, err
	}

	for _, r := range rows {
		i := slices.IndexFunc(roots, func(b Branch) bool { return b.Name == r.Name.String() })
		if i < 0 {
			i = len(roots)
			roots = append(roots, Branch{Name: r.Name.String(), Dependencies: []Branch{}})
		}

		roots[i].Linked = r.Linked
		roots[i].Missing = false

	}

	disabled, err := hostconfig.ReadDisabled(h)
	if err != nil {
		return nil, err
	}

	markDisabled(roots, v.Project, disabled)

	return roots, nil
}
