package witness

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

// AcceptRestore lets the logs of a hub continue from the restore that the hub states for a time. The witness never does that by
// itself, because a hub could then get cosignatures for any fork. Call it before the first request.
func (w *Witness) AcceptRestore(ctx context.Context, at time.Time) error {
	for _, h := range w.hubs {
		stated, err := w.restoresOf(ctx, h)
		if err != nil {
			return err
		}

		for _, r := range stated {
			if r.At.Equal(at) {
				w.accepted = &r
				return nil
			}
		}
	}

	return core.Errorf(core.NotFound, "no hub states a restore at %s", at.UTC().Format(time.RFC3339)).
		WithHint("ask the operator of the hub for the time that mcphub admin restore review prints")
}

func (w *Witness) restoresOf(ctx context.Context, h *followed) ([]proof.Restore, error) {
	if err := w.update(ctx, h); err != nil {
		return nil, err
	}

	answer, err := h.client.TrustRoots(ctx)
	if err != nil {
		return nil, err
	}

	return h.root.OpenRestores(answer.Restores)
}

// continued returns the checkpoint that the next one must extend. It keeps a lost checkpoint as evidence.
func (w *Witness) continued(origin string) (*proof.Checkpoint, error) {
	last, err := w.last(origin)
	if err != nil {
		return nil, err
	}

	if w.accepted == nil || last.Tree.N == 0 || !w.accepted.Covers(last, w.Now()) {
		return last, nil
	}

	if err := w.save(w.file(origin)+".lost", []byte(last.String())); err != nil {
		return nil, err
	}

	return w.accepted.Start(origin), nil
}

// endsRestore reports whether c is the first checkpoint after the accepted restore.
func (w *Witness) endsRestore(last, c *proof.Checkpoint) bool {
	return w.accepted != nil && w.accepted.Covers(last, w.Now()) && c.Time.After(w.accepted.At)
}
