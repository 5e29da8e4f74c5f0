package app

import (
	"context"
	"fmt"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/governance/auditlog"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/platform/selfcheck"
	"github.com/mcphub/mcphub/internal/hub/web/oversight"
)

// problemPatience is how long a part of the hub may be degraded before the administrators get a notification.
const problemPatience = 10 * time.Minute

// openReminders lists everything that expires.
func (h *Hub) openReminders(context.Context) error {
	h.Scans.Alerts.Problems = h.lastingProblems
	h.Scans.Alerts.Watch(
		h.Auth.Keys.Deadlines,
		h.Ownership.Deadlines,
		h.SCIM.Deadlines,
		h.Approved.Deadlines,
		h.Notary.Deadlines,
		h.Scans.Exceptions.Deadlines,
		h.Advisories.Deadlines,
	)

	h.Jobs.Follow(jobs.Follower{Name: "restore-notices", Handle: h.announceRestores})

	if len(h.SSO.Providers) > 0 {
		h.parts = append(h.parts, selfcheck.Part{Name: selfcheck.SCIM, Every: 30 * time.Second, Check: h.SCIM.CheckTokens})
	}

	return nil
}

// lastingProblems leaves out the parts that have a more specific notification.
func (h *Hub) lastingProblems() map[string]string {
	lasting := map[string]string{}

	for part, p := range h.Health.Degraded() {
		announced := part == "tasks" || part == selfcheck.OptionalNames[selfcheck.SCIM]
		if !announced && p.Since != nil && h.Scans.Alerts.Now().Sub(*p.Since) >= problemPatience {
			lasting[part] = "The reason: " + p.Error + "."
		}
	}

	return lasting
}

// announceWithheld logs each event that a receiver refuses, and notifies the administrators of the first one of a day.
func (h *Hub) announceWithheld(ctx context.Context, stream *auditlog.Stream, e core.Event) error {
	h.Log.WarnContext(ctx, "a receiver of the audit log refused an event, and got a placeholder", "receiver", stream.To.Host, "event", e.Seq, "action", e.Action)

	return h.Scans.Alerts.Remind(ctx, alerts.FailedJobs, core.Reminder{
		ID:    "withheld-" + stream.Name() + "-" + Now().UTC().Format(time.DateOnly),
		To:    core.Audience{Admins: true},
		Title: stream.To.Host + " refused an event of the audit log",
		Text:  fmt.Sprintf("It got the placeholder audit.withheld for event %d (%s), and for any others that it refuses today. Check its limits.", e.Seq, e.Action),
		Path:  "/admin/audit",
	})
}

func (h *Hub) announceRestores(ctx context.Context, events []core.Event) error {
	for _, e := range events {
		if e.Action != core.ActionRestored {
			continue
		}

		err := h.Scans.Alerts.Remind(ctx, alerts.Restored, core.Reminder{
			ID:    fmt.Sprint("restored-", e.Seq),
			To:    core.Audience{Admins: true},
			Title: "The hub was restored from a backup",
			Text:  "Later decisions were lost. Go through the list, repeat those that still apply, and confirm it.",
			Path:  "/admin/restore",
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// announceExposure notifies those who manage a fleet, at most once a day for each recall.
func (h *Hub) announceExposure(ctx context.Context, f inventory.Fleet, o inventory.Open) error {
	return h.Scans.Alerts.Remind(ctx, alerts.Exposed, core.Reminder{
		ID:    "exposed-" + f.Subject() + "-" + o.ID + "-" + o.Since.Format(time.DateOnly),
		To:    core.Responsible(core.MayManage, f.Name),
		Title: "Machines have a recalled server: " + core.Some(o.Servers, 3),
		Text:  o.Summary,
		Path:  oversight.MachinesPath(f.Name, inventory.Filter{Advisory: o.ID}),
	})
}
