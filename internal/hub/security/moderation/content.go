package moderation

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Kind says what a case is about.
type Kind string

// All kinds but Version are content that users wrote.
const (
	Version    Kind = "version"
	Review     Kind = "review"
	Response   Kind = "response"
	Post       Kind = "post"
	Collection Kind = "collection"
)

// Kinds lists all kinds.
var Kinds = []Kind{Version, Review, Response, Post, Collection}

const (
	Hide    Action = "hide"
	Suspend Action = "suspend"
	Restore Action = "restore"
	Dismiss Action = "dismiss"
)

// ContentCategories are the reasons for a report about content.
var ContentCategories = []string{"spam", "abuse", "impersonation", Malware, "other"}

var contentReportRate = core.Rate{Limit: 20, Window: time.Hour}

// SuspendedDays is how long a suspended author cannot write.
const SuspendedDays = 30

// closedDays is how long a case is kept whose content is not hidden.
const closedDays = 90

// Content is something that a user wrote.
type Content struct {
	Kind     Kind      `json:"kind"`
	ID       string    `json:"id"`
	AuthorID string    `json:"authorId"`
	Author   string    `json:"author"`
	ServerID string    `json:"serverId,omitempty"`
	Server   core.Name `json:"server,omitempty"`
	Title    string    `json:"title"`
	Text     string    `json:"text"`
	Path     string    `json:"path"`
}

// Contents is the service that keeps content.
type Contents interface {
	// Describe fails with NotFound if the content does not exist, is hidden, or the viewer cannot see it.
	Describe(ctx context.Context, kind Kind, id string) (Content, error)

	// SetHidden hides content for a reason, or restores it for "". It may fail with NotFound if the content was deleted.
	SetHidden(ctx context.Context, kind Kind, id, reason string) error

	// SetSuspended keeps an account from writing until a time, because of a case. The zero time lifts what that case has set.
	SetSuspended(ctx context.Context, accountID, caseID, reason string, until time.Time) error
}

// ContentCase has the reports and decisions about one piece of content.
type ContentCase struct {
	ID      string    `json:"id"`
	Content Content   `json:"content"` // Content is as it was when the case was opened, because its author can edit it.
	Status  Status    `json:"status"`
	Since   time.Time `json:"since"`
	Hidden  bool      `json:"hidden,omitempty"`
	Reports []Report  `json:"reports"`
	More    int       `json:"more,omitempty"` // More is the number of reports that were not kept.
	Steps   []Step    `json:"steps,omitempty"`
}

// ContentPath returns the path of the page of a case about content.
func ContentPath(id string) string { return "/account/moderation/content/" + id }

// Actions returns what a moderator can decide now.
func (c *ContentCase) Actions() []Action {
	switch {
	case c.Hidden:
		return []Action{Restore, Suspend}
	case c.Status == Open:
		return []Action{Dismiss, Hide, Suspend}
	}

	return []Action{Hide, Suspend}
}

// contentCaseTable has the author as owner.
func contentCaseTable(s *Service) core.Table[ContentCase] {
	return core.Table[ContentCase]{
		Store: s.Store,
		Kind:  "case",
		Name:  "content_cases",
		Columns: func(c ContentCase) core.Columns {
			return core.Columns{"status": string(c.Status), "since": c.Since}
		},
	}
}

