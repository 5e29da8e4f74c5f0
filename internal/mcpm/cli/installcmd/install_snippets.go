package installcmd

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/nameref"
	"github.com/mcphub/mcphub/internal/mcpm/onhub"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// parseArguments parses the arguments of mcpm install: names of servers, or what READMEs show. It returns what they say of each
// server, by its name in the project.
func (o *installOptions) parseArguments(ctx context.Context) ([]nameref.Ref, map[core.Name]*trial.Request, error) {
	all, err := o.snippets()
	if err != nil {
		return nil, nil, err
	}

	if all == nil {
		return o.parseNames(ctx)
	}

	for i, s := range all {
		all[i] = o.resolveReferences(s)
	}

	if all, err = o.firstExample(all); err != nil {
		return nil, nil, err
	}

	l, err := onhub.New(o.Machine(), o.App, o.IO)
	if err != nil {
		return nil, nil, err
	}

	var refs []nameref.Ref

	requests := map[core.Name]*trial.Request{}
	o.args = nil

	for _, s := range all {
		s = o.withEnvFiles(s, o.place())

		ref, r, err := o.refOf(ctx, l, s, all)
		if err != nil {
			return nil, nil, err
		}

		o.warnUnused(ref.Name, s, r)

		if requests[ref.Name] != nil {
			return nil, nil, app.Usage("two servers would be called %s", ref.Name).WithHint("name them in JSON: mcpm install '{\"mcpServers\": {\"NAME\": ...}}'")
		}

		refs = append(refs, ref)
		o.args = append(o.args, s.ID)
		requests[ref.Name] = r
	}

	return refs, requests, nil
}

// firstExample returns the servers to install. The code blocks of a README are ways to install the same servers, so only the
// first one with a server counts.
func (o *installOptions) firstExample(all []snippet.Server) ([]snippet.Server, error) {
	first := slices.IndexFunc(all, func(s snippet.Server) bool { return s.Problem == nil && s.Type != snippet.Git })
	if first < 0 {
		first = 0

		if all[0].Problem != nil {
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
func (o *installOptions) refOf(ctx context.Context, l *onhub.Lookup, s snippet.Server, all []snippet.Server) (nameref.Ref, *trial.Request, error) {
	if s.Type == snippet.Hub {
		ref, err := nameref.ParseAsked(s.ID + phrase.Prefixed("@", s.Version))
		return ref, &trial.Request{}, err
	}

	twice := slices.ContainsFunc(all, func(other snippet.Server) bool { return other.ID == s.ID && other.Name != s.Name })
	if s.Type != snippet.Git && !twice {
		name, given, err := o.findOnHub(ctx, l, s)
		if err != nil {
			return nameref.Ref{}, nil, err
		}

		if name != "" {
			ref, err := nameref.ParseAsked(name.String())
			return ref, given, err
		}
	}

	r, err := trial.NewRequest(s, o.place())
	if err != nil {
		return nameref.Ref{}, nil, err
	}

	arg := r.Draft.Name
	if (s.Type == model.RegistryTypeNPM || s.Type == model.RegistryTypePyPI) && s.Version != "latest" {
		arg += phrase.Prefixed("@", s.Version)
	}

	ref, err := nameref.ParseAsked(arg)
	if err != nil {
		return ref, r, err
	}

	if alias := strings.Trim(notInAlias.ReplaceAllString(strings.ToLower(s.Name), "-"), "-._"); alias != "" {
		ref.Name = core.Name(alias)
	}

	ref.Name, err = o.freeName(ctx, ref, r, s.Name != "")

	return ref, r, err
}

// place returns the directories that paths in the arguments refer to.
func (o *installOptions) place() trial.Place {
	p := o.FindProject()
	p.Global = o.global

	at := installer.Place(o.Machine(), p)
	at.Getenv = o.Launcher().Given

	return at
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

		if file := o.args[0]; slices.Contains([]string{".json", ".jsonc", ".toml", ".yaml", ".yml", ".md", ".txt"},
			strings.ToLower(filepath.Ext(file))) && !strings.ContainsAny(file, "{\n") {
			if !filepath.IsAbs(file) {
				file = filepath.Join(o.Machine().Cwd(), file)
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

	all, err := snippet.Parse(o.args)
	for _, s := range all {
		// The user typed this registry on the command line, so it is trusted. A registry in a file is not.
		if err := o.Packages().Trust(s.Type, s.Registry, !o.DryRun); err != nil {
			return nil, err
		}
	}

	return all, err
}
