package hosting

import (
	"cmp"
	"context"
	"crypto/subtle"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/hosted"
)

// runner is one start of a runner.
type runner struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Secret  string `json:"secret"`
}

// runnerTable has encrypted values, so that the database alone can neither reach a runner nor add one. A row ends with its lease.
func runnerTable(s *Service) core.Table[string] {
	return core.Table[string]{Store: s.Store, Kind: "runner", Name: "runners"}
}

// runners has those that are alive, by ID.
type runners map[string]runner

type runnerList struct {
	all  runners
	read time.Time
}

var errNoRunner = core.Errorf(core.Unavailable, "no runner is available to start servers").
	WithHint("try again in a moment; the log of the hub or its runner says why")

// choose returns the same runner for a key on every hub, as long as that runner is alive.
func (all runners) choose(key string) (runner, error) {
	if len(all) == 0 {
		return runner{}, errNoRunner
	}

	rank := func(r runner) string { return digest.SHA256([]byte(key + r.ID)) }

	return slices.MaxFunc(slices.Collect(maps.Values(all)), func(a, b runner) int { return cmp.Compare(rank(a), rank(b)) }), nil
}

func (s *Service) readRunners(ctx context.Context) (runners, error) {
	all := runners{}

	for row, err := range runnerTable(s).All(ctx, core.Query{}) {
		if err != nil {
			return nil, err
		}

		var r runner
		if s.vault.open("runner", row.Value, &r) == nil && r.Address != "" {
			all[r.ID] = r
		}
	}

	s.live.Store(&runnerList{all: all, read: time.Now()})

	return all, nil
}

// knownRunners is readRunners with a cache. Callers must not change the result.
func (s *Service) knownRunners(ctx context.Context) (runners, error) {
	if list := s.live.Load(); list != nil && time.Since(list.read) < time.Second {
		return list.all, nil
	}

	return s.readRunners(ctx)
}

// checkRunners fails if no runner is alive.
func (s *Service) checkRunners(ctx context.Context) error {
	all, err := s.readRunners(ctx)
	if err != nil {
		return err
	}

	_, err = all.choose("")

	return err
}

func (s *Service) peer(r runner, header http.Header) hosted.Peer {
	return hosted.Peer{HTTP: s.Runners, URL: r.Address, Credential: r.Secret, Header: header}
}

// CheckRunnerKey fails unless a request comes from a runner.
func (s *Service) CheckRunnerKey(key string) error {
	if err := s.requireOn(); err != nil {
		return err
	}

	if subtle.ConstantTimeCompare([]byte(key), []byte(s.RunnerKey)) != 1 {
		return core.Errorf(core.Unauthenticated, "this is not the hub's runner-key")
	}

	return nil
}

// Heartbeat renews the lease of a runner, stores its notes, and says which of its gateways may go on.
func (s *Service) Heartbeat(ctx context.Context, key string, beat hosted.Heartbeat) (*hosted.Orders, error) {
	if err := s.CheckRunnerKey(key); err != nil {
		return nil, err
	}

	if err := s.register(ctx, runner{ID: beat.Runner, Address: beat.Address, Secret: beat.Secret}); err != nil {
		return nil, err
	}

	if err := s.takeNotes(ctx, beat.Batch, beat.Notes); err != nil {
		return nil, err
	}

	orders := &hosted.Orders{Settings: s.Settings, Stamps: map[string]string{}}

	for _, id := range beat.Running {
		p, err := s.passOfSeat(ctx, id, beat.Runner)

		switch {
		case err == nil:
			orders.Stamps[id] = p.plan.Stamp
		case ctx.Err() != nil:
			return nil, err
		case core.KindOf(err) != core.NotFound: // One damaged seat must not end the others.
			s.Log.WarnContext(ctx, "ending a gateway whose access cannot be checked", "seat", id, "error", err)
		}
	}

	for _, id := range beat.Stored {
		_, err := s.seatWithID(ctx, id)
		if core.KindOf(err) == core.NotFound && strings.HasPrefix(id, s.seatPrefix()) {
			orders.Erase = append(orders.Erase, id)
		}
	}

	return orders, nil
}

// needsRenewal saves most writes of a lease.
func (s *Service) needsRenewal(until time.Time) bool { return until.Sub(s.Now()) < hosted.Lease*3/4 }

func (s *Service) register(ctx context.Context, r runner) error {
	row, err := runnerTable(s).GetOrNew(ctx, r.ID)
	if err != nil {
		return err
	}

	var known runner
	if s.vault.open("runner", row.Value, &known) == nil && known == r && !s.needsRenewal(row.ExpiresAt) {
		return nil
	}

	row.Value = s.vault.seal("runner", r)
	row.ExpiresAt = s.Now().Add(hosted.Lease)

	return runnerTable(s).Save(ctx, row, core.Event{})
}

// passOfSeat fails with NotFound if a runner may not have a gateway for a seat. It renews the lease of a runner that stands in.
func (s *Service) passOfSeat(ctx context.Context, id, runnerID string) (*pass, error) {
	row, err := s.seatWithID(ctx, id)
	if err != nil {
		return nil, err
	}

	if row.Value.runnerAt(s.Now()) != runnerID {
		return nil, core.Errorf(core.NotFound, "your gateway has moved to another runner").WithHint("try again")
	}

	if runnerID != row.Value.Home && s.needsRenewal(row.Value.Until) {
		row.Value.Until = s.Now().Add(hosted.Lease)
		_ = seatTable(s).Save(ctx, row, core.Event{}) // The next heartbeat tries again.
	}

	name, err := s.nameOf(ctx, row.Value.Endpoint)
	if err != nil {
		return nil, err
	}

	return s.passFor(ctx, row.Owner, name)
}