// ReportContent puts content into the queue. It hides nothing, so that reports cannot silence anyone. An account's second
// report about the same text changes nothing.
func (s *Service) ReportContent(ctx context.Context, actor core.Actor, kind Kind, id string, r Report) (err error) {
	if !actor.HasAccount() {
		return core.Errorf(core.Unauthenticated, "a report about content needs an account").WithHint("sign in: mcpm login")
	}

	if !slices.Contains(ContentCategories, r.Category) {
		return core.Errorf(core.Invalid, "unknown category %.50q", r.Category).WithHint("use %s", strings.Join(ContentCategories, ", "))
	}

	if r.Message, err = checkText("message", r.Message, MaxText); err != nil {
		return err
	}

	content, err := s.Contents.Describe(ctx, kind, id)
	if err != nil {
		return err
	}

	role, err := s.roleOf(ctx, actor)
	if err != nil {
		return err
	}

	if role == "" && !s.Limiter.Allow(ctx, "content-report:"+actor.AccountID, contentReportRate).OK {
		return core.Errorf(core.RateLimited, "the limit is %d reports an hour", contentReportRate.Limit).WithHint("try again in a few minutes")
	}

	r.At = s.Now()
	r.By = actor.Name
	r.Trusted = role != ""

	for try := 0; ; try++ {
		if err := s.addContentReport(ctx, content, r); !core.LostRace(err) || try == maxRaces {
			return err
		}
	}
}

func (s *Service) addContentReport(ctx context.Context, content Content, r Report) error {
	row, err := contentCaseTable(s).GetOrNew(ctx, content.caseID())
	if err != nil {
		return err
	}

	c := &row.Value

	unchanged := c.Content.Text == content.Text && c.Content.Title == content.Title && !c.Hidden
	if (unchanged || c.Status == Open) && slices.ContainsFunc(c.Reports, func(old Report) bool { return old.By == r.By }) {
		return nil
	}

	if c.Status != Open {
		c.ID = row.Key
		c.Content = content
		c.Status = Open
		c.Since = r.At
		c.Hidden = false
	}

	c.Reports, c.More = withReport(c.Reports, c.More, r)
	row.Owner = content.AuthorID
	row.ExpiresAt = time.Time{}

	return contentCaseTable(s).Save(ctx, row, core.Event{})
}

// ContentCase returns a case to a moderator. It fails with Forbidden for one in which they have a stake.
func (s *Service) ContentCase(ctx context.Context, actor core.Actor, id string) (*ContentCase, error) {
	row, err := s.contentCase(ctx, actor, id)
	if err != nil {
		return nil, err
	}

	return &row.Value, nil
}

func (s *Service) contentCase(ctx context.Context, actor core.Actor, id string) (*core.Row[ContentCase], error) {
	if err := s.requireModerator(ctx, actor); err != nil {
		return nil, err
	}

	row, err := contentCaseTable(s).Get(ctx, id)
	if core.KindOf(err) == core.NotFound {
		return nil, noCaseError(id)
	}

	if err != nil {
		return nil, err
	}

	content := &row.Value.Content
	if content.ServerID != "" {
		srv, err := s.Store.Server(core.SeeingAll(ctx), content.ServerID)
		if err != nil {
			return nil, err
		}

		content.Server = srv.Name
	}

	person, err := s.Registry.WithAllRoles(ctx, actor)
	if err != nil {
		return nil, err
	}

	if hasStake(person, content.AuthorID, content.Server) {
		return nil, core.Errorf(core.Forbidden, "this case is about your own content or server, so another moderator must decide")
	}

	return row, nil
}

// hasStake reports whether a moderator wrote something, or publishes the server that it is about.
func hasStake(person registry.Person, authorID string, server core.Name) bool {
	publishesServer := server != "" && person.HasRoleFor(core.MayStage, string(server))

	return !person.Admin() && (person.Is(authorID) || publishesServer)
}

