// Package admission keeps recalled and forbidden servers from being installed and from running, and explains what they had
// access to.
package admission

import (
	"context"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

// Checker compares servers with the recalls and the managed configurations of this machine.
type Checker struct {
	store.Machine
	Now    func() time.Time
	Report progress.Reporter

	// These fields are functions so that starting a server initializes only the parts that it uses.
	Managed    func() *managed.Manager
	Launcher   func() *launcher.Launcher
	WithoutHub func() bool
	Remote     func(hub string) (*recalls.Remote, error)

	ReportInventory func(ctx context.Context, patience time.Duration, force bool) error

	// PollApart calls Poll in a process of its own, and waits for it. A request would leave certificates and buffers in the memory of
	// a process that runs for days. It may be nil.
	PollApart func(ctx context.Context, hub string) error

	// Updated has the hubs that Update has asked. The Checkers of one command share it.
	Updated *sync.Map
}

// RecalledKind is the kind of errors about a server that a hub has recalled. All their details are shown.
const RecalledKind core.Kind = "recalled"

// Patience says how long a command waits for a list of recalls before it uses the one that it has.
const Patience = 3 * time.Second

// extractTime limits how long an installation waits for advisories.
const extractTime = 15 * time.Second

// Update downloads the recalls of a hub, and enough advisories to warn of vulnerabilities. It asks each hub once per command. An
// error means that the recalls may be out of date. A hub without a list is not an error.
func (c *Checker) Update(ctx context.Context, url string) error {
	if c.Offline {
		return nil
	}

	once, _ := c.Updated.LoadOrStore(strings.TrimRight(url, "/"), sync.OnceValue(func() error {
		r, err := c.Remote(url)
		if err != nil {
			return err
		}

		ctx, cancel := context.WithTimeout(ctx, extractTime)
		defer cancel()

		r.Report = progress.To(io.Discard) // Package downloads may be showing their progress at the same time.
		if err = r.Update(ctx, Patience, recalls.Extract); err == nil || core.KindOf(err) == core.NotFound {
			return nil
		}

		c.Report.Debugf("mcpm: could not update the advisories: %s\n", progress.Clean(err.Error()))

		return err
	}))

	return once.(func() error)()
}

// Poll makes the regular request for the recalls of a hub. It only fails if it cannot try.
func (c *Checker) Poll(ctx context.Context, url string) error {
	r, err := c.Remote(url)
	if err != nil {
		return err
	}

	r.Poll(ctx)

	return nil
}

// Auditor returns the auditor of this machine. The caller closes it.
func (c *Checker) Auditor() (*recalls.Auditor, error) {
	auditor, err := c.offlineAuditor()
	if err == nil && !c.Offline {
		auditor.NoHub = c.WithoutHub()
	}

	return auditor, err
}

// offlineAuditor is like Auditor, but does not probe for a hub on this machine, which would delay the start of a server.
func (c *Checker) offlineAuditor() (*recalls.Auditor, error) {
	s, err := c.Settings()
	if err != nil {
		return nil, err
	}

	h, err := c.Home()
	if err != nil {
		return nil, err
	}

	auditor := recalls.NewAuditor(h, s)
	auditor.Now = c.Now

	return auditor, nil
}

// refresh downloads the lists and databases of the hubs again, in case a recall was lifted or a stored file is damaged.
func (c *Checker) refresh(ctx context.Context, hubs []recalls.Cache) {
	ctx, cancel := context.WithTimeout(ctx, recalls.RequestTime)
	defer cancel()

	for _, cache := range hubs {
		r, err := c.Remote(cache.URL)
		if err == nil {
			r.Report = progress.To(io.Discard)
			err = r.Update(ctx, releaseWait, recalls.Present)
		}

		if err != nil {
			c.Report.Debugf("mcpm: %s\n", progress.Clean(err.Error()))
		}
	}
}

// Database returns the path of the configured hub's copy of OSV on this machine, or "" if there is none. Unless --offline is set,
// it first updates the copy, if the hub can be reached.
func (c *Checker) Database(ctx context.Context) (string, error) {
	s, err := c.Settings()
	if err != nil {
		return "", err
	}

	if (c.WithoutHub() && !c.Offline) || !store.IsHub(s.Registry) {
		return "", nil
	}

	r, err := c.Remote(s.Registry)
	if err != nil {
		return "", err
	}

	if !c.Offline {
		if err := r.Update(ctx, Patience, recalls.Whole); err != nil {
			c.Report.Debugf("mcpm: could not update the advisories: %s\n", progress.Clean(err.Error()))
		}
	}

	return r.Database(), ctx.Err()
}
