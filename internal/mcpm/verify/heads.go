package verify

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// headFiles have the newest checkpoints of the public and the restricted log.
var headFiles = [2]string{"checkpoint", "checkpoint-restricted"}

// resetFile has the time at which the user accepted that the history of a hub changed.
const resetFile = "reset"

func logIndex(c *proof.Checkpoint) int {
	if c.Restricted() {
		return 1
	}

	return 0
}

// readHeads reads the stored checkpoints without verifying their signatures. conflict verifies a checkpoint once it contradicts
// the hub.
func (h *hubState) readHeads() error {
	for i, name := range headFiles {
		text, err := store.ReadFile(filepath.Join(h.dir, name), maxFile)
		if err != nil {
			return err
		}

		if len(bytes.Trim(text, "\x00")) == 0 { // A power failure can leave a file empty or filled with zeros, which counts as missing.
			continue
		}

		if h.heads[i], err = proof.ParseCheckpoint(string(text)); err != nil {
			return h.damagedError(name, err)
		}

		if h.heads[i].Hub() != h.root.Origin || logIndex(h.heads[i]) != i {
			return h.damagedError(name, errors.New("the checkpoint is of another log"))
		}
	}

	return nil
}

func (h *hubState) damagedError(file string, err error) error {
	return proof.Broken("%s: %v", filepath.Join(h.dir, file), err).WithHint("to fetch it again: %s", h.resetCommand())
}

// storeCheckpoint stores a verified checkpoint if the log has grown. The file is not synced, because losing it only means that an older
// checkpoint is used for comparison.
func (h *hubState) storeCheckpoint(c *proof.Checkpoint) error {
	if old := h.heads[logIndex(c)]; old != nil && old.Tree.N >= c.Tree.N {
		return nil
	}

	h.heads[logIndex(c)] = c

	return store.WriteCache(filepath.Join(h.dir, headFiles[logIndex(c)]), []byte(c.String()))
}

// checkExtends checks that the checkpoint of a proof extends an earlier one.
func checkExtends(p *wire.Proof, c, old *proof.Checkpoint) error {
	if old == nil || old.Origin != c.Origin {
		return nil
	}

	joined := ""

	for _, proof := range p.Consistency {
		if proof.Size == old.Tree.N {
			joined = proof.Hashes
		}
	}

	hashes, err := proof.SplitHashes(joined)
	if err != nil {
		return err
	}

	return c.Extends(old, hashes)
}

// conflictError returns the error about two checkpoints that contradict each other. It saves both in a file: the hub signed them, so
// they are evidence that others can verify.
func (h *hubState) conflictError(why error, seenBy string, old, c *proof.Checkpoint) error {
	if old == h.heads[logIndex(c)] {
		if err := h.root.VerifyCheckpoint(old); err != nil && !errors.Is(err, proof.ErrRevoked) {
			return h.damagedError(headFiles[logIndex(c)], err)
		}
	}

	line := func(label string, c *proof.Checkpoint) core.Issue {
		return core.Issue{Message: fmt.Sprintf("%-14s%s, %s, hash %.12s", label, proof.ShowTime(c.Time), core.Count(c.Tree.N, "entry", "entries"), c.Tree.Hash)}
	}

	e := proof.Broken("%v", why).WithIssues([]core.Issue{line(seenBy, old), line("hub", c)})

	file := filepath.Join(h.dir, "conflict.txt")
	if store.WriteCache(file, []byte(old.String()+"\n"+c.String())) == nil {
		e.Issues = append(e.Issues, core.Issue{Message: "both signed checkpoints are in " + file})
	}

	return e
}

// beforeReset reports whether a checkpoint is from before the user accepted another history of the hub.
func (h *hubState) beforeReset(c *proof.Checkpoint) bool { return h.signedBefore(resetFile, c) }

// signedBefore compares a checkpoint with the time in a file.
func (h *hubState) signedBefore(file string, c *proof.Checkpoint) bool {
	text, err := os.ReadFile(filepath.Join(h.dir, file))
	if err != nil {
		return false
	}

	at, err := time.Parse(time.RFC3339, strings.TrimSpace(string(text)))

	return err == nil && !c.Time.After(at)
}

// Reset forgets the root and the checkpoints of a hub, so that the next ones are trusted. Proofs in lockfiles that are older
// than this no longer count against the hub.
func (ts *TrustStore) Reset(url string) error {
	ts.mu.Lock()
	defer ts.mu.Unlock()

	h, err := ts.hubAt(url)
	if err != nil {
		return err
	}

	delete(ts.hubs, h.url)

	if err := store.WriteFile(filepath.Join(h.dir, resetFile), []byte(ts.Now().UTC().Format(time.RFC3339)+"\n"), 0o600); err != nil {
		return err
	}

	for _, name := range []string{headFiles[0], headFiles[1], rootFile} {
		if err := os.Remove(filepath.Join(h.dir, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return core.Errorf(core.Forbidden, "%v", err).WithHint("check the permissions of %s", h.dir)
		}
	}

	return nil
}

// Pin trusts a root that the user got from the operator of a hub. It fails with Integrity if another one is known.
func (ts *TrustStore) Pin(url string, root *proof.Root) error {
	h, err := ts.hub(url)
	if err != nil {
		return err
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	// The roots between the two versions are not stored. Each root lists all earlier keys, so the last key of the shorter list is
	// compared.
	if known := h.root; known != nil && known.Origin == root.Origin {
		if last := min(len(known.Keys), len(root.Keys)) - 1; !bytes.Equal(known.Keys[last].Public, root.Keys[last].Public) {
			return h.annotate(proof.Broken("the file has other keys than the trust root that the hub sent"))
		}
	}

	return h.annotate(h.storeRoot(root))
}

// Checkpoint returns the newest known checkpoint of the public log of a hub, or nil.
func (ts *TrustStore) Checkpoint(url string) (*proof.Checkpoint, error) {
	h, err := ts.hub(url)
	if err != nil {
		return nil, err
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	return h.heads[0], nil
}
