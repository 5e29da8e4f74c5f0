package app

import (
	"context"

	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/programs"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

// advisoryClient returns a client for a hub's advisories. Its requests do not identify the user, unless the hub requires sign-in.
func (a *App) advisoryClient(url string) (*recalls.Remote, error) {
	h, err := a.Store()
	if err != nil {
		return nil, err
	}

	c, err := wire.NewClient(url, wire.ClientOptions{
		HTTP:       a.HTTP,
		UserAgent:  a.UserAgent(),
		Attempts:   1,
		Trace:      a.IO.Request,
		Enrollment: string(a.Managed().CodeFor(url)),
		Discreet:   true,
		Token:      func(ctx context.Context, rejected string) (string, error) { return a.token(ctx, url, rejected) },
	})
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

// beforeTrial downloads the default hub's recalls before a package starts for the first time. They also cover packages that do
// not come from the hub.
func (a *App) beforeTrial(ctx context.Context) {
	if s, err := a.Settings(); err == nil && !a.WithoutHub() {
		_ = a.Admission().Update(ctx, s.Registry) // An unreachable hub must not block an installation.
	}
}

// Recalls returns the recalls that this machine has downloaded.
func (a *App) Recalls() recalls.Local { return recalls.Local{Machine: a.Machine(), Now: a.Now} }

// Admission returns the checker that refuses recalled servers.
func (a *App) Admission() *admission.Checker {
	checker := &admission.Checker{
		Machine:         a.Machine(),
		Now:             a.Now,
		Report:          a.IO,
		Managed:         a.Managed,
		Launcher:        a.Launcher,
		WithoutHub:      a.WithoutHub,
		Remote:          a.advisoryClient,
		ReportInventory: a.ReportInventory,
		Updated:         &a.advised,
	}

	if a.Background != nil {
		checker.PollApart = a.pollApart
	}

	return checker
}

// PollCommand is the hidden command that asks a hub for recalls.
const PollCommand = "_recalls"

func (a *App) pollApart(ctx context.Context, hub string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*recalls.RequestTime)
	defer cancel()

	args := []string{PollCommand, "--dir=" + a.Dir}
	if a.Registry != "" {
		args = append(args, "--registry="+a.Registry)
	}

	cmd := programs.Command(ctx, a.Exe, append(args, "--", hub)...)
	cmd.SysProcAttr = detached()

	return cmd.Run()
}
