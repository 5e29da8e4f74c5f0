package runner

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/mcpm/runner/seat"
)

const (
	maxPreparations = 8
	prepareTime     = 15 * time.Minute
	// prepareWait is how long one request waits, which is less than proxies do. The hub's client then asks again.
	prepareWait = 25 * time.Second
	// resultTime is how long a result waits to be fetched.
	resultTime = time.Minute
)

// preparation is an installation in progress.
type preparation struct {
	done     chan struct{}
	revision hosted.Revision
	err      error
}

// prepare returns a revision without servers if the work takes longer.
func (r *Runner) prepare(ctx context.Context, p hosted.Preparation) (hosted.Revision, error) {
	key := digest.SHA256(core.JSON([]any{p.Member, p.Project, p.Servers}))

	work, err := r.beginPreparation(key, p)
	if err != nil {
		return hosted.Revision{}, err
	}

	ctx, cancel := context.WithTimeout(ctx, prepareWait)
	defer cancel()

	select {
	case <-work.done:
		r.forget(key, work)
		return work.revision, work.err
	case <-ctx.Done():
		return hosted.Revision{}, nil
	}
}

func (r *Runner) beginPreparation(key string, p hosted.Preparation) (*preparation, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if work := r.preparations[key]; work != nil {
		return work, nil
	}

	if len(r.preparations) >= maxPreparations {
		return nil, core.Errorf(core.RateLimited, "the hub is busy with %d other deployments", maxPreparations).WithHint("try again in a few minutes")
	}

	work := &preparation{done: make(chan struct{})}
	r.preparations[key] = work

	go func() {
		work.revision, work.err = r.runPreparation(p)

		close(work.done)
		time.AfterFunc(resultTime, func() { r.forget(key, work) })
	}()

	return work, nil
}

func (r *Runner) forget(key string, work *preparation) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.preparations[key] == work {
		delete(r.preparations, key)
	}
}

func (r *Runner) runPreparation(p hosted.Preparation) (hosted.Revision, error) {
	ctx, cancel := context.WithTimeout(context.Background(), prepareTime)
	defer cancel()

	dir, err := os.MkdirTemp(r.Dir, "prepare-")
	if err != nil {
		return hosted.Revision{}, err
	}
	defer func() { _ = remove(dir) }() // No server has run there.

	start := r.startFor(p.Ticket, seat.Dir(dir))
	start.Preparation = &p

	var result seat.Prepared

	err = converse(r.Command(ctx), start, func(out io.Reader) error { return hosted.Decode(out, &result) })
	if err != nil {
		return hosted.Revision{}, fmt.Errorf("preparing a revision: %v", err)
	}

	if result.Problem != nil {
		return hosted.Revision{}, result.Problem.HubError()
	}

	return result.Revision, nil
}
