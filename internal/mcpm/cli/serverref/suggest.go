package serverref

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
)

// Suggest suggests similar servers in an error about an unknown name or one without a scope, because people often know a
// server by the name of its package. It never uses a suggestion itself: anyone can give a server the name of another
// one.
func Suggest(ctx context.Context, a *app.App, verb string, args []string, err error) error {
	var unknown *core.Error
	if !errors.As(err, &unknown) || unknown.Subject == "" || a.Offline {
		return err
	}

	at := slices.IndexFunc(args, func(arg string) bool {
		name, _ := cutRange(arg)
		return unknown.Subject == arg || unknown.Subject == name
	})
	if at < 0 {
		return err
	}

	name, rng := cutRange(args[at])
	shortName := core.Nickname(name)

	c, e := a.Client()
	if e != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, hintTime)
	defer cancel()

	found, e := c.Search(ctx, wire.SearchQuery{Text: shortName, Limit: 20})
	if e != nil {
		return err // The hint is optional.
	}

	names := called(shortName, found.Servers)
	say := core.Errorf(core.KindOf(err), "%s", err.Error()).WithCause(err)

	switch len(names) {
	case 0:
		return err
	case 1:
		return say.WithHint("did you mean mcpm %s %s?", verb, shell.Quote(names[0]+rng))
	}

	return say.WithHint("use the full name: %s", core.Some(names, 3))
}

// hintTime is the time limit for finding suggestions.
const hintTime = 2 * time.Second

// called returns the servers with the same core name, or else with the most similar one.
func called(shortName string, hits []wire.SearchHit) []string {
	by := map[string][]string{}

	for _, h := range hits {
		if n, err := core.ParseMirrorName(h.Name); err == nil {
			key := core.Nickname(n.String())
			by[key] = append(by[key], n.String())
		}
	}

	names := by[shortName]
	if names == nil {
		names = by[jsonc.Nearest(shortName, slices.Collect(maps.Keys(by)))]
	}

	slices.Sort(names)

	return names
}

// OtherHub suggests the hub of the lockfile when the configured hub cannot be reached. After cloning a project, users
// often have none configured.
func OtherHub(a *app.App, err error, global bool) error {
	s, serr := a.Settings()
	h, herr := a.Store()

	var unreachable *wire.UnreachableError
	if !errors.As(err, &unreachable) || serr != nil || herr != nil || unreachable.Hub != s.Registry {
		return err
	}

	p := h.Global()
	if !global {
		p = store.FindProject(a.Dir)
	}

	lock, lerr := store.ReadLock(p)
	if lerr != nil {
		return err
	}

	for _, name := range lock.Names() {
		if at := lock.Servers[name].Registry; at != "" && at != s.Registry {
			return core.Errorf(core.Unavailable, "%s", err.Error()).WithCause(err).
				WithHint("mcpm-lock.json uses %s; if you trust this hub, set MCPM_REGISTRY, or \"registry\" in the project's .mcpmrc", progress.Clean(at))
		}
	}

	return err
}
