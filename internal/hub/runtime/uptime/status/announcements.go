package status

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/input"
)

const (
	Maintenance = "maintenance"
	Report      = "incident"
)

const (
	maxAnnouncements = 200
	maxServers       = 50
	maxTitle         = 120
	maxText          = 2000
	maxAhead         = 366 * 24 * time.Hour
)

// NewAnnouncement is planned maintenance, or a report about an incident.
type NewAnnouncement struct {
	Kind  string    `json:"kind" enum:"maintenance,incident" doc:"What is announced."`
	Title string    `json:"title" maxLength:"120" example:"Database upgrade" doc:"One line."`
	Text  string    `json:"text,omitempty" maxLength:"2000" example:"Search is unavailable for ten minutes." doc:"Plain text."`
	Start time.Time `json:"start,omitzero" required:"false" doc:"When it begins. Default: now, or the stored time."`
	End   time.Time `json:"end,omitzero" required:"false" doc:"When it ends. Required for maintenance. Set it to resolve an incident."`

	Servers []string `json:"servers,omitempty" maxItems:"50" example:"[\"@acme/db\"]" doc:"The servers of the organization that it is about. Default: all. Readers get those that they can see."`
}

// Announcement is for everyone who can open the status page. If it names servers, they must also see one of those.
type Announcement struct {
	ID string `json:"id" format:"uuid" doc:"ID of the announcement."`
	NewAnnouncement
	UpdatedAt time.Time `json:"updatedAt" doc:"When it was last changed."`
}

// Over reports whether the maintenance or incident has ended.
func (a *Announcement) Over(now time.Time) bool { return !a.End.IsZero() && !a.End.After(now) }

// Phase returns a label such as "Planned maintenance".
func (a *Announcement) Phase(now time.Time) string {
	switch {
	case a.Kind == Report && a.Over(now):
		return "Resolved"
	case a.Kind == Report:
		return "Incident"
	case a.Over(now):
		return "Completed maintenance"
	case a.Start.After(now):
		return "Planned maintenance"
	}

	return "Maintenance in progress"
}

// Sentence describes an announcement in one line.
func (a *Announcement) Sentence(now time.Time) string {
	const layout = "Jan 2, 2006, 15:04 UTC"

	if a.End.IsZero() {
		return a.Phase(now) + ": " + a.Title + " (since " + a.Start.Format(layout) + ")."
	}

	return a.Phase(now) + ": " + a.Title + " (" + a.Start.Format(layout) + " to " + a.End.Format(layout) + ")."
}

// storedAnnouncement has the IDs of its servers instead of their names, which can change.
type storedAnnouncement struct {
	Announcement
	ServerIDs []string `json:"serverIds,omitempty"`
}

// announcementTable is in the shared table, whose rows are deleted with their organization.
func announcementTable(s *Service) core.Table[storedAnnouncement] {
	return core.Table[storedAnnouncement]{Store: s.Store, Kind: "announcement"}
}

// announcementsOf returns what the viewer may read.
func (s *Service) announcementsOf(ctx context.Context, owner string) ([]Announcement, error) {
	rows, err := announcementTable(s).List(ctx, owner)
	if err != nil {
		return nil, err
	}

	all := []Announcement{}
	names := map[string]string{}

	for _, row := range rows {
		a := row.Value.Announcement

		a.Servers, err = s.visibleNames(ctx, row.Value.ServerIDs, names)
		if err != nil {
			return nil, err
		}

		if len(a.Servers) > 0 || len(row.Value.ServerIDs) == 0 {
			all = append(all, a)
		}
	}

	slices.SortStableFunc(all, func(a, b Announcement) int { return b.Start.Compare(a.Start) })

	return all, nil
}

// managedSubject returns the hub for an administrator, or an organization for one of its maintainers.
func (s *Service) managedSubject(ctx context.Context, actor core.Actor, org string) (*subject, error) {
	switch {
	case actor.Anonymous():
		return nil, core.Errorf(core.Unauthenticated, "you are not signed in").WithHint("sign in: mcpm login")
	case org == "" && !actor.Admin():
		return nil, core.Errorf(core.Forbidden, "announcements of the hub require an administrator")
	case org == "":
		return &subject{id: uptime.Hub}, nil
	}

	account, err := s.organization(ctx, org)
	if err != nil {
		return nil, err
	}

	return &subject{id: account.ID, name: account.Name}, s.Registry.Authorize(ctx, actor, core.MayMaintain, account.Name)
}

// Announcements returns the announcements of an organization or the hub to those who may change them.
func (s *Service) Announcements(ctx context.Context, actor core.Actor, org string) ([]Announcement, error) {
	sub, err := s.managedSubject(ctx, actor, org)
	if err != nil {
		return nil, err
	}

	return s.announcementsOf(ctx, sub.id)
}

func (s *Service) announcement(ctx context.Context, sub *subject, id string) (*core.Row[storedAnnouncement], error) {
	row, err := announcementTable(s).GetOrNew(ctx, id)
	if err == nil && row.Owner != sub.id {
		return nil, core.Errorf(core.NotFound, "announcement %s not found", human.Quote(id))
	}

	return row, err
}

