package web

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/changelog"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// compareView is two versions side by side.
type compareView struct {
	*ui.Frame
	Server   *core.Server
	Old, New *core.Version
	Versions []*core.Version
	By       []lineChange // By compares the publishers.
	Asks     []lineChange
	Inputs   []lineChange
	Ways     []lineChange
	Needs    []lineChange
	Fits     []lineChange // Fits compares the supported systems, applications, and runtimes.
	Tools    []capability.Change
	Worse    bool         // Worse reports whether the newer version asks for more.
	Serious  changes.List // Serious has the risky and the breaking changes.
	Files    *diffView
}

// lineChange is one line that is only in one of the versions.
type lineChange struct {
	Kind capability.Kind
	Text string
}

func (s *ServerPages) compare(w http.ResponseWriter, r *http.Request) error {
	srv, err := s.Registry.Server(r.Context(), view.ServerName(r))
	if err != nil {
		return err
	}

	if r.PathValue("scope")+"/"+r.PathValue("name") != srv.Name.String() {
		return s.Redirect(w, http.StatusMovedPermanently, address(ui.ServerPath(srv.Name)+"/compare", r.URL.Query()))
	}

	v := &compareView{Server: srv}
	if v.Versions, err = s.versions(r, srv); err != nil {
		return err
	}

	v.Versions = slices.DeleteFunc(v.Versions, func(x *core.Version) bool { return x.State == core.Unpublished })
	if len(v.Versions) < 2 {
		return core.Errorf(core.NotFound, "%s has only one version, so there is nothing to compare.", srv.Name)
	}

	from := r.URL.Query().Get("from")
	to := r.URL.Query().Get("to")

	older := v.Versions[1]
	newer := v.Versions[0]
	if compareVersions(older, newer) > 0 { // A fix for an old version was published last.
		older, newer = newer, older
	}

	to = cmp.Or(to, newer.Version)
	from = cmp.Or(from, older.Version)
	if v.Old, err = s.Registry.VersionWithToolsOf(r.Context(), srv, from); err != nil {
		return err
	}

	if v.New, err = s.Registry.VersionWithToolsOf(r.Context(), srv, to); err != nil {
		return err
	}

	if err := v.fill(); err != nil {
		return err
	}

	if v.Files, err = s.publicDiff(r, v); err != nil {
		return err
	}

	v.Frame = s.Frame(r, ui.DisplayTitle(srv)+" "+from+" and "+to, "", "")
	v.Section = "browse"

	return s.Show(w, r, http.StatusOK, comparePage(v))
}

// publicDiff compares the files for anyone who can see both versions.
func (s *ServerPages) publicDiff(r *http.Request, v *compareView) (*diffView, error) {
	if err := cmp.Or(registry.RefuseRecalled(v.New), registry.RefuseRecalled(v.Old)); err != nil {
		return &diffView{Comparison: &wire.Comparison{}, Refusal: err.Error()}, nil
	}

	found, err := s.Security.Findings(r.Context(), v.New)
	if err != nil {
		return nil, err
	}

	files, err := diff(r.Context(), s.Site, s.Packages, r, ui.ServerPath(v.Server.Name)+"/compare", v.Old, v.New, found)
	if err != nil {
		return nil, err
	}

	files.query = url.Values{"from": {v.Old.Version}, "to": {v.New.Version}}

	return files, nil
}

// silent returns the version that declares no capabilities while the other one does, or "".
func (v *compareView) silent() string {
	old, new := len(v.Old.Capabilities), len(v.New.Capabilities)
	switch {
	case old == 0 && new > 0:
		return v.Old.Version
	case new == 0 && old > 0:
		return v.New.Version
	}

	return ""
}

func (v *compareView) fill() error {
	old, _, err := manifest.Parse(v.Old.Manifest)
	if err != nil {
		return err
	}

	new, _, err := manifest.Parse(v.New.Manifest)
	if err != nil {
		return err
	}

	lines := func(of func(*manifest.Manifest) []string) []lineChange { return lineChanges(of(old), of(new)) }
	v.Asks = lines(func(m *manifest.Manifest) []string {
		var out []string
		for _, a := range describe.Asks(m) {
			out = append(out, a.Text)
		}

		return out
	})
	v.Inputs = lines(func(m *manifest.Manifest) []string {
		var out []string

		for _, in := range describe.Inputs(m) {
			text := in.Name + " (" + in.Where
			if in.Required {
				text += ", required"
			}

			if in.Secret {
				text += ", secret"
			}

			out = append(out, text+")")
		}

		return out
	})
	v.Ways = lines(func(m *manifest.Manifest) []string {
		var out []string
		for _, w := range describe.Ways(m) {
			out = append(out, w.Kind+": "+w.What+" over "+w.Transport)
		}

		return out
	})
	v.Needs = lines(func(m *manifest.Manifest) []string {
		var out []string
		for _, on := range slices.Sorted(maps.Keys(m.Dependencies)) {
			out = append(out, on+" "+m.Dependencies[on])
		}

		return out
	})
	v.Fits = lines(worksWith)
	v.By = lineChanges([]string{publishedBy(v.Old)}, []string{publishedBy(v.New)})
	v.Tools = capability.Compare(v.Old.Capabilities, v.New.Capabilities)
	unsaid := v.Old.Mirrored && old.Permissions == nil // Imported versions often declare no permissions.
	v.Worse = !unsaid && slices.ContainsFunc(v.Asks, func(l lineChange) bool { return l.Kind == capability.Added })

	list, _, err := changelog.Compare(v.Old, v.New)
	if err != nil {
		return err
	}

	v.Serious = append(list.Of(changes.Risky), list.Of(changes.Breaking)...)

	return nil
}

// newAsks lists the permissions that only the newer version asks for.
func (v *compareView) newAsks() string {
	var out []string

	for _, l := range v.Asks {
		if l.Kind == capability.Added {
			out = append(out, l.Text)
		}
	}

	return strings.Join(out, " ")
}

// worksWith lists the systems, applications, and runtimes that a version supports.
func worksWith(m *manifest.Manifest) []string {
	out := []string{"any operating system"}
	if systems := manifest.Systems(m); len(systems) > 0 {
		out = strings.Split(labels(core.FacetPlatform, systems), ", ")
	}

	for _, h := range m.Hosts {
		out = append(out, labels(core.FacetHost, []string{h}))
	}

	for _, e := range sorted(m.Engines) {
		out = append(out, engineLabel(e[0])+" "+e[1])
	}

	return out
}

// publishedBy says who published a version, as far as it is known.
func publishedBy(v *core.Version) string {
	switch {
	case v.Mirrored:
		return "imported"
	case v.Publisher == "":
		return "unknown"
	}

	return "@" + v.Publisher
}

func lineChanges(old, new []string) []lineChange {
	var out []lineChange

	for _, l := range old {
		if !slices.Contains(new, l) {
			out = append(out, lineChange{capability.Removed, l})
		}
	}

	for _, l := range new {
		if !slices.Contains(old, l) {
			out = append(out, lineChange{capability.Added, l})
		}
	}

	return out
}

func (v *compareView) same() bool {
	return len(v.By)+len(v.Asks)+len(v.Inputs)+len(v.Ways)+len(v.Needs)+len(v.Fits)+len(v.Tools)+len(v.Serious) == 0
}
