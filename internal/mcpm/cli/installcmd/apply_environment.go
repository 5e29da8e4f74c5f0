package installcmd

import (
	"context"
	"runtime"

	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
)

// protocols are the MCP versions that this version of mcpm knows. The AI application and the server agree on one.
const protocols = "2025-11-25 2025-06-18 2025-03-26 2024-11-05"

// environment describes this machine to the resolver. It only gets the version of a program if a server requires one.
// If hosts is false, requirements for AI applications are ignored.
func environment(ctx context.Context, a *app.App, hosts bool) (resolve.Environment, error) {
	env := resolve.Environment{
		Engines:  map[string]string{"mcp": protocols},
		Platform: runtime.GOOS + "/" + runtime.GOARCH,
		Find:     func(engine, rng string) string { return a.Packages().VersionFor(ctx, engine, rng) },
	}

	if hosts {
		r, err := a.Registrar(true)
		if err != nil {
			return env, err
		}

		for _, h := range r.Taking() {
			env.Hosts = append(env.Hosts, h.ID)
		}
	}

	return env, nil
}
