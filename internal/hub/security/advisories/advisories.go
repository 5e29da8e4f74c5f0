// Package advisories is the hub's knowledge of vulnerabilities and malware: its copy of OSV, the advisories about its own
// servers, and the recalls that it signs for mcpm and for mirrors.
package advisories

import (
	"context"
	"fmt"
	"hash/crc32"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Store is what the service reads and writes.
type Store interface {
	core.Servers
	core.Versions
	core.Events
	core.Namespaces

	core.Records
}

// Config configures a Service.
type Config struct {
	Store    Store
	Blobs    core.Blobs
	Registry *registry.Service
	Signer   core.Signer // Signer is nil if the service signs nothing.
	Log      *slog.Logger
	Now      func() time.Time
	BaseURL  string
	Dir      string // Dir has this process's copy of the OSV database.

	RecallInterval time.Duration // RecallInterval is how often mcpm asks for recalls.

	// Announced reports whether the maintainers got a notice from moderation about the change of a version at a time. It may be nil.
	Announced func(ctx context.Context, v *core.Version, at time.Time) (bool, error)

	// Rate updates the stored verdict of a server. It may be nil.
	Rate func(ctx context.Context, serverID string) error

	HTTP        *http.Client // HTTP is for the addresses below, which the operator chose.
	OSVURL      string       // OSVURL serves ECOSYSTEM/all.zip. Without it, nothing is downloaded.
	DefaultOSV  bool         // The operator did not choose OSVURL, so a failed download is not a fault of the hub.
	Ecosystems  []string
	OSVInterval time.Duration
	Upstreams   []string // Upstreams has the hubs whose advisories this one takes over.
}

// Service has the advisories of a hub. Several hubs can share its store.
type Service struct {
	Config

	copying sync.Mutex // copying is held while the OSV database is copied to Dir.

	failing atomic.Bool // failing reports whether the last download failed.

	mu     sync.Mutex
	tail   jobs.Tail // tail is the position up to which signed is current.
	signed map[string]*Signed
}

// New returns a Service. It does no I/O, and everything but notices and downloads works without AddJobs.
func New(c Config) *Service {
	return &Service{Config: c, tail: jobs.Tail{Batch: eventPage}, signed: map[string]*Signed{}}
}

// AddJobs registers the followers for quarantines, recalls, and notices, and the downloads of advisories.
func (s *Service) AddJobs(r *jobs.Runner) {
	r.Follow(jobs.Follower{Name: quarantinesCursor, Handle: s.applyQuarantines})
	r.Follow(jobs.Follower{Name: "advisories.recalls", Handle: s.enforceChanges})
	r.Follow(jobs.Follower{Name: "advisories.notices", Handle: s.announceEvents})
	r.AddTask(jobs.Task{Name: "osv-cleanup", Every: time.Hour, EachHub: true, OnWeb: true, Run: s.removeOldCopies})

	if s.OSVURL != "" {
		r.AddTask(jobs.Task{Name: "osv-download", Every: s.OSVInterval, Quiet: s.DefaultOSV, Run: s.keepCurrent})
	}

	for _, url := range s.Upstreams {
		// The task is named by a checksum of the URL, because task names appear in metrics and the URL may be private.
		r.Every(fmt.Sprintf("advisory-sync-%08x", crc32.ChecksumIEEE([]byte(url))), time.Hour, func(ctx context.Context) error {
			_, err := s.Sync(ctx, core.System("advisories"), url, "")
			return err
		})
	}
}
