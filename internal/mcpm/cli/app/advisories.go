package app

import (
	"context"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

// AdvisoryPatience says how long a command waits for a list of recalls before it uses the one that it has.
const AdvisoryPatience = 3 * time.Second

// extractTime limits how long an installation waits for advisories.
const extractTime = 15 * time.Second

// Advisories returns a hub for requests about advisories. They say nothing about the user, unless the hub requires sign-in.
func (a *App) Advisories(url string) (*recalls.Remote, error) {
	h, err := a.Store()
	if err != nil {
		return nil, err
	}

	c, err := wire.NewClient(url, wire.ClientOptions{HTTP: a.HTTP, UserAgent: a.UserAgent(), Attempts: 1, Trace: a.IO.Request,
		Enrollment: string(a.Managed().CodeFor(url)), Discreet: true,
		Token: func(ctx context.Context, rejected string) (string, error) { return a.token(ctx, url, rejected) }})
	if err != nil {
		return nil, err
	}

	root := func(ctx context.Context, online bool) (*proof.Root, error) {
		if online {
			return a.TrustStore().Root(ctx, url, c)
		}

		return a.TrustRoot(ctx, url, false)
	}

	return &recalls.Remote{Cache: recalls.Of(h, url), Client: c, Now: a.Now, Report: a.IO, Root: root, Absent: a.notAHub}, nil
}

// UpdateRecalls gets the recalls of a hub, and enough advisories to warn of vulnerabilities. It asks once in a command, and
// returns why they may be out of date. A hub without a list is no error.
func (a *App) UpdateRecalls(ctx context.Context, url string) error {
	if a.Offline {
		return nil
	}

	once, _ := a.Advised.LoadOrStore(strings.TrimRight(url, "/"), sync.OnceValue(func() error {
		r, err := a.Advisories(url)
		if err != nil {
			return err
		}

		ctx, cancel := context.WithTimeout(ctx, extractTime)
		defer cancel()

		r.Report = progress.To(io.Discard) // Packages may be showing their progress.
		if err = r.Update(ctx, AdvisoryPatience, recalls.Extract); err == nil || core.KindOf(err) == core.NotFound {
			return nil
		}

		a.IO.Debugf("mcpm: could not update the advisories: %s\n", progress.Clean(err.Error()))

		return err
	}))

	return once.(func() error)()
}

// beforeTrial gets the recalls of the default hub, which has a say about packages, before one is started for the first time.
func (a *App) beforeTrial(ctx context.Context) {
	if s, err := a.Settings(); err == nil && !a.WithoutHub() {
		_ = a.UpdateRecalls(ctx, s.Registry) // An unreachable hub prevents no installation.
	}
}

// Recalls returns the recalls that this machine has downloaded.
func (a *App) Recalls() recalls.Local { return recalls.Local{Machine: a.Machine(), Now: a.Now} }
