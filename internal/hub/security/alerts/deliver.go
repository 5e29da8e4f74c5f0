package alerts

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/jobs"
)

const (
	fanOutKind   = "alert"
	deliveryKind = "alert-delivery"

	// fanOutPage is how many deliveries one transaction queues.
	fanOutPage = 200

	deliveryTime = 10 * time.Second

	// deliveryWorkers keeps a slow receiver from delaying the others.
	deliveryWorkers = 8
)

// AddJobs registers the queues that deliver alerts. A receiver may get an alert twice if a hub stops at the wrong moment.
func (s *Service) AddJobs(r *jobs.Runner) {
	s.runner = r
	retries := jobs.Backoff(time.Minute, 4, 5)

	r.AddQueue(jobs.Queue{Kind: fanOutKind, Handle: s.fanOutJob, Retries: retries, MaxAge: time.Hour})
	r.AddQueue(jobs.Queue{Kind: deliveryKind, Handle: s.deliveryJob, Retries: retries, Workers: deliveryWorkers, MaxAge: 12 * time.Hour})
}

// fanOut is the payload of a job that queues the deliveries for one page of subscriptions, and the job for the next page.
type fanOut struct {
	Alert   Alert        `json:"alert"`
	Targets []string     `json:"targets"`         // Targets are the targets that are left. The page belongs to the first one.
	After   *core.Cursor `json:"after,omitempty"` // After is the end of the previous page.
	Page    int          `json:"page"`
}

// delivery is the payload of a job that sends an alert to one subscriber.
type delivery struct {
	Alert        Alert  `json:"alert"`
	Subscription string `json:"subscription"`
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

	for len(f.Targets) > 0 && len(changes) < fanOutPage {
		rows, err := s.subscriptions().Page(ctx, core.Query{Where: core.Columns{"target": f.Targets[0]}, After: f.After, Limit: fanOutPage})
		if err != nil {
			return err
		}

		for _, row := range rows {
			changes = append(changes, jobs.Enqueue(deliveryKind, f.Alert.ID+" "+row.Key, f.Alert.ServerID, delivery{f.Alert, row.Key}, s.Now()))
			f.After = &row.Cursor
		}

		if len(rows) < fanOutPage {
			f.Targets, f.After = f.Targets[1:], nil
		}
	}

	if len(f.Targets) > 0 {
		f.Page++
		changes = append(changes, s.enqueueFanOut(f))
	}

	defer s.runner.Wake(deliveryKind)

	return s.Store.WriteRecords(ctx, core.Event{}, changes...)
}

// isDuplicate reports whether an older subscription of the same account sends alerts about a server to the same place.
func (s *Service) isDuplicate(ctx context.Context, sub *core.Row[Subscription], srv *core.Server) (bool, error) {
	rows, err := s.subscriptions().List(ctx, sub.Owner)
	if err != nil || len(rows) < 2 {
		return false, err
	}

	targets, err := s.targetsOf(ctx, srv)

	for _, row := range rows {
		if row.Value.Webhook == sub.Value.Webhook && slices.Contains(targets, targetColumn(row.Value.Target)) {
			return row.Key != sub.Key, err
		}
	}

	return false, err
}

// sees reports whether an account can see a server today.
func (s *Service) sees(ctx context.Context, accountID string, srv *core.Server) (bool, error) {
	viewer, err := s.ViewerOf(ctx, accountID)
	if core.KindOf(err) == core.Unauthenticated {
		return false, nil
	}

	return err == nil && viewer.Sees(srv.Name, srv.Restriction), err
}

func (s *Service) deliveryJob(ctx context.Context, job *core.Job) error {
	var d delivery
	if err := json.Unmarshal(job.Payload, &d); err != nil {
		return err
	}

	sub, err := s.subscriptions().GetOrNew(ctx, d.Subscription)
	if err != nil || sub.Revision == 0 {
		return err
	}

	srv, err := s.Store.Server(core.SeeingAll(ctx), d.Alert.ServerID)
	if err != nil {
		return err
	}

	// Each attempt checks the access again, because a retry can come hours later.
	if sees, err := s.sees(ctx, sub.Owner, srv); err != nil || !sees {
		return err
	}

	if duplicate, err := s.isDuplicate(ctx, sub, srv); err != nil || duplicate {
		return err
	}

	if sub.Value.Webhook == "" {
		s.Notifier.Notify(ctx, sub.Owner, core.Notice{Subject: d.Alert.Title,
			Text: fmt.Sprintf("%s. %s\n\n%s%s\n\nTo unsubscribe: %s/account/alerts", d.Alert.Title, d.Alert.Text, s.BaseURL, d.Alert.Path, s.BaseURL)})

		return ctx.Err()
	}

	failure := s.post(ctx, sub.Value, d.Alert)
	if failure != sub.Value.Failure && ctx.Err() == nil {
		sub.Value.Failure = failure
		_ = s.subscriptions().Save(ctx, sub, core.Event{}) // Another delivery may just have saved its own result.
	}

	if failure != "" {
		return fmt.Errorf("the webhook failed: %s; %w", failure, jobs.ErrTryLater)
	}

	return nil
}

// post returns why a webhook failed, or "".
func (s *Service) post(ctx context.Context, sub Subscription, a Alert) string {
	ctx, cancel := context.WithTimeout(ctx, deliveryTime)
	defer cancel()

	body, mac := core.JSON(a), hmac.New(sha256.New, []byte(sub.Secret))
	mac.Write(body)

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, sub.Webhook, bytes.NewReader(body))
	if err != nil {
		return "the URL is invalid"
	}

	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("X-Hub-Signature-256", "sha256="+hex.EncodeToString(mac.Sum(nil)))

	resp, err := s.HTTP.Do(req)
	if err != nil {
		return "it could not be reached" // Details would describe the hub's network.
	}

	resp.Body.Close()

	if resp.StatusCode/100 != 2 {
		return fmt.Sprintf("it answered %d", resp.StatusCode)
	}

	return ""
}
