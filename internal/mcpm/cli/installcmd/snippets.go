package installcmd

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/onhub"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// asked parses the arguments of mcpm install: names of servers, or what READMEs show. It returns what they say of each
// server, by its name in the project.
func (o *installOptions) asked(ctx context.Context) ([]app.Ref, map[core.Name]*trial.Request, error) {
	all, err := o.snippets()
	if err != nil {
		return nil, nil, err
	}

	if all == nil {
		refs, err := app.ParseRefs(o.args, app.ParseAsked)
		return refs, nil, err
	}

	if all, err = o.usable(all); err != nil {
		return nil, nil, err
	}

	l, err := onhub.New(o.App)
	if err != nil {
		return nil, nil, err
	}

	var refs []app.Ref

	requests := map[core.Name]*trial.Request{}
	o.args = nil

	for _, s := range all {
		s = o.withEnvFiles(s, o.place())

		ref, r, err := o.refOf(ctx, l, s, all)
		if err != nil {
			return nil, nil, err
		}

		o.tellUnused(ref.Name, s, r)

		if requests[ref.Name] != nil {
			return nil, nil, app.Usage("two servers would be called %s", ref.Name).WithHint("name them in JSON: mcpm install '{\"mcpServers\": {\"NAME\": ...}}'")
		}

		refs, o.args, requests[ref.Name] = append(refs, ref), append(o.args, s.ID), r
	}

	return refs, requests, nil
}

// usable returns the servers to install. The code blocks of a README are ways to install the same servers, so only the
// first one with a server counts.
func (o *installOptions) usable(all []snippet.Server) ([]snippet.Server, error) {
	first := slices.IndexFunc(all, func(s snippet.Server) bool { return s.Problem == nil && s.Type != snippet.Git })
	if first < 0 {
		if first = 0; all[0].Problem != nil {
			return nil, all[0].Problem
		}
	}

	var out []snippet.Server

	others := 0

	for _, s := range all {
		switch {
		case s.Part != all[first].Part:
			others++
		case s.Problem != nil:
			o.IO.Warnf("%s is left out: %v", progress.Clean(s.Name), s.Problem)
		default:
			out = append(out, s)
		}
	}

	if others > 0 {
		o.IO.Notef("Using the first example in the text. To use another one, pass only that.\n")
	}

	return out, nil
}

var notInAlias = lazyregexp.New(`[^a-z0-9._-]+`)

// refOf returns the dependency for a server of a snippet: its entry on the hub, or else the package itself.
func (o *installOptions) refOf(ctx context.Context, l *onhub.Lookup, s snippet.Server, all []snippet.Server) (app.Ref, *trial.Request, error) {
	if s.Type == snippet.Hub {
		ref, err := app.ParseAsked(s.ID + app.Join("@", s.Version))
		return ref, &trial.Request{}, err
	}

	twice := slices.ContainsFunc(all, func(other snippet.Server) bool { return other.ID == s.ID && other.Name != s.Name })
	if s.Type != snippet.Git && !twice {
		name, given, err := o.described(ctx, l, s)
		if err != nil {
			return app.Ref{}, nil, err
		}

		if name != "" {
			ref, err := app.ParseAsked(name.String())
			return ref, given, err
		}
	}

	r, err := trial.NewRequest(s, o.place())
	if err != nil {
		return app.Ref{}, nil, err
	}

	arg := r.Draft.Name
	if (s.Type == model.RegistryTypeNPM || s.Type == model.RegistryTypePyPI) && s.Version != "latest" {
		arg += app.Join("@", s.Version)
	}

	ref, err := app.ParseAsked(arg)
	if alias := strings.Trim(notInAlias.ReplaceAllString(strings.ToLower(s.Name), "-"), "-._"); alias != "" {
		ref.Name = core.Name(alias)
	}

	if err == nil {
		ref.Name, err = o.freeName(ctx, ref, r, s.Name != "")
	}

	return ref, r, err
}

// place returns the directories that paths in the arguments refer to.
func (o *installOptions) place() trial.Place {
	p := store.FindProject(o.Dir)
	p.Global = o.global

	return place(o.App, p)
}

// snippets returns the servers in the arguments, in a file, or in standard input. It returns nil if the arguments are
// names of servers.
func (o *installOptions) snippets() ([]snippet.Server, error) {
	if len(o.args) == 1 {
		if o.args[0] == "-" {
			text, err := io.ReadAll(io.LimitReader(o.IO.In, snippet.MaxText+1))
			if err != nil {
				return nil, err
			}

			return snippet.ParseText(text)
		}

		if file := o.args[0]; slices.Contains([]string{".json", ".jsonc", ".toml", ".yaml", ".yml", ".md", ".txt"}, strings.ToLower(filepath.Ext(file))) && !strings.ContainsAny(file, "{\n") {
			if !filepath.IsAbs(file) {
				file = filepath.Join(o.Dir, file)
			}

			text, err := store.ReadFile(file, snippet.MaxText)
			if err != nil {
				return nil, err
			}

			if text != nil {
				all, err := snippet.ParseText(text)
				if e, ok := errors.AsType[*core.Error](err); ok {
					if slices.Contains([]string{".toml", ".yaml", ".yml"}, strings.ToLower(filepath.Ext(file))) {
						if err := migrate.Mistake(o.args[0], text); err != nil {
							return nil, err
						}
					}

					e.Message = o.args[0] + ": " + e.Message
				}

				return all, err
			}
		}
	}

	if !slices.ContainsFunc(o.args, snippet.Is) {
		return nil, nil
	}

	return snippet.Parse(o.args)
}

// know adds what the user's text says of the servers.
func (pl *plan) know(requests map[core.Name]*trial.Request) {
	pl.requests = requests

	for id, r := range requests {
		s := pl.setupOf(id)
		s.inArgs = r.InArgs

		maps.Copy(s.values, r.Given)
		s.given = slices.Sorted(maps.Keys(r.Given))
	}
}

// version returns a version of a server. A package without a hub is described for each name in the project, since each
// has its own arguments. old is its entry in the lockfile, or nil.
func (pl *plan) version(ctx context.Context, c resolve.Choice, old *store.Locked, options *manifest.Options) (*versions.Fetched, error) {
	switch kind, _ := c.Name.Package(); {
	case kind != "" && old != nil && old.Version == c.Version:
		return versions.FromLock(old)
	case kind == "" || kind == core.GitPackage || pl.provider.Offline && pl.requests[c.ID()] == nil && options.Empty():
		return pl.provider.Fetch(ctx, c.Name, c.Version)
	}

	t := *pl.trial
	t.Known = nil

	if old == nil {
		if t.Request = pl.requests[c.ID()]; !options.Empty() && (t.Request == nil || t.Request.Options.Empty()) {
			at := pl.place(pl.of(c.ID()).Project)
			at.Dir = cmp.Or(at.Workspace, at.Dir)

			var err error
			if t.Request, err = trial.FromOptions(c.Name, options, at); err != nil {
				return nil, err
			}
		}
	} else if before, err := versions.FromLock(old); err == nil { // a damaged one is described again
		t.Known = func(core.Name) *manifest.Manifest { return before.Manifest }
	}

	m, locked, err := t.Describe(ctx, c.Name, c.Version)
	if err != nil {
		return nil, err
	}

	return versions.Described(m, locked), nil
}