// Announce replaces an announcement, or adds one if the ID is empty.
func (s *Service) Announce(ctx context.Context, actor core.Actor, org, id string, in NewAnnouncement) (*Announcement, error) {
	sub, err := s.managedSubject(ctx, actor, org)
	if err != nil {
		return nil, err
	}

	row, err := s.rowToAnnounce(ctx, sub, id)
	if err != nil {
		return nil, err
	}

	row.Value.ServerIDs, err = s.idsOf(ctx, sub, in.Servers)
	if err != nil {
		return nil, err
	}

	if err := s.save(ctx, actor, sub, row, in); err != nil {
		return nil, err
	}

	saved := row.Value.Announcement
	saved.Servers, err = s.visibleNames(ctx, row.Value.ServerIDs, map[string]string{})

	return &saved, err
}

func (s *Service) rowToAnnounce(ctx context.Context, sub *subject, id string) (*core.Row[storedAnnouncement], error) {
	if id != "" {
		return s.announcement(ctx, sub, id)
	}

	all, err := announcementTable(s).List(ctx, sub.id)
	if err != nil {
		return nil, err
	}

	if len(all) >= maxAnnouncements {
		return nil, core.Errorf(core.Conflict, "there are already %d announcements", len(all)).WithHint("delete an old one")
	}

	return &core.Row[storedAnnouncement]{Key: core.NewID(), Owner: sub.id}, nil
}

// eventOf returns the event that notifies followers. Its payload has a title, and the IDs of the servers if the announcement names some.
func eventOf(actor core.Actor, sub *subject, a *storedAnnouncement, phase, sentence string) core.Event {
	ev := actor.Event(core.ActionStatusAnnounced, sub.id, cmp.Or(sub.name, uptime.Hub))
	ev.Reason = sentence
	ev.After = core.JSON(map[string]any{"title": phase + ": " + a.Title, "serverIds": a.ServerIDs})

	return ev
}

func (s *Service) save(ctx context.Context, actor core.Actor, sub *subject, row *core.Row[storedAnnouncement], in NewAnnouncement) error {
	now := s.Now().UTC().Truncate(time.Second)

	in.Servers = nil
	in.Title = strings.TrimSpace(in.Title)
	in.Text = core.Plain(in.Text)
	in.Start = cmp.Or(in.Start.UTC(), row.Value.Start, now)
	in.End = in.End.UTC()

	if err := in.validate(now); err != nil {
		return err
	}

	row.Value.Announcement = Announcement{ID: row.Key, NewAnnouncement: in, UpdatedAt: now}
	row.ExpiresAt = time.Time{}
	if !in.End.IsZero() {
		row.ExpiresAt = in.End.Add(uptime.Retention)
	}

	defer s.Registry.Changed()

	return announcementTable(s).Save(ctx, row, eventOf(actor, sub, &row.Value, row.Value.Phase(now), row.Value.Sentence(now)))
}

func (in *NewAnnouncement) validate(now time.Time) error {
	switch {
	case in.Kind != Maintenance && in.Kind != Report:
		return core.Errorf(core.Invalid, "unknown kind of announcement %s", human.Quote(in.Kind)).WithHint("use maintenance or incident")
	case in.Title == "" || utf8.RuneCountInString(in.Title) > maxTitle || !input.IsVisibleLine(in.Title):
		return core.Errorf(core.Invalid, "the title must be one line of 1 to %d visible characters", maxTitle)
	case utf8.RuneCountInString(in.Text) > maxText:
		return core.Errorf(core.Invalid, "the text has more than %d characters", maxText)
	case in.Kind == Maintenance && in.End.IsZero():
		return core.Errorf(core.Invalid, "maintenance needs an end")
	case !in.End.IsZero() && in.End.Before(in.Start):
		return core.Errorf(core.Invalid, "the end is before the start")
	case in.Kind == Report && in.Start.After(now.Add(time.Minute)):
		return core.Errorf(core.Invalid, "an incident cannot start in the future").WithHint("times are in UTC; to plan something, announce maintenance")
	case now.Sub(in.Start) > maxAhead || in.End.Sub(now) > maxAhead:
		return core.Errorf(core.Invalid, "the start and the end must be within a year from now")
	}

	return nil
}

// Resolve ends maintenance or an incident now.
func (s *Service) Resolve(ctx context.Context, actor core.Actor, org, id string) error {
	sub, err := s.managedSubject(ctx, actor, org)
	if err != nil {
		return err
	}

	row, err := s.announcement(ctx, sub, id)
	if err != nil {
		return err
	}

	row.Value.End = s.Now().Truncate(time.Second)

	return s.save(ctx, actor, sub, row, row.Value.NewAnnouncement)
}

// Withdraw deletes an announcement. Followers are only notified if it is not over.
func (s *Service) Withdraw(ctx context.Context, actor core.Actor, org, id string) error {
	sub, err := s.managedSubject(ctx, actor, org)
	if err != nil {
		return err
	}

	row, err := s.announcement(ctx, sub, id)
	if err != nil {
		return err
	}

	defer s.Registry.Changed()

	ev := eventOf(actor, sub, &row.Value, "Canceled", "Canceled: "+row.Value.Title+".")
	if row.Value.Over(s.Now()) {
		ev.Action = "status.deleted"
	}

	return announcementTable(s).Delete(ctx, row, ev)
}
