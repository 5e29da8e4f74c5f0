package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

const (
	fanOutKind   = "alert"
	deliveryKind = "alert-delivery"

	// fanOutPage is how many deliveries one transaction queues.
	fanOutPage = 200

	// deliveryWorkers keeps a slow receiver from delaying the others.
	deliveryWorkers = 8
)

// AddJobs registers the queues that deliver alerts. A receiver may get an alert twice if a hub stops at the wrong moment.
func (s *Service) AddJobs(r *jobs.Runner) {
	s.runner = r
	patient := jobs.Backoff(time.Minute, 4, 5)

	r.AddQueue(jobs.Queue{Kind: fanOutKind, Handle: s.fanOutJob, Retries: patient, MaxAge: time.Hour})
	r.AddQueue(jobs.Queue{
		Kind:    deliveryKind,
		Handle:  s.deliveryJob,
		Retries: retries,
		Workers: deliveryWorkers,
		MaxAge:  4 * 24 * time.Hour,
	})
	r.AddQueue(jobs.Queue{Kind: emailKind, Handle: s.emailJob, Retries: patient, MaxAge: time.Hour})

	// Each hub checks its own tasks when it starts. The inbox drops the duplicates that several hubs would cause.
	r.AddTask(jobs.Task{Name: "key-warnings", Every: time.Hour, EachHub: true, Run: s.announceDeadlines})
	r.AddTask(jobs.Task{Name: "job-warnings", Every: time.Minute, Delay: time.Minute, EachHub: true, OnWeb: true, Run: s.announceFailures})
}

// fanOut is the payload of a job that queues the deliveries for one page of subscriptions, and the job for the next page.
type fanOut struct {
	Alert   Alert        `json:"alert"`
	Targets []string     `json:"targets"`         // Targets are the targets that are left. The page belongs to the first one.
	After   *core.Cursor `json:"after,omitempty"` // After is the end of the previous page.
	Page    int          `json:"page"`

	About map[string]string `json:"about,omitempty"` // For an announcement, About has the ID of a server for some targets.
}

// delivery is the payload of a job that sends an alert to one subscriber.
type delivery struct {
	Alert        Alert  `json:"alert"`
	Subscription string `json:"subscription"`
	Account      string `json:"account,omitempty"` // Account is set instead of Subscription for a person who is responsible for the subject.
	Direct       bool   `json:"direct,omitempty"`  // The alert is addressed to this subscription, so it is not checked for duplicates.
}

func (s *Service) enqueueDelivery(d delivery) core.RecordChange {
	return jobs.Enqueue(deliveryKind, d.Alert.ID+" "+d.Subscription+d.Account, d.Alert.ServerID, d, s.Now())
}

// targetsOf returns the values of the column target that cover a server, under its current and its former names.
func (s *Service) targetsOf(ctx context.Context, srv *core.Server) ([]string, error) {
	names, err := s.Store.FormerNames(ctx, string(srv.Name))
	targets := []string{""}

	for _, name := range append(names, string(srv.Name)) {
		targets = append(targets, targetColumn(name), targetColumn(core.Name(name).Scope()))
	}

	slices.Sort(targets)

	return slices.Compact(targets), err
}

func (s *Service) enqueueFanOut(f fanOut) core.RecordChange {
	return jobs.Enqueue(fanOutKind, fmt.Sprint(f.Alert.ID, " ", f.Page), f.Alert.ServerID, f, s.Now())
}

