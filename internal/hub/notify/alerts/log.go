package alerts

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// LogDays is how long the log of a delivery is kept after its last attempt.
const LogDays = 30

const (
	Delivered = "delivered"
	Retrying  = "retrying"
	Failed    = "failed"
)

// retries are the pauses between the attempts to call a webhook, three days in total.
var retries = []time.Duration{
	5 * time.Second, time.Minute, 5 * time.Minute, 30 * time.Minute, 2 * time.Hour, 5 * time.Hour, 10 * time.Hour, 14 * time.Hour, 20 * time.Hour, 24 * time.Hour,
}

// attemptsBeforeNotice take about half an hour, so that a short outage of a receiver causes no notice.
const attemptsBeforeNotice = 5

var redeliveryRate = core.Rate{Limit: 20, Window: time.Minute}

// Attempt is one call of a webhook.
type Attempt struct {
	At      time.Time `json:"at" doc:"When the hub called the webhook."`
	Status  int       `json:"status,omitempty" doc:"The HTTP status of the answer, if there was one." example:"502"`
	Failure string    `json:"failure,omitempty" doc:"Why the attempt failed." example:"it answered 502"`
}

// Delivery is the log of one alert for one webhook.
type Delivery struct {
	Alert        Alert     `json:"notification" doc:"What was sent."`
	Subscription string    `json:"subscription" doc:"The ID of the subscription." example:"0198f000-0000-7000-8000-000000000001"`
	Webhook      string    `json:"webhook" doc:"The host of the webhook." example:"hooks.example.com"`
	State        string    `json:"state" enum:"delivered,retrying,failed" doc:"The result so far." example:"retrying"`
	Attempts     []Attempt `json:"attempts" doc:"The attempts, the oldest first."`
}

// deliveryTable has the ID of the alert and that of the subscription as key.
func deliveryTable(s *Service) core.Table[Delivery] {
	return core.Table[Delivery]{Store: s.Store, Kind: "delivery", Name: "deliveries"}
}

// callWebhook makes an attempt and logs it. It returns an error if there should be another.
func (s *Service) callWebhook(ctx context.Context, sub *core.Row[Subscription], a Alert) error {
	row, err := deliveryTable(s).GetOrNew(ctx, a.ID+" "+sub.Key)
	if err != nil {
		return err
	}

	if row.Value.State == Delivered {
		return nil
	}

	sent := a
	if slices.ContainsFunc(row.Value.Attempts, func(old Attempt) bool { return old.Status == http.StatusRequestEntityTooLarge }) {
		sent.Text = "The details were too large for this webhook."
	}

	attempt := s.post(ctx, sub.Value, sent)
	if ctx.Err() != nil {
		return ctx.Err()
	}

	d := Delivery{
		Alert:        a,
		Subscription: sub.Key,
		Webhook:      sub.Value.Host(),
		State:        Retrying,
		Attempts:     append(row.Value.Attempts, attempt),
	}

	switch {
	case attempt.Failure == "":
		d.State = Delivered
	case attempt.Status == http.StatusGone || len(d.Attempts) > len(retries) || a.Kind == Test:
		d.State = Failed
	}

	row.Owner = sub.Owner
	row.Value = d
	row.ExpiresAt = s.Now().AddDate(0, 0, LogDays)
	if err := deliveryTable(s).Save(ctx, row, core.Event{}); err != nil {
		return err
	}

	if attempt.Failure != sub.Value.Failure {
		sub.Value.Failure = attempt.Failure
		_ = subscriptionTable(s).Save(ctx, sub, core.Event{}) // Another delivery may just have saved its own result.
	}

	keepsFailing := d.State == Failed || (d.State == Retrying && len(d.Attempts) == attemptsBeforeNotice)
	if keepsFailing && a.Kind != Test {
		if err := s.announceFailingWebhook(ctx, sub, attempt.Failure); err != nil {
			return err
		}
	}

	switch {
	case d.State == Retrying:
		return fmt.Errorf("the webhook failed: %s; %w", attempt.Failure, jobs.ErrTryLater)
	case d.State == Failed && a.Kind != Test: // The webhook has failed for good, so fall back to the inbox.
		return s.putInInbox(ctx, sub.Owner, a, "")
	}

	return nil
}

// Deliveries returns a page of the log of the actor's webhooks, the newest first, and the cursor of the last one.
func (s *Service) Deliveries(ctx context.Context, actor core.Actor, q core.Query) (page []Delivery, last core.Cursor, err error) {
	if err := requireInPerson(actor); err != nil {
		return nil, last, err
	}

	r, err := s.readerOf(ctx, actor.AccountID)
	if r == nil || err != nil {
		return nil, last, err
	}

	q.Owner = actor.AccountID
	q.Descending = true

	rows, err := deliveryTable(s).Page(ctx, q)

	for _, row := range rows {
		if row.Value.Alert, err = r.redacted(ctx, row.Value.Alert); err != nil {
			return nil, last, err
		}

		page = append(page, row.Value)
		last = row.Cursor
	}

	return page, last, err
}

// Redeliver sends an alert of the log to its webhook again, with the same ID. Without an alert, it sends a test.
func (s *Service) Redeliver(ctx context.Context, actor core.Actor, subscription, alertID string) error {
	sub, err := s.ownSubscription(ctx, actor, subscription)
	if err != nil {
		return err
	}

	if sub.Value.Webhook == "" {
		return core.Errorf(core.Invalid, "this subscription has no webhook")
	}

	if !s.Limiter.Allow(ctx, "webhook:"+actor.AccountID, redeliveryRate).OK {
		return core.Errorf(core.RateLimited, "too many deliveries by hand").WithHint("try again in a minute")
	}

	defer s.runner.Wake(deliveryKind)

	d := delivery{Subscription: sub.Key, Direct: true}
	if alertID == "" {
		d.Alert = Alert{
			ID:    core.NewID(),
			Kind:  Test,
			At:    s.Now().UTC(),
			Title: "A test of this webhook by " + actor.Name,
			Path:  "/account/alerts",
		}
		return s.Store.WriteRecords(ctx, core.Event{}, s.enqueueDelivery(d))
	}

	row, err := deliveryTable(s).Get(ctx, alertID+" "+sub.Key)
	if err != nil {
		return err
	}

	// Keep only the last attempt in the log, so that the new delivery gets the full number of retries.
	row.Value.State = Retrying
	row.Value.Attempts = row.Value.Attempts[len(row.Value.Attempts)-1:]
	d.Alert = row.Value.Alert

	return s.Store.WriteRecords(ctx, core.Event{}, deliveryTable(s).Saving(row), s.enqueueDelivery(d))
}

// markDeliveryFailed marks a delivery as failed after its recipient lost access between two attempts.
func (s *Service) markDeliveryFailed(ctx context.Context, d delivery) error {
	row, err := deliveryTable(s).GetOrNew(ctx, d.Alert.ID+" "+d.Subscription)
	if err != nil {
		return err
	}

	if row.Value.State != Retrying {
		return nil
	}

	row.Value.State = Failed

	return deliveryTable(s).Save(ctx, row, core.Event{})
}
