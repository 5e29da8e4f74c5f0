package verify

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

const (
	restoredFile = "restored" // restoredFile has the time of the last restore that this machine has followed.
	lostFile     = "lost.txt" // lostFile has the checkpoints that this restore lost.
)

// followRestore accepts a log that contradicts earlier checkpoints if the hub has signed that it was restored after them, and the log
// continues from the state that it signed. It returns the proof to go on with. Without such a statement it changes nothing, and the
// caller reports the conflict.
func (x *exchange) followRestore(ctx context.Context, p *wire.Proof, d *wire.VersionDetail, result *Result) (*wire.Proof, error) {
	lost := x.contradicted(p, result.Logged.Checkpoint)
	if len(lost) == 0 {
		return p, nil
	}

	restore, err := x.restoreAfter(ctx, lost)
	if err != nil {
		return nil, err
	}

	if restore == nil {
		return p, nil
	}

	start := restore.Start(lost[0].Origin)

	x.query.Root = x.trusted.Version
	x.query.Since = []int64{start.Tree.N}

	for _, known := range x.known(start.Origin) {
		x.query.Since = append(x.query.Since, known.Tree.N)
	}

	p, err = x.client.Proof(ctx, string(x.Name), x.Version, x.query)
	if err != nil {
		return nil, err
	}

	if err := x.verifyProof(p, d, result); err != nil {
		return nil, err
	}

	c := result.Logged.Checkpoint
	if c.Origin != start.Origin {
		return nil, proof.Broken("%s %s moved to another log between two requests", x.Name, x.Version).WithHint("try again")
	}

	if err := checkExtends(p, c, start); err != nil {
		return nil, proof.Broken("its log does not continue from its restore on %s: %v", proof.ShowTime(restore.At), err)
	}

	return p, x.acceptRestore(restore, lost, c)
}

// known returns the checkpoints of a log that this machine and the lockfile have.
func (x *exchange) known(origin string) []*proof.Checkpoint {
	all := slices.Clone(x.heads[:])
	if x.pinned != nil {
		all = append(all, x.pinned.Checkpoint)
	}

	return slices.DeleteFunc(all, func(c *proof.Checkpoint) bool { return c == nil || c.Origin != origin })
}

// contradicted returns the genuine checkpoints that c does not extend. It leaves out the lockfile's if the user has accepted that.
func (x *exchange) contradicted(p *wire.Proof, c *proof.Checkpoint) []*proof.Checkpoint {
	return slices.DeleteFunc(x.known(c.Origin), func(old *proof.Checkpoint) bool {
		if checkExtends(p, c, old) == nil || (old != x.heads[logIndex(c)] && x.beforeReset(old)) {
			return true
		}

		err := x.trusted.VerifyCheckpoint(old)

		return err != nil && !errors.Is(err, proof.ErrRevoked)
	})
}

// restoreAfter returns the latest restore that explains all lost checkpoints, or nil.
func (x *exchange) restoreAfter(ctx context.Context, lost []*proof.Checkpoint) (*proof.Restore, error) {
	answer, err := x.client.TrustRoots(ctx)
	if err != nil {
		return nil, ctx.Err() // The conflict is more important than a failed request.
	}

	stated, err := x.trusted.OpenRestores(answer.Restores)
	if err != nil {
		return nil, err
	}

	for _, r := range slices.Backward(stated) {
		if !slices.ContainsFunc(lost, func(c *proof.Checkpoint) bool { return !r.Covers(c, x.now()) }) {
			return &r, nil
		}
	}

	return nil, nil
}

// acceptRestore keeps the lost checkpoints as evidence, and continues with c.
func (x *exchange) acceptRestore(r *proof.Restore, lost []*proof.Checkpoint, c *proof.Checkpoint) error {
	evidence := ""
	for _, old := range lost {
		evidence += old.String() + "\n"
	}

	if err := store.WriteCache(filepath.Join(x.dir, lostFile), []byte(evidence)); err != nil {
		return err
	}

	if err := store.WriteCache(filepath.Join(x.dir, restoredFile), []byte(r.At.UTC().Format(time.RFC3339)+"\n")); err != nil {
		return err
	}

	if slices.Contains(lost, x.heads[logIndex(c)]) {
		x.heads[logIndex(c)] = nil
	}

	x.lockLost = x.pinned != nil && slices.Contains(lost, x.pinned.Checkpoint)
	x.restore = r

	return nil
}

// announceRestore warns once in each process.
func (ts *TrustStore) announceRestore(x *exchange) {
	if x.restore == nil || x.announced || ts.Report == nil {
		return
	}

	x.announced = true

	ts.Report.Warnf("%s was restored from a backup on %s, and has lost a part of its log. mcpm follows its signed statement about that. "+
		"The lost checkpoints are in %s", x.url, proof.ShowTime(x.restore.At), filepath.Join(x.dir, lostFile))
}

// beforeRestore reports whether a checkpoint is from before a restore that this machine has followed.
func (h *hubState) beforeRestore(c *proof.Checkpoint) bool { return h.signedBefore(restoredFile, c) }