func (s *Service) fanOutJob(ctx context.Context, job *core.Job) error {
	var f fanOut
	if err := json.Unmarshal(job.Payload, &f); err != nil {
		return err
	}

	var changes []core.RecordChange

	if f.Page == 0 {
		accounts, err := s.responsibleAccounts(ctx, f.Alert)
		if err != nil {
			return err
		}

		for _, id := range accounts {
			changes = append(changes, s.enqueueDelivery(delivery{Alert: f.Alert, Account: id}))
		}
	}

	for read := 0; len(f.Targets) > 0 && read < fanOutPage; {
		rows, err := subscriptionTable(s).Page(ctx, core.Query{
			Where: core.Columns{"target": f.Targets[0]},
			After: f.After,
			Limit: fanOutPage,
		})
		if err != nil {
			return err
		}

		for _, row := range rows {
			f.After = &row.Cursor
			if row.Value.wants(f.Alert) {
				changes = append(changes, s.enqueueDelivery(delivery{Alert: f.alertOfPage(), Subscription: row.Key}))
			}
		}

		read += len(rows)
		if len(rows) < fanOutPage {
			f.Targets = f.Targets[1:]
			f.After = nil
		}
	}

	if len(f.Targets) > 0 {
		f.Page++
		changes = append(changes, s.enqueueFanOut(f))
	}

	defer s.runner.Wake(deliveryKind)

	return s.Store.WriteRecords(ctx, core.Event{}, changes...)
}

// isDuplicate reports whether an older subscription of the same account sends an alert about a server to the same webhook.
func (s *Service) isDuplicate(ctx context.Context, sub *core.Row[Subscription], a Alert) (bool, error) {
	rows, err := subscriptionTable(s).List(ctx, sub.Owner)
	if err != nil {
		return false, err
	}

	if len(rows) < 2 {
		return false, nil
	}

	targets := []string{"", targetColumn(a.Within)}

	if a.ServerID != "" {
		srv, err := s.Store.Server(core.SeeingAll(ctx), a.ServerID)
		if err == nil {
			targets, err = s.targetsOf(ctx, srv)
		}

		if err != nil {
			return false, err
		}

		targets = filterTargets(targets, a, srv)
	}

	for _, row := range rows {
		if row.Value.Webhook == sub.Value.Webhook && row.Value.wants(a) && slices.Contains(targets, targetColumn(row.Value.Target)) {
			return row.Key != sub.Key, nil
		}
	}

	return false, nil
}

func (s *Service) deliveryJob(ctx context.Context, job *core.Job) error {
	var d delivery
	if err := json.Unmarshal(job.Payload, &d); err != nil {
		return err
	}

	sub := &core.Row[Subscription]{Owner: d.Account, Key: d.Alert.Topic()} // The topic is the reason for the email of a responsible person.

	if d.Account == "" {
		var err error
		if sub, err = subscriptionTable(s).GetOrNew(ctx, d.Subscription); err != nil {
			return err
		}

		if sub.Revision == 0 {
			return nil
		}
	}

	r, err := s.readerOf(ctx, sub.Owner)
	if err != nil {
		return err
	}

	if sees, err := r.sees(ctx, d.Alert); err != nil || !sees {
		if err == nil {
			err = s.markDeliveryFailed(ctx, d)
		}

		return err
	}

	switch sub.Value.channelFor(d.Alert.Topic()) {
	case ByInbox:
		return s.putInInbox(ctx, sub.Owner, d.Alert, "")
	case ByEmail:
		return s.putWithEmail(ctx, sub.Owner, d.Alert, sub.Key)
	}

	if !d.Direct {
		duplicate, err := s.isDuplicate(ctx, sub, d.Alert)
		if err != nil {
			return err
		}

		if duplicate {
			return nil
		}
	}

	return s.callWebhook(ctx, sub, d.Alert)
}

// putWithEmail puts an alert in the inbox and queues its email. If reason is a muted topic, it stores no reason, so that a
// subscription can still request the email.
func (s *Service) putWithEmail(ctx context.Context, accountID string, a Alert, reason string) error {
	prefs, err := preferencesTable(s).GetOrNew(ctx, accountID)
	if err != nil {
		return err
	}

	if slices.Contains(prefs.Value.Muted, reason) {
		reason = ""
	}

	return s.putInInbox(ctx, accountID, a, reason)
}
