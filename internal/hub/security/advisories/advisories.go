// Package advisories is the hub's knowledge of vulnerabilities and malware: its copy of OSV, the advisories about its own
// servers, and the recalls that it signs for mcpm and for mirrors.
package advisories

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Store is what the service reads and writes.
type Store interface {
	core.Servers
	core.Versions
	core.Events
	core.Settings
	core.Records
}

// Config configures a Service.
type Config struct {
	Store    Store
	Blobs    core.Blobs
	Registry *registry.Service
	Signer   core.Signer // nil if the service signs nothing
	Log      *slog.Logger
	Now      func() time.Time
	BaseURL  string
	Dir      string // for this process's copy of the OSV database

	RecallInterval time.Duration // after which mcpm asks for recalls again

	HTTP        *http.Client // for the addresses below, which the operator chose
	OSVURL      string       // has ECOSYSTEM/all.zip; "" for no downloads
	Ecosystems  []string
	OSVInterval time.Duration
	Upstreams   []string // hubs whose advisories this one takes over
}

// Service has the advisories of a hub. Several hubs can share its store.
type Service struct {
	Config

	copying sync.Mutex // of the OSV database to Dir

	mu     sync.Mutex
	seen   int64 // the last event that this process has read
	signed map[string]*Signed
}

// New returns a Service. It does no I/O, and everything but notices and downloads works without Run.
func New(c Config) *Service { return &Service{Config: c, signed: map[string]*Signed{}} }

// Intervals of background work.
const (
	followEvery   = 2 * time.Second
	lookEvery     = time.Minute // whether a download is due
	retryAfter    = 15 * time.Minute
	upstreamEvery = time.Hour
)

// Run follows the event log until ctx ends. With jobs, it also sends notices and downloads advisories.
func (s *Service) Run(ctx context.Context, jobs bool) {
	var wg sync.WaitGroup
	defer wg.Wait()

	repeat := func(what string, every time.Duration, fn func(context.Context) error) {
		wg.Go(func() {
			for pause := time.Duration(0); core.Sleep(ctx, pause) == nil; {
				pause = every

				if err := fn(ctx); err != nil && ctx.Err() == nil {
					s.Log.ErrorContext(ctx, "could not "+what, "error", err)

					pause = max(every, 30*time.Second)
				}
			}
		})
	}

	repeat("read the recalls", followEvery, s.follow)
	repeat("remove old copies of the advisory database", time.Hour, s.tidy)

	if !jobs {
		return
	}

	repeat("send notices of advisories", followEvery, s.Announce)
	repeat("withdraw recalled versions", followEvery/4, s.enforceChanges())

	if s.OSVURL != "" {
		repeat("download OSV advisories", lookEvery, s.whenDue("osv", s.OSVInterval, func(ctx context.Context) error {
			_, err := s.Download(ctx, core.System("osv"))
			return err
		}))
	}

	for _, url := range s.Upstreams {
		repeat("take over the advisories of another hub", lookEvery, s.whenDue(url, upstreamEvery, func(ctx context.Context) error {
			_, err := s.Sync(ctx, core.System("advisories"), url, "")
			return err
		}))
	}
}

// whenDue returns a function that runs a job if its interval has passed. Of several hubs, only one does. A job that fails, or
// whose hub dies, is due again after retryAfter.
func (s *Service) whenDue(name string, every time.Duration, job func(context.Context) error) func(context.Context) error {
	key := "advisories.due " + name
	after := func(d time.Duration) []byte { return []byte(s.Now().Add(d).UTC().Format(time.RFC3339)) }

	return func(ctx context.Context) error {
		due, err := s.setting(ctx, key, after(0))
		if err != nil || string(due) > string(after(0)) && string(due) <= string(after(max(every, retryAfter))) {
			return err
		}

		if mine, err := s.Store.SwapSetting(ctx, key, due, after(retryAfter)); err != nil || !mine {
			return err
		}

		if err := job(ctx); err != nil {
			return err
		}

		return s.Store.SetSetting(ctx, key, after(every))
	}
}

// setting returns a setting, and writes only if it is missing.
func (s *Service) setting(ctx context.Context, key string, first []byte) ([]byte, error) {
	value, err := s.Store.Setting(ctx, key)
	if core.KindOf(err) == core.NotFound {
		return s.Store.SetSettingOnce(ctx, key, first)
	}

	return value, err
}

// rowOrNew returns a row, or one that is not stored yet.
func rowOrNew[T any](ctx context.Context, t core.Table[T], key string) (*core.Row[T], error) {
	row, err := t.Get(ctx, key)
	if core.KindOf(err) == core.NotFound {
		return &core.Row[T]{Key: key}, nil
	}

	return row, err
}

// lostRace reports whether a row could not be saved because another hub was faster.
func lostRace(err error) bool {
	return core.KindOf(err) == core.Conflict || core.KindOf(err) == core.Exists
}
