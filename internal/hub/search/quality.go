package search

import (
	"math"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	maxQualityBonus = 0.5  // maxQualityBonus is the share of the highest score that quality can add.
	minCloseShare   = 0.75 // minCloseShare is the share of the best match below which quality adds nothing.
	retiredPenalty  = 0.5  // retiredPenalty is the factor for the score of a deprecated, archived or dead server.

	// soundScore is the security score below which a server's rank score is reduced, by up to half. Above it, differences mostly
	// reflect which checks ran, not risk.
	soundScore = 70

	newFor           = 30 * 24 * time.Hour // newFor is how long a server counts as new.
	newcomerPlace    = 10                  // newcomerPlace is the rank that is kept for a new server.
	minNewcomerMatch = 0.5                 // The closeness that a new server needs to get that rank.
)

// closeness rates how near a hit of one index is to the best one, from 0 to 1. Fused ranks cannot tell that: the
// twentieth result may be as good as the first, or the second one useless.
func closeness(among *hitFinder, id string) float64 {
	at, ok := among.find(id)
	if !ok || among.hits[at].Score <= minCloseShare*among.best {
		return 0
	}

	return (among.hits[at].Score/among.best - minCloseShare) / (1 - minCloseShare)
}

func isRetired(srv *core.Server) bool {
	return srv.Latest.State == core.Deprecated || srv.Archived || srv.Health.Failing()
}

func isRisky(srv *core.Server) bool {
	return (srv.Security.Known || srv.Security.Points > 0) && srv.Security.Points < soundScore
}

// addQuality adds a bonus for quality, which decides between results that match about equally well. Retired servers do
// not rank first for their name.
func addQuality(list []candidate) {
	best := 0.0
	for _, c := range list {
		best = max(best, c.Score)
	}

	for i := range list {
		c := &list[i]

		match := c.closeness
		if c.Tier != core.TierWords {
			match = 1
		}

		c.Score += maxQualityBonus * best * match * qualityOf(c.server)

		if isRetired(c.server) {
			c.Tier = core.TierWords
			c.Score *= retiredPenalty
		}

		if isRisky(c.server) {
			c.Score *= 0.5 + 0.5*float64(c.server.Security.Points)/soundScore
		}
	}
}

// qualityOf rates a server from 0 to 1. What is not known about it counts as average. Installs count on a logarithmic
// scale up to ten thousand.
func qualityOf(srv *core.Server) float64 {
	installs := min(1, math.Log10(1+float64(max(0, srv.Installs)))/4)
	rating := (srv.Reception.Weighted() - 1) / 4
	security := soundScore / 100.0
	health := 0.5

	if srv.Security.Known {
		security = float64(srv.Security.Points) / 100
	}

	if srv.Health.Working() {
		health = 1
	}

	return 0.4*installs + 0.25*rating + 0.15*security + 0.1*health + 0.1*float64(srv.Score)/100
}

// isNewcomer reports whether a server was recently published here, matches well, and has nothing against it.
func isNewcomer(c candidate, now time.Time) bool {
	srv := c.server
	if srv.Mirrored() || now.Sub(srv.CreatedAt) >= newFor || c.closeness < minNewcomerMatch {
		return false
	}

	return !isRetired(srv) && !isRisky(srv) && srv.Reception.Weighted() >= core.NeutralRating-0.5
}

// admitNewcomer moves the best new server onto the first page, because a server that users never see gets no installs. There is
// only one such slot, so publishing many servers gains nothing.
func admitNewcomer(list []candidate, now time.Time) {
	at := slices.IndexFunc(list, func(c candidate) bool { return isNewcomer(c, now) })
	if at < newcomerPlace {
		return
	}

	newcomer := list[at]
	copy(list[newcomerPlace:], list[newcomerPlace-1:at])
	list[newcomerPlace-1] = newcomer
}
