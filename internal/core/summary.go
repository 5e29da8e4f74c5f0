package core

import (
	"context"
	"math"
	"time"
)

// Summary has the facts for choosing a server that are derived from its latest version, its package, or its repository.
type Summary struct {
	Tokens     int       // Tokens estimates what the definitions of its tools cost in each conversation. It is 0 if that is unknown.
	ReleasedAt time.Time // ReleasedAt is zero if only the time of an import is known.
	Archived   bool      // Its repository is read-only.
}

// Reception is what the people on a hub think of a server.
type Reception struct {
	Stars   int
	Ratings int     // Ratings is the number of ratings in Average.
	Average float64 // Average is 1 to 5 with two decimals, or 0 without ratings.
}

// NeutralRating is how a server without ratings ranks.
const NeutralRating = 3.5

// Weighted returns the average as if there were five more neutral ratings, so that a few ratings cannot decide a ranking.
func (r Reception) Weighted() float64 {
	const neutralRatings = 5

	return (r.Average*float64(r.Ratings) + NeutralRating*neutralRatings) / float64(r.Ratings+neutralRatings)
}

// Summaries stores what lists show about a server. Each method also writes the records as Records.WriteRecords does, and
// appends ev unless it has no action, all in one transaction. The server does not count as updated.
type Summaries interface {
	// SetSummary leaves the summary as it is if the version is no longer the latest. A new latest version sets Tokens and
	// ReleasedAt to what it declares.
	SetSummary(ctx context.Context, serverID, versionID string, s Summary, ev Event, with ...RecordChange) error

	// SetCapabilities replaces the numbers of a server's tools, resources, and prompts, and its names for CountCapabilities. It leaves
	// them if the version is no longer the latest. A change of the server's versions may set them to what the latest declares.
	SetCapabilities(ctx context.Context, serverID, versionID string, list []Capability, ev Event) error

	// SetReception replaces the reception of a server.
	SetReception(ctx context.Context, serverID string, r Reception, ev Event, with ...RecordChange) error
}

const (
	bytesPerToken = 4
	toolFrame     = 30 // toolFrame says how many bytes a model gets for a tool besides its name, description, and schema.
)

// TokensOf estimates the tokens of a text with this many bytes.
func TokensOf(size int) int { return (size + bytesPerToken - 1) / bytesPerToken }

// DefinitionTokens estimates the tokens of tools whose names, descriptions, and schemas have this size together.
func DefinitionTokens(tools, size int) int { return TokensOf(size + tools*toolFrame) }

// ToolTokens estimates how many tokens the definitions of tools take in each conversation. It is 0 if only their names are known.
func ToolTokens(all []Capability) int {
	tools := 0
	bytes := 0
	known := false

	for _, c := range all {
		if c.Type == Tool {
			tools++
			bytes += len(c.Name) + len(c.Description) + len(c.Schema)
			known = known || c.Description != "" || len(c.Schema) > 0
		}
	}

	if !known {
		return 0
	}

	return DefinitionTokens(tools, bytes)
}

// Rounded returns an estimate with two significant digits, such as "1,200".
func Rounded(n int) string {
	unit := 1
	for n/unit >= 100 {
		unit *= 10
	}

	return Thousands((n + unit/2) / unit * unit)
}

// Ranks returns the place of a server in each of RankedSorts. Higher numbers come first, and unknown values last.
func (s *Server) Ranks() map[SearchSort]int64 {
	ranks := map[SearchSort]int64{ByStars: int64(s.Reception.Stars)}

	if s.Security.Known {
		ranks[BySecurity] = int64(s.Security.Points) + 1
	}

	if s.Reception.Ratings > 0 {
		ranks[ByRating] = int64(1000 * s.Reception.Weighted())
	}

	if s.Tokens > 0 {
		ranks[ByTokens] = math.MaxInt32 - int64(s.Tokens)
	}

	if !s.ReleasedAt.IsZero() {
		ranks[ByReleased] = s.ReleasedAt.Unix()
	}

	switch {
	case s.Health.Working():
		ranks[ByHealth] = 2
	case !s.Health.Failing():
		ranks[ByHealth] = 1
	}

	if s.Verified() {
		ranks[ByVerified] = 2
	} else if s.ByMaker() && !s.Archived {
		ranks[ByVerified] = 1
	}

	return ranks
}
