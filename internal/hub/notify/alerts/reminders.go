package alerts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	day  = 24 * time.Hour
	week = 7 * day
)

// Remind gives a reminder to those who are responsible: in their inbox, by email, and with their webhooks. Everything that expires,
// gets stuck, or is left behind is announced here.
func (s *Service) Remind(ctx context.Context, kind string, r core.Reminder) error {
	a := Alert{ID: r.ID, Kind: kind, At: s.Now().UTC(), Title: r.Title, Text: r.Text, Path: r.Path}

	var ids []string

	if r.To.Account != "" {
		ids = append(ids, r.To.Account)
	}

	if r.To.Target != "" {
		holders, err := s.Store.HoldersOf(ctx, r.To.Permission, r.To.Target)
		if err != nil {
			return err
		}

		ids = append(ids, holders...)
	}

	if r.To.Admins || len(ids) == 0 {
		admins, err := s.administrators(ctx)
		if err != nil {
			return err
		}

		ids = append(ids, admins...)
	} else {
		a.Within = r.To.Target
	}

	for _, id := range ids {
		if err := s.notifyAccount(ctx, id, a, a.Topic()); err != nil {
			return err
		}
	}

	return nil
}

// Watch announces deadlines a week and a day before they end. Call it before the jobs start.
func (s *Service) Watch(sources ...core.Deadlines) { s.deadlines = append(s.deadlines, sources...) }

// announceDeadlines continues after an error, so that one damaged record does not silence all reminders.
func (s *Service) announceDeadlines(ctx context.Context) (failures error) {
	now := s.Now().UTC()

	for _, source := range s.deadlines {
		deadlines, err := source(core.SeeingAll(ctx), now.Add(week))
		failures = errors.Join(failures, err)

		for _, d := range deadlines {
			failures = errors.Join(failures, s.announceDeadline(ctx, d, now))
		}
	}

	return failures
}

func (s *Service) announceDeadline(ctx context.Context, d core.Deadline, now time.Time) error {
	stage, due := stageOf(d, now)
	if !due {
		return nil
	}

	verb := " expires on "
	if !d.At.After(now) {
		verb = " expired on "
	}

	r := d.Reminder
	r.ID = fmt.Sprint(d.ID, "-", d.At.Unix(), "-", stage)
	r.Title += verb + d.At.UTC().Format("January 2 at 15:04 UTC")

	if d.To.Account != "" {
		return s.Remind(ctx, KeyExpires, r)
	}

	return s.Remind(ctx, Expires, r)
}

// stageOf names the reminder that is due for a deadline, if there is one.
func stageOf(d core.Deadline, now time.Time) (stage string, due bool) {
	left := d.At.Sub(now)

	switch {
	case d.At.IsZero() || left > week:
		return "", false
	case left > day:
		return "week", !d.Routine
	case left > 0:
		return "day", true
	}

	weeks := int(-left / week)

	return fmt.Sprint("over", weeks), weeks == 0 || d.Lasting
}

// announceFailures notifies administrators once a day about each queue with failed jobs, each failing task, and each part of
// the hub that stays degraded.
func (s *Service) announceFailures(ctx context.Context) error {
	now := s.Now().UTC()
	failures := map[string]core.Reminder{}

	// The reminders omit the errors, because they can name addresses and private servers.
	failedJob := func(title string) core.Reminder {
		return core.Reminder{Title: title, Text: "mcphub admin jobs status shows the errors.", Path: "/admin/jobs"}
	}

	counts, err := s.Store.JobCounts(ctx, now)
	if err != nil {
		return err
	}

	for kind, count := range counts {
		if count.Parked > 0 {
			failures[kind] = failedJob(fmt.Sprintf("%s in the queue %s failed", core.Plural(count.Parked, "job"), kind))
		}
	}

	tasks, err := s.runner.Status(ctx)
	if err != nil {
		return err
	}

	for _, task := range tasks {
		if task.Failure != "" {
			failures[task.Name] = failedJob("The task " + task.Name + " fails")
		}
	}

	if s.Problems != nil {
		for part, problem := range s.Problems() {
			failures["part-"+part] = core.Reminder{Title: "The hub's check \"" + part + "\" fails", Text: problem, Path: "/docs/runbooks#" + part}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(failures)) {
		r := failures[name]
		r.ID = "jobs-" + name + "-" + now.Format(time.DateOnly)
		r.To.Admins = true

		if err := s.Remind(ctx, FailedJobs, r); err != nil {
			return err
		}
	}

	return nil
}

// announceFailingWebhook notifies the owner of a webhook once a day. It calls no webhook, because that call could fail, too.
func (s *Service) announceFailingWebhook(ctx context.Context, sub *core.Row[Subscription], failure string) error {
	now := s.Now().UTC()

	return s.putInInbox(ctx, sub.Owner, Alert{
		ID:    "webhook-" + sub.Key + "-" + now.Format(time.DateOnly),
		Kind:  Undelivered,
		At:    now,
		Title: "Your webhook at " + sub.Value.Host() + " fails",
		Text:  "The last attempt failed: " + failure + ". Notifications that it does not accept within three days go to your inbox.",
		Path:  "/account/alerts/deliveries",
	}, TopicJobs)
}
