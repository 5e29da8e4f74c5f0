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

func logOf(c *proof.Checkpoint) int {
	if c.Restricted() {
		return 1
	}

	return 0
}

// readHeads reads the kept checkpoints. Their signatures only matter if they contradict the hub, see conflict.
func (h *hubState) readHeads() error {
	for i, name := range headFiles {
		text, err := store.ReadFile(filepath.Join(h.dir, name), maxFile)
		if err != nil {
			return err
		}

		if len(bytes.Trim(text, "\x00")) == 0 { // A power failure can also leave an empty file.
			continue
		}

		if h.heads[i], err = proof.ParseCheckpoint(string(text)); err != nil {
			return h.damaged(name, err)
		}

		if h.heads[i].Hub() != h.root.Origin || logOf(h.heads[i]) != i {
			return h.damaged(name, errors.New("the checkpoint is of another log"))
		}
	}

	return nil
}

func (h *hubState) damaged(file string, err error) error {
	return proof.Broken("%s: %v", filepath.Join(h.dir, file), err).WithHint("to fetch it again: %s", h.resetCommand())
}

// advance keeps a verified checkpoint if the log has grown. Losing it costs only history, so it does not wait for the disk.
func (h *hubState) advance(c *proof.Checkpoint) error {
	if old := h.heads[logOf(c)]; old != nil && old.Tree.N >= c.Tree.N {
		return nil
	}

	h.heads[logOf(c)] = c

	return store.WriteCache(filepath.Join(h.dir, headFiles[logOf(c)]), []byte(c.String()))
}

// extends checks that the checkpoint of a proof extends an earlier one.
func extends(p *wire.Proof, c, old *proof.Checkpoint) error {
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

// conflict returns the error about two checkpoints that cannot both be true, and saves them: the hub signed both, so they
// convince others.
func (h *hubState) conflict(why error, seenBy string, old, c *proof.Checkpoint) error {
	if old == h.heads[logOf(c)] {
		if err := h.root.VerifyCheckpoint(old); err != nil && !errors.Is(err, proof.ErrRevoked) {
			return h.damaged(headFiles[logOf(c)], err)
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
func (h *hubState) beforeReset(c *proof.Checkpoint) bool {
	text, err := os.ReadFile(filepath.Join(h.dir, resetFile))
	if err != nil {
		return false
	}

	reset, err := time.Parse(time.RFC3339, strings.TrimSpace(string(text)))

	return err == nil && !c.Time.After(reset)
}

// Reset forgets the root and the checkpoints of a hub, so that the next ones are trusted. Proofs in lockfiles that are older
// than this no longer count against the hub.
func (ts *TrustStore) Reset(url string) error {
	ts.mu.Lock()
	defer ts.mu.Unlock()

	h, err := ts.at(url)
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

	// The chain between two versions is not kept, but each root lists all earlier keys.
	if known := h.root; known != nil && known.Origin == root.Origin {
		if last := min(len(known.Keys), len(root.Keys)) - 1; !bytes.Equal(known.Keys[last].Public, root.Keys[last].Public) {
			return h.annotate(proof.Broken("the file has other keys than the trust root that the hub sent"))
		}
	}

	return h.annotate(h.adopt(root))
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
