package hosting

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/auditlog"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// callsInRow limits the calls in one row. A row for each call would cost more than the call.
const callsInRow = 200

// loggedRefusals keeps a member whose requests the hub refuses from filling the log. The metric counts all.
var loggedRefusals = core.Rate{Limit: 60, Window: time.Minute}

type callRow struct {
	Endpoint string        `json:"endpoint"`
	Member   string        `json:"member"`
	Calls    []hosted.Call `json:"calls"`
}

func callTable(s *Service) core.Table[callRow] {
	return core.Table[callRow]{Store: s.Store, Kind: "calls", Name: "endpoint_calls", Columns: func(r callRow) core.Columns {
		return core.Columns{"endpoint": r.Endpoint, "member": r.Member}
	}}
}

// Call is an entry of the log of calls.
type Call struct {
	hosted.Call

	Endpoint string `json:"endpoint"`
	User     string `json:"user"`
}

// takeNotes stores what a runner reports. A batch that it sends again changes nothing.
func (s *Service) takeNotes(ctx context.Context, batch string, notes []hosted.Note) error {
	var rows []*callRow

	open := map[string]*callRow{}

	for _, note := range notes {
		if note.Held != nil {
			if err := s.hold(ctx, note.Endpoint, *note.Held); err != nil {
				return err
			}
		}

		if note.Call == nil {
			continue
		}

		row := open[note.Endpoint+note.Member]
		if row == nil || len(row.Calls) == callsInRow {
			row = &callRow{Endpoint: note.Endpoint, Member: note.Member}
			open[note.Endpoint+note.Member] = row
			rows = append(rows, row)
		}

		row.Calls = append(row.Calls, *note.Call)
	}

	if len(rows) == 0 {
		return nil
	}

	return s.logCalls(ctx, batch, rows...)
}

func (s *Service) logCalls(ctx context.Context, batch string, rows ...*callRow) error {
	changes, err := s.streamJobs(ctx, batch, rows)
	if err != nil {
		return err
	}

	for i, row := range rows {
		owner, _, _ := strings.Cut(row.Endpoint, "/")
		changes = append(changes, callTable(s).Saving(&core.Row[callRow]{
			Key:       fmt.Sprintf("%s %06d", batch, i),
			Owner:     owner,
			Value:     *row,
			ExpiresAt: s.Now().Add(s.KeepCalls),
		}))
	}

	err = s.Store.WriteRecords(ctx, core.Event{}, changes...)
	if core.KindOf(err) == core.Exists {
		return nil
	}

	if err != nil {
		return err
	}

	for _, row := range rows {
		for _, call := range row.Calls {
			s.calls.WithLabelValues(call.Decision).Inc()
		}
	}

	return nil
}

func (s *Service) streamJobs(ctx context.Context, batch string, rows []*callRow) (changes []core.RecordChange, _ error) {
	if len(s.Streams) == 0 {
		return nil, nil
	}

	var events []core.Event

	names := map[string]Call{}

	for _, row := range rows {
		calls, err := s.callsIn(ctx, *row, names)
		if err != nil {
			return nil, err
		}

		for _, call := range calls {
			events = append(events, core.Event{
				At:        call.Time,
				Actor:     row.Member,
				ActorName: call.User,
				Action:    auditlog.ActionCalled,
				Name:      call.Endpoint,
				After:     core.JSON(call.Call),
				Reason:    call.Reason,
			})
		}
	}

	for _, stream := range s.Streams {
		changes = append(changes, stream.EnqueueCalls(batch, events, s.Now()))
	}

	return changes, nil
}

// callsIn adds the current names to the calls of a row. names remembers them.
func (s *Service) callsIn(ctx context.Context, row callRow, names map[string]Call) ([]Call, error) {
	named, known := names[row.Endpoint+row.Member]
	if !known {
		name, err := s.nameOf(ctx, row.Endpoint)
		if err != nil {
			return nil, err
		}

		user, err := s.accountName(ctx, row.Member)
		if err != nil {
			return nil, err
		}

		named = Call{Endpoint: name.String(), User: user}
		names[row.Endpoint+row.Member] = named
	}

	calls := make([]Call, len(row.Calls))
	for i, call := range row.Calls {
		calls[i] = Call{Call: call, Endpoint: named.Endpoint, User: named.User}
	}

	return calls, nil
}

// logRefusal logs a call that got no answer from a gateway.
func (s *Service) logRefusal(ctx context.Context, actor core.Actor, name core.Name, body []byte, cause error) {
	var message struct {
		Method string
		Params struct{ Name string }
	}

	if json.Unmarshal(body, &message) != nil || message.Method != "tools/call" {
		return
	}

	call := hosted.Call{Time: s.Now().UTC(), Tool: human.Shorten(message.Params.Name, 300), Decision: "failed", Reason: wire.NewProblem(cause, "").Detail}
	if kind := core.KindOf(cause); kind == core.NotFound || kind == core.RateLimited {
		call.Decision = "denied"
	}

	if !s.Limiter.Allow(ctx, "hosted refusals "+actor.AccountID, loggedRefusals).OK {
		s.calls.WithLabelValues(call.Decision).Inc()
		return
	}

	e, err := s.find(ctx, name)
	if err != nil {
		return
	}

	call.Application = s.applicationOf(ctx, actor)

	err = s.logCalls(ctx, core.NewID(), &callRow{Endpoint: e.Key, Member: actor.AccountID, Calls: []hosted.Call{call}})
	if err != nil {
		s.Log.WarnContext(ctx, "cannot log a refused call", "error", err)
	}
}

// newestCalls yields the calls that were logged since a time, the newest first.
func (s *Service) newestCalls(ctx context.Context, q core.Query, since time.Time) iter.Seq2[Call, error] {
	q.Descending = true

	return func(yield func(Call, error) bool) {
		names := map[string]Call{}

		for row, err := range callTable(s).All(ctx, q) {
			if err != nil {
				yield(Call{}, err)
				return
			}

			if row.CreatedAt.Before(since) {
				return
			}

			calls, err := s.callsIn(ctx, row.Value, names)
			if err != nil {
				yield(Call{}, err)
				return
			}

			for _, call := range slices.Backward(calls) {
				if !yield(call, nil) {
					return
				}
			}
		}
	}
}

// CallsSince yields the calls at the endpoints of an account, or of the whole hub for "". The caller has checked the permission.
func (s *Service) CallsSince(ctx context.Context, accountID string, since time.Time) iter.Seq2[Call, error] {
	return s.newestCalls(ctx, core.Query{Owner: accountID}, since)
}

// Calls returns a page of the log of an endpoint, the newest first.
func (s *Service) Calls(ctx context.Context, actor core.Actor, name core.Name, offset, limit int) ([]Call, error) {
	e, err := s.authorized(ctx, actor, core.MayAudit, name)
	if err != nil {
		return nil, err
	}

	return s.pageOfCalls(ctx, core.Columns{"endpoint": e.Key}, offset, limit)
}

func (s *Service) pageOfCalls(ctx context.Context, where core.Columns, offset, limit int) (page []Call, _ error) {
	for call, err := range s.newestCalls(ctx, core.Query{Where: where}, time.Time{}) {
		if err != nil {
			return nil, err
		}

		if offset > 0 {
			offset--
			continue
		}

		page = append(page, call)
		if len(page) == limit {
			break
		}
	}

	// Runners report in batches, so a row can be newer than its calls.
	slices.SortStableFunc(page, func(a, b Call) int { return b.Time.Compare(a.Time) })

	return page, nil
}
