package app

import (
	"cmp"
	"context"
	"crypto/rand"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
)

// defaultCallDays is how long calls are kept if the audit log has no retention. It covers a yearly report.
const defaultCallDays = 400

func (h *Hub) openHosting(ctx context.Context) error {
	c := h.Config

	limits, err := c.Hosting.ParseLimits()
	if err != nil {
		return err
	}

	h.Hosting, err = hosting.New(ctx, hosting.Config{
		Store:      h.Store,
		Auth:       h.Auth,
		OAuth:      h.OAuth,
		Registry:   h.Registry,
		Ownership:  h.Ownership,
		Approved:   h.Approved,
		Advisories: h.Advisories,
		Limiter:    h.limiter,
		Metrics:    h.Metrics,
		Log:        h.Log,
		Now:        Now,
		Remind: func(ctx context.Context, r core.Reminder) error {
			return h.Scans.Alerts.Remind(ctx, alerts.RiskyChange, r)
		},
		Keys:      c.Hosting.Keys(),
		RunnerKey: cmp.Or(c.Hosting.RunnerKey, rand.Text()),
		Settings:  hosted.Settings{Hub: c.BaseURL, Limits: limits, Networks: c.Hosting.Networks},
		Streams:   h.streams,
		KeepCalls: time.Duration(cmp.Or(c.Audit.Days, defaultCallDays)) * 24 * time.Hour,
		Strangers: c.Accounts.SignUp == string(auth.SignUpOpen),
		Runners:   runnerClient(),
		Providers: providerClient(c),
	})
	if err != nil {
		return err
	}

	if !h.Hosting.On() {
		return nil
	}

	h.Hosting.AddJobs(h.Jobs)
	h.Auth.Accounts.AddExport("hostedEndpoints", h.Hosting.PersonalData)

	return nil
}
