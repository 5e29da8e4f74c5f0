package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

const (
	emailKind = "alert-email"

	// gatherTime is the minimum time that an email waits for more alerts, and the minimum time between two emails.
	gatherTime = time.Minute

	// perEmail limits the alerts in one email. The email counts the rest and links to the inbox.
	perEmail = 50
)

// enqueueEmail returns the job that sends all waiting alerts of an account. Alerts about security and keys do not wait for others.
func (s *Service) enqueueEmail(accountID string, a Alert) core.RecordChange {
	if topic := a.Topic(); topic == TopicSecurity || topic == TopicKeys {
		return jobs.Enqueue(emailKind, accountID+" "+a.ID, "", accountID, s.Now())
	}

	at := s.Now().Truncate(gatherTime).Add(2 * gatherTime)

	return jobs.Enqueue(emailKind, fmt.Sprint(accountID, " at ", at.Unix()), "", accountID, at)
}

func (s *Service) emailJob(ctx context.Context, job *core.Job) error {
	var accountID string
	if err := json.Unmarshal(job.Payload, &accountID); err != nil {
		return err
	}

	r, err := s.readerOf(ctx, accountID)
	if err != nil {
		return err
	}

	const mostAtOnce = 5000

	rows, err := inboxTable(s).Page(ctx, core.Query{Owner: accountID, Where: core.Columns{"unsent": 1}, Limit: mostAtOnce})
	if err != nil {
		return err
	}

	if err := s.sendEmail(ctx, r, rows); err != nil {
		return err
	}

	for _, row := range rows {
		if err := s.update(ctx, row, func(item *Item) { item.Sent = true }); err != nil {
			return err
		}
	}

	if len(rows) == mostAtOnce {
		return s.emailJob(ctx, job)
	}

	return nil
}

// sendEmail leaves out what the account can no longer see, or has unsubscribed from while the email waited.
func (s *Service) sendEmail(ctx context.Context, r *reader, rows []*core.Row[Item]) error {
	if r == nil || len(rows) == 0 {
		return nil
	}

	prefs, err := s.preferencesOf(ctx, r.actor.AccountID)
	if err != nil {
		return err
	}

	subs, err := s.subscriptionsOf(ctx, r.actor.AccountID)
	if err != nil {
		return err
	}

	var (
		items   []Item
		reasons []string
	)

	for _, row := range rows {
		reason := row.Value.Reason
		topic := row.Value.Alert.Topic()

		wanted := (slices.Contains(Topics, reason) && !slices.Contains(prefs.Value.Muted, reason)) ||
			slices.ContainsFunc(subs, func(sub Subscription) bool { return sub.ID == reason && sub.channelFor(topic) == ByEmail })

		if sees, err := r.sees(ctx, row.Value.Alert); err != nil {
			return err
		} else if sees && wanted {
			items = append(items, row.Value)
			reasons = append(reasons, reason)
		}
	}

	if len(items) > 0 {
		slices.Sort(reasons)
		s.Notifier.Notify(ctx, r.actor.AccountID, s.compose(r.actor.AccountID, items, s.unsubscribeURL(prefs, slices.Compact(reasons))))
	}

	return ctx.Err()
}

func (s *Service) compose(accountID string, items []Item, unsubscribe string) core.Notice {
	sorted := worstFirst(items) // Harmless news must not hide a warning.

	n := core.Notice{Subject: sorted[0].Alert.Title, Unsubscribe: unsubscribe}
	n.ID = fmt.Sprintf("%s.%d.%s", strings.ReplaceAll(items[0].Alert.ID, " ", "-"), len(items), accountID)

	if len(items) > 1 {
		n.Subject += ", and " + core.Plural(len(items)-1, "more notification")
	}

	shown, more := core.First(sorted, perEmail)

	var text strings.Builder

	for _, item := range slices.Concat(Groups(shown)...) {
		a := item.Alert
		if severity[a.Kind] < 0 && outdated(a, items) { // Below the bad news, it would look like its end.
			text.WriteString("Earlier: ")
		}

		fmt.Fprintf(&text, "%s\n%s%s (%s, ID %s)\n\n", a.sentences(), s.BaseURL, a.Path, a.At.Format("Jan 2, 15:04 UTC"), a.ID)
	}

	if more > 0 {
		fmt.Fprintf(&text, "%s in your inbox: %s/account/inbox\n\n", core.Count(more, "more is", "more are"), s.BaseURL)
	}

	n.Text = fmt.Sprintf("%sTo unsubscribe: %s\nTo choose what you get: %s/account/alerts\n", &text, unsubscribe, s.BaseURL)

	return n
}

// sentences leaves out the title if the text repeats it.
func (a Alert) sentences() string {
	if strings.HasPrefix(a.Text, a.Title) {
		return a.Text
	}

	return strings.TrimSpace(a.Title + ". " + a.Text)
}