// DecideContent hides or restores content, or dismisses the reports. The author learns the reason, unless they are dismissed.
func (s *Service) DecideContent(ctx context.Context, actor core.Actor, id string, action Action, reason string) (*ContentCase, error) {
	row, err := s.contentCase(ctx, actor, id)
	if err != nil {
		return nil, err
	}

	c := &row.Value
	if !slices.Contains(c.Actions(), action) {
		return nil, core.Errorf(core.Conflict, "the action %.50q is not possible in this case now", action).WithHint("the possible actions are %v", c.Actions())
	}

	if reason, err = checkText("reason", strings.Join(strings.Fields(reason), " "), MaxReason); err != nil {
		return nil, err
	}

	ctx = core.SeeingAll(context.WithoutCancel(ctx))

	// The content is changed before the case is saved. If the hub stops in between, the moderator can repeat the action.
	if err := s.applyToContent(ctx, c, action, reason); err != nil {
		return nil, err
	}

	step := Step{At: s.Now(), Action: action, Reason: reason, By: actor.Name, ByID: actor.AccountID}
	c.Status = Decided
	c.Since = step.At
	c.Hidden = action == Hide || action == Suspend
	c.Steps = append(c.Steps[max(0, len(c.Steps)-maxSteps):], step)

	row.ExpiresAt = (time.Time{})
	if !c.Hidden {
		row.ExpiresAt = step.At.AddDate(0, 0, closedDays)
	}

	// The event does not quote the content, because events outlive the account of its author.
	what := "a " + string(c.Content.Kind)
	if c.Content.Server != "" {
		what += " about " + c.Content.Server.String()
	}

	ev := actor.Event("moderation."+map[Action]string{Hide: "hidden", Suspend: "suspended", Restore: "restored", Dismiss: "kept"}[action], c.Content.ID, what)
	ev.Reason = reason

	if err := contentCaseTable(s).Save(ctx, row, ev); err != nil {
		return nil, err
	}

	if action != Dismiss {
		subject := "A moderator " + map[Action]string{Hide: "hid", Restore: "restored"}[action] + " your " + string(c.Content.Kind)
		if action == Suspend {
			subject = "A moderator hid your " + string(c.Content.Kind) + ", and suspended you from writing for " + core.Plural(SuspendedDays, "day")
		}

		err = s.notifyAuthor(ctx, c.Content, subject, reason)
	}

	return c, err
}

func (s *Service) applyToContent(ctx context.Context, c *ContentCase, action Action, reason string) (err error) {
	switch action {
	case Dismiss:
		return nil
	case Suspend:
		err = s.Contents.SetSuspended(ctx, c.Content.AuthorID, c.ID, reason, s.Now().AddDate(0, 0, SuspendedDays))
	case Restore:
		err = s.Contents.SetSuspended(ctx, c.Content.AuthorID, c.ID, "", time.Time{})
		reason = ""
	}

	if err != nil {
		return err
	}

	if err := s.Contents.SetHidden(ctx, c.Content.Kind, c.Content.ID, reason); core.KindOf(err) != core.NotFound {
		return err
	}

	return nil
}

// notifyAuthor leaves out the address if it names a server that is not public, which the author may no longer see.
func (s *Service) notifyAuthor(ctx context.Context, content Content, subject, reason string) error {
	n := core.Notice{Subject: subject, Text: subject + ": " + reason}
	public := content.ServerID == ""

	if !public {
		srv, err := s.Store.Server(ctx, content.ServerID)
		if err != nil {
			return err
		}

		public = srv.Restriction == ""
	}

	if public || content.Kind == Post {
		n.Text += "\n\n" + s.BaseURL + content.Path
	}

	s.Notifier.Notify(ctx, content.AuthorID, n)

	return s.Inbox(ctx, []string{content.AuthorID}, "", n)
}

// caseID includes the author, because another publisher can replace a response.
func (c Content) caseID() string { return string(c.Kind) + "-" + c.ID + "-" + c.AuthorID }

// HideContent reports content and decides its case in one step. The author reads the message as the reason.
func (s *Service) HideContent(ctx context.Context, actor core.Actor, kind Kind, id string, r Report) (*ContentCase, error) {
	content, err := s.Contents.Describe(ctx, kind, id)
	if err != nil {
		return nil, err
	}

	if err := s.ReportContent(ctx, actor, kind, id, r); err != nil {
		return nil, err
	}

	return s.DecideContent(ctx, actor, content.caseID(), Hide, r.Message)
}
