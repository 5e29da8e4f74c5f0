package auditlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/retry"
)

const (
	// failuresBeforeDoubt is after how many failures in a row the events are suspected, whatever the error is. Firewalls answer 403 to
	// some texts, and a syslog server closes the connection.
	failuresBeforeDoubt = 12

	longestPause = time.Hour

	// actionWithheld is only in streams. In the audit log, it would cause further events to be refused.
	actionWithheld = "audit.withheld"
)

// whenBusy waits for a receiver that limits the rate of requests.
var whenBusy = retry.Policy{Attempts: 4, FirstPause: time.Second, MaxPause: time.Minute}

// refusedContent is the failure of a receiver that works, but does not accept these events.
type refusedContent struct{ error }

func (r refusedContent) Unwrap() error { return r.error }

// progress is how far a stream has come within a batch. It outlasts a failure, because a receiver with limits for both size and
// rate might never take a whole batch in one run. After a restart, the batch is repeated.
type progress struct {
	sent     int64 // sent is the last event that has arrived.
	size     int   // size limits the events in a request, unless it is 0.
	failures int

	busy      error // busy is the answer that asked for a pause until busyUntil.
	busyUntil time.Time
}

// send delivers a batch in as many requests as the limits of the receiver need.
func (s *Stream) send(ctx context.Context, events []core.Event) error {
	p := &s.progress
	if time.Now().Before(p.busyUntil) {
		return p.busy
	}

	for {
		first := slices.IndexFunc(events, func(e core.Event) bool { return e.Seq > p.sent })
		if first < 0 {
			*p = progress{}
			return nil
		}

		if err := s.advance(ctx, events[first:]); err != nil {
			p.noteFailure(err)
			return err
		}
	}
}

func (p *progress) noteFailure(err error) {
	busy, isBusy := errors.AsType[*retry.Temporary](err)
	if !isBusy {
		p.failures++
		return
	}

	p.busy = err
	p.busyUntil = time.Now().Add(min(busy.After, longestPause))
}

// advance delivers the first of some events, or learns that requests must be smaller.
func (s *Stream) advance(ctx context.Context, events []core.Event) error {
	p := &s.progress
	if p.size > 0 {
		events, _ = core.First(events, p.size)
	}

	err := s.deliverPatiently(ctx, events...)
	if err == nil {
		p.sent = events[len(events)-1].Seq
		return nil
	}

	if !s.blamesEvents(err) {
		return err
	}

	if len(events) > 1 {
		p.size = len(events) / 2
		return nil
	}

	if err := s.withhold(ctx, events[0]); err != nil {
		return err
	}

	*p = progress{sent: events[0].Seq}

	return nil
}

func (s *Stream) deliverPatiently(ctx context.Context, events ...core.Event) error {
	return whenBusy.Do(ctx, func() error { return s.deliver(ctx, events) })
}

// blamesEvents reports whether other events might get through.
func (s *Stream) blamesEvents(err error) bool {
	_, refused := errors.AsType[refusedContent](err)
	_, busy := errors.AsType[*retry.Temporary](err)
	folder := s.To.Scheme == "s3" || s.To.Scheme == "file"

	return refused || (!busy && !folder && s.progress.failures >= failuresBeforeDoubt)
}

// withhold sends a placeholder for an event that was refused. It fails if the receiver refuses that, too: the event is then not the
// cause, and must not be skipped.
func (s *Stream) withhold(ctx context.Context, e core.Event) error {
	placeholder := core.Event{
		Seq:    e.Seq,
		At:     e.At,
		Action: actionWithheld,
		Actor:  e.Actor,
		Name:   e.Action,
		Reason: fmt.Sprintf("The receiver refused event %d. The hub's audit log has it.", e.Seq),
	}

	err := s.deliverPatiently(ctx, placeholder)
	if err != nil && s.blamesEvents(err) {
		placeholder.Actor = ""
		placeholder.Name = ""
		err = s.deliverPatiently(ctx, placeholder)
	}

	if err != nil {
		return err
	}

	// The receiver may just have recovered.
	err = s.deliverPatiently(ctx, e)
	if err == nil {
		return nil
	}

	if ctx.Err() != nil {
		return ctx.Err()
	}

	return s.Withheld(ctx, e)
}
