package registry

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/lib/invisible"
)

// Facts are the facts of a server that its owner can change without a new version. nil keeps the current value.
type Facts struct {
	Title, Description, License, Homepage, Repository *string
	Keywords, Categories                              []string
}

// SetFacts changes facts of a server. The next version that becomes the latest replaces them.
func (s *Lifecycle) SetFacts(ctx context.Context, actor core.Actor, ref string, f Facts) (*core.Server, error) {
	srv, err := s.registry.Server(ctx, ref)
	if err != nil {
		return nil, err
	}

	if err := s.registry.Authorize(ctx, actor, core.MayMaintain, string(srv.Name)); err != nil {
		return nil, err
	}

	before, _ := json.Marshal(displayedFacts(srv))
	for _, field := range []struct {
		name string
		to   *string
		in   *string
		url  bool
	}{
		{"title", &srv.Title, f.Title, false}, {"description", &srv.Description, f.Description, false},
		{"license", &srv.License, f.License, false}, {"homepage", &srv.Homepage, f.Homepage, true},
		{"repository", &srv.Repository, f.Repository, true},
	} {
		if field.in == nil {
			continue
		}

		if err := checkPlainText(field.name, *field.in, 4096); err != nil {
			return nil, err
		}

		if field.url && *field.in != "" && !strings.HasPrefix(*field.in, "https://") {
			return nil, core.Errorf(core.Invalid, "%s %q is not an https URL", field.name, *field.in)
		}

		*field.to = *field.in
	}

	srv.License = manifest.License(srv.License)

	if strings.TrimSpace(srv.Description) == "" {
		return nil, core.Errorf(core.Invalid, "the description is empty").WithHint("describe in one sentence what the server does")
	}

	for _, word := range slices.Concat(f.Keywords, f.Categories) {
		if err := checkPlainText("keyword", word, 50); err != nil {
			return nil, err
		}
	}

	if f.Keywords != nil {
		srv.Keywords = f.Keywords
	}

	if f.Categories != nil {
		srv.Categories = f.Categories
	}

	srv.Score = core.Score(srv, srv.Latest, false)
	ev := s.registry.event(actor, core.ActionServerUpdated, srv.ID, srv.Name.String())
	ev.Before = before

	ev.After, _ = json.Marshal(displayedFacts(srv))
	if err := s.store.Save(ctx, srv, ev); err != nil {
		return nil, err
	}

	s.registry.Changed()

	return srv, nil
}

// checkPlainText rejects text longer than most characters, and text with control characters or characters that change the
// text direction, which could hide something in terminals or on pages.
func checkPlainText(what, s string, most int) error {
	if n := len([]rune(s)); n > most {
		return core.Errorf(core.Invalid, "the %s has %d characters; the maximum is %d", what, n, most)
	}

	for _, r := range invisible.WithoutNeeded(s) {
		if (unicode.IsControl(r) && r != '\n' && r != '\t') || unicode.Is(unicode.Bidi_Control, r) {
			return core.Errorf(core.Invalid, "the %s contains the hidden character %U", what, r).WithHint("remove it")
		}
	}

	return nil
}

func displayedFacts(s *core.Server) map[string]any {
	return map[string]any{"title": s.Title, "description": s.Description, "license": s.License, "homepage": s.Homepage,
		"repository": s.Repository, "keywords": s.Keywords, "categories": s.Categories}
}

// Tag sets a dist-tag to a version, or removes it if version is "". The hub manages the tag "latest" itself.
func (s *Lifecycle) Tag(ctx context.Context, actor core.Actor, ref, tag, version string) (*core.Server, error) {
	srv, err := s.registry.Server(ctx, ref)
	if err != nil {
		return nil, err
	}

	if err := s.registry.Authorize(ctx, actor, core.MayMaintain, string(srv.Name)); err != nil {
		return nil, err
	}

	if tag == "latest" || !semver.ValidHubTag(tag) {
		return nil, core.Errorf(core.Invalid, "invalid dist-tag %q: use letters, digits, and hyphens, starting with a letter. latest is reserved", tag)
	}

	tags := map[string]string{}
	for k, v := range srv.DistTags {
		tags[k] = v
	}

	delete(tags, tag)

	if version != "" {
		tags[tag] = version
	}

	ev := s.registry.event(actor, core.ActionServerUpdated, srv.ID, srv.Name.String())

	ev.Reason = "dist-tag " + tag + " -> " + version
	ev.Before = core.JSON(map[string]string{tag: srv.DistTags[tag]})
	ev.After = core.JSON(map[string]string{tag: version})
	if err := s.store.SetTags(ctx, srv.ID, tags, ev); err != nil {
		return nil, err
	}

	s.registry.Changed()

	srv.DistTags = tags

	return srv, nil
}
