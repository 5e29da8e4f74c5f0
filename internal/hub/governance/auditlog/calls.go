package auditlog

import (
	"context"
	"encoding/json"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// ActionCalled is a call of a tool at a hosted endpoint. Calls are too many for the audit log, so only streams get them as events.
const ActionCalled = "endpoint.called"

// callsInRequest limits the calls that a receiver gets at once.
const callsInRequest = 500

// callRetries last a week. An administrator can then repeat the job.
var callRetries = append(jobs.Backoff(10*time.Second, 3, 6), jobs.Backoff(time.Hour, 1, 7*24)...)

func (s *Stream) callsQueue() string { return s.Name() + ".calls" }

// AddCallJobs registers the queue for EnqueueCalls.
func (s *Stream) AddCallJobs(r *jobs.Runner) {
	r.AddQueue(jobs.Queue{Kind: s.callsQueue(), Handle: s.sendCalls, Retries: callRetries, MaxAge: time.Hour})
}

// EnqueueCalls returns the job that sends calls to the receiver.
func (s *Stream) EnqueueCalls(batch string, calls []core.Event, now time.Time) core.RecordChange {
	return jobs.Enqueue(s.callsQueue(), batch, "", calls, now)
}

func (s *Stream) sendCalls(ctx context.Context, job *core.Job) error {
	var calls []core.Event
	if err := json.Unmarshal(job.Payload, &calls); err != nil {
		return err
	}

	for i := range calls { // Calls have no position in the log. These numbers rise, and name the files in a folder.
		calls[i].Seq = calls[0].At.UnixNano() + int64(i)
	}

	own := &Stream{
		Product:       s.Product,
		To:            s.To,
		Authorization: s.Authorization,
		HTTP:          s.HTTP,
		OpenFolder:    s.OpenFolder,
		Withheld:      s.Withheld,
		progress:      progress{size: callsInRequest, failures: job.Attempts},
	}

	return own.send(ctx, calls)
}
