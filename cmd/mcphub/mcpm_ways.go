package main

import (
	"context"

	"github.com/mcphub/mcphub/internal/format/release"
	"github.com/mcphub/mcphub/internal/hub/web"
)

// mcpmWays returns the commands that install mcpm from the release on this hub; none if it has no release.
func mcpmWays(shelf *release.Shelf, baseURL string) func(context.Context) []web.McpmWay {
	return func(ctx context.Context) []web.McpmWay {
		if _, err := shelf.Release(ctx); err != nil {
			return nil
		}

		return []web.McpmWay{
			{Label: "Linux and macOS", Command: "curl -fsSL " + baseURL + "/install.sh | sh"},
			{Label: "Windows", Command: "irm " + baseURL + "/install.ps1 | iex"},
		}
	}
}
