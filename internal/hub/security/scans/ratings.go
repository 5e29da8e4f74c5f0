package scans

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Rating returns the verdict and the score of a version. A nil Service knows none.
func (s *Service) Rating(ctx context.Context, v *core.Version) (core.Rating, error) {
	if s == nil {
		return core.Rating{}, nil
	}

	st, err := s.Status(ctx, v)
	if err != nil {
		return core.Rating{}, err
	}

	return st.Rating(), nil
}

// Rate stores the rating of a server's latest version on the server, for lists and search.
func (s *Service) Rate(ctx context.Context, serverID string) error {
	srv, err := s.Store.Server(ctx, serverID)
	if err != nil {
		return err
	}

	if srv.Latest.VersionID == "" {
		return nil
	}

	v, err := s.Store.VersionByID(ctx, srv.Latest.VersionID)
	if err != nil {
		return err
	}

	known, err := reportTable(s).GetOrNew(ctx, v.ID)
	if err != nil {
		return err
	}

	rating, err := s.Rating(ctx, v)
	if err != nil && known.Revision > 0 {
		return err
	}

	if err != nil { // Its scan will try again, and the events after this one must not wait for that.
		s.Log.WarnContext(ctx, "could not run the quick checks", "server", v.Name, "version", v.Version, "error", err)
	}

	if rating == srv.Security {
		return nil
	}

	defer s.Registry.Changed()

	return storeRating(ctx, s.Store, srv, rating)
}

// rateIfRated is like Rate after a change that cannot give a verdict to a server without one.
func (s *Service) rateIfRated(ctx context.Context, srv *core.Server) error {
	if srv.Security.Verdict.Level == "" {
		return nil
	}

	return s.Rate(ctx, srv.ID)
}

func storeRating(ctx context.Context, store Store, srv *core.Server, rating core.Rating) error {
	ev := core.System("").Event(core.ActionServerRated, srv.ID, srv.Name.String())
	ev.Before = core.JSON(srv.Security)
	ev.After = core.JSON(rating)

	return store.SetSecurity(ctx, srv.ID, srv.Latest.VersionID, rating, ev)
}

// afterDecision rates a server again after its advisories changed, or a moderator decided about it.
func (s *Service) afterDecision(ctx context.Context, ev core.Event) error {
	if !strings.HasPrefix(ev.Action, "advisory.") && !strings.HasPrefix(ev.Action, "moderation.") {
		return nil
	}

	err := s.Rate(ctx, ev.Subject)
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	return err
}

// rated is a server in the list of verdicts.
type rated struct {
	name        core.Name
	version     string
	restriction core.Visibility
	verdict     core.Verdict
}

// ratedServers keeps the list of verdicts until something changes. Reading it takes at most a twentieth of a hub's time.
type ratedServers struct {
	mu         sync.Mutex
	all        []rated
	generation [2]uint64
	keepUntil  time.Time
}

// Verdicts returns the verdicts of the latest versions that the viewer can see. With it, an audit need not name its servers.
func (s *Service) Verdicts(ctx context.Context) (*wire.VerdictList, error) {
	all, err := s.ratedServers(ctx)
	if err != nil {
		return nil, err
	}

	versions := map[core.Verdict]map[string]string{}

	for _, r := range all {
		if !core.ViewerOf(ctx).Sees(r.name, r.restriction) {
			continue
		}

		if versions[r.verdict] == nil {
			versions[r.verdict] = map[string]string{}
		}

		versions[r.verdict][r.name.String()] = r.version
	}

	list := &wire.VerdictList{Verdicts: []wire.SharedVerdict{}}

	worstFirst := func(a, b core.Verdict) int {
		return cmp.Or(a.Level.Compare(b.Level), strings.Compare(a.String(), b.String()))
	}

	for _, verdict := range slices.SortedFunc(maps.Keys(versions), worstFirst) {
		list.Verdicts = append(list.Verdicts, wire.SharedVerdict{Verdict: verdict, Versions: versions[verdict]})
	}

	return list, nil
}

func (s *Service) ratedServers(ctx context.Context) ([]rated, error) {
	kept := &s.rated

	kept.mu.Lock()
	defer kept.mu.Unlock()

	stamp, seen := s.Registry.Generation()
	generation := [2]uint64{stamp, uint64(seen)}
	began := time.Now()

	if !kept.keepUntil.IsZero() && (generation == kept.generation || began.Before(kept.keepUntil)) {
		return kept.all, nil
	}

	var all []rated

	servers := 0

	err := s.eachServer(ctx, func(_ context.Context, srv *core.Server) error {
		servers++

		if srv.Security.Verdict.Level != "" {
			all = append(all, rated{srv.Name, srv.Latest.Version, srv.Restriction, srv.Security.Verdict})
		}

		return nil
	})
	if err != nil {
		return nil, err
	}

	kept.all = all
	kept.generation = generation
	kept.keepUntil = began

	if servers > cheapToList {
		kept.keepUntil = began.Add(20 * time.Since(began))
	}

	return all, nil
}

// cheapToList is the number of servers up to which the list of verdicts follows each change at once.
const cheapToList = 1000
