package web

import "context"

// McpmWay is one way to get mcpm.
type McpmWay struct {
	Label   string // Label names the systems, and is shown if there are several ways.
	Command string
	Note    string
}

// fromSource is how to get mcpm from a hub that has no releases of it.
var fromSource = []McpmWay{{Label: "Go", Command: "go install ./cmd/mcpm", Note: "Run this in a checkout of the mcphub source. It requires Go 1.26."}}

// mcpmWays returns the ways to get mcpm, the easiest first. All pages that show them take them from here.
func (s *site) mcpmWays(ctx context.Context) []McpmWay {
	if s.McpmWays != nil {
		if ways := s.McpmWays(ctx); len(ways) > 0 {
			return ways
		}
	}

	return fromSource
}
