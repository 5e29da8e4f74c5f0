package alerts

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"golang.org/x/sync/errgroup"
)

const (
	deliveryTime = 10 * time.Second
	maxAttempts  = 6 // after 1, 4, 16, 64, and 256 minutes
	atOnce       = 8 // so that a slow receiver does not delay the others
)

type delivery struct {
	Alert        Alert     `json:"alert"`
	Subscription string    `json:"subscription"`
	Attempts     int       `json:"attempts,omitempty"`
	Due          time.Time `json:"due,omitzero"`
}

func (s *Service) deliveries() core.Table[delivery] {
	return core.Table[delivery]{Store: s.Store, Kind: "alert delivery"}
}

// deliveriesFor returns a delivery for each subscriber who can see the server.
func (s *Service) deliveriesFor(ctx context.Context, a Alert, srv *core.Server) (changes []core.RecordChange, err error) {
	rows, err := s.subscriptions().List(ctx, "")
	if err != nil {
		return nil, err
	}

	names, err := s.Store.FormerNames(ctx, string(srv.Name))
	if err != nil {
		return nil, err
	}

	names = append(names, string(srv.Name))
	sent := map[string]bool{}

	for _, row := range rows {
		to := row.Owner + " " + row.Value.Webhook
		if t := row.Value.Target; sent[to] || t != "" && !slices.ContainsFunc(names, func(name string) bool { return core.Covers(t, name) }) {
			continue
		}

		if sees, err := s.sees(ctx, row.Owner, srv); err != nil {
			return nil, err
		} else if !sees {
			continue
		}

		sent[to] = true

		changes = append(changes, s.deliveries().Saving(&core.Row[delivery]{Key: a.ID + " " + row.Key, Owner: row.Owner, Value: delivery{Alert: a, Subscription: row.Key}}))
	}

	return changes, nil
}

// sees reports whether an account can see a server today.
func (s *Service) sees(ctx context.Context, accountID string, srv *core.Server) (bool, error) {
	viewer, err := s.ViewerOf(ctx, accountID)
	if core.KindOf(err) == core.Unauthenticated {
		return false, nil
	}

	return err == nil && viewer.Sees(srv.Name, srv.Restriction), err
}

// Deliver sends what is due. A receiver may get an alert twice if a hub stops at the wrong moment.
func (s *Service) Deliver(ctx context.Context) error {
	rows, err := s.deliveries().List(ctx, "")
	if err != nil {
		return err
	}

	var group errgroup.Group

	group.SetLimit(atOnce)

	for _, row := range rows {
		if !row.Value.Due.After(s.Now()) {
			group.Go(func() error { return s.deliver(ctx, row) })
		}
	}

	return group.Wait()
}

func (s *Service) deliver(ctx context.Context, row *core.Row[delivery]) error {
	d := &row.Value
	d.Due, d.Attempts = s.Now().Add(time.Minute<<(2*d.Attempts)), d.Attempts+1

	if err := s.deliveries().Save(ctx, row, core.Event{}); core.KindOf(err) == core.Conflict {
		return nil // another hub has it
	} else if err != nil {
		return err
	}

	sub, err := s.subscriptions().Get(ctx, d.Subscription)
	if core.KindOf(err) == core.NotFound {
		return s.deliveries().Delete(ctx, row, core.Event{})
	}

	if err != nil {
		return err
	}

	srv, err := s.Store.Server(core.SeeingAll(ctx), d.Alert.ServerID)
	if err != nil {
		return err
	}

	if sees, err := s.sees(ctx, sub.Owner, srv); err != nil {
		return err
	} else if !sees { // a retry comes hours later
		return s.deliveries().Delete(ctx, row, core.Event{})
	}

	failure := ""

	if sub.Value.Webhook == "" {
		s.Notifier.Notify(ctx, sub.Owner, core.Notice{Subject: d.Alert.Title,
			Text: fmt.Sprintf("%s. %s\n\n%s%s\n\nTo unsubscribe: %s/account/alerts", d.Alert.Title, d.Alert.Text, s.BaseURL, d.Alert.Path, s.BaseURL)})
	} else {
		failure = s.post(ctx, sub.Value, d.Alert)
	}

	if sub.Value.Failure != failure {
		sub.Value.Failure = failure
		_ = s.subscriptions().Save(ctx, sub, core.Event{}) // only a note, which another delivery may have just written
	}

	if failure != "" && d.Attempts < maxAttempts {
		return nil
	}

	return s.deliveries().Delete(ctx, row, core.Event{})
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
		return "it could not be reached" // details would describe the hub's network
	}

	if resp.Body.Close(); resp.StatusCode/100 != 2 {
		return fmt.Sprintf("it answered %d", resp.StatusCode)
	}

	return ""
}
