package proof

import (
	"crypto/sha256"
	"encoding/json"
	"time"

	"golang.org/x/mod/sumdb/tlog"
)

// RestoreType is the payload type of the statement that a hub was restored.
const RestoreType = "application/vnd.mcphub.restore.v1+json"

// MaxRestores says how many of its latest restores a hub states.
const MaxRestores = 100

// Restore is a hub's statement that it went back to an earlier state, so that checkpoints from before may be lost.
type Restore struct {
	Hub   string       `json:"hub"`
	At    time.Time    `json:"at"`
	Since time.Time    `json:"since,omitzero"` // Since is the time of the restored state. It is zero if the hub does not know it.
	Trees [2]tlog.Tree `json:"trees"`          // Trees has the public and the restricted log, as they continue.
}

// OpenRestores verifies the statements of a hub. It fails with Integrity.
func (r *Root) OpenRestores(envelopes []json.RawMessage) ([]Restore, error) {
	if len(envelopes) > MaxRestores {
		return nil, Broken("the hub sent %d statements about restores", len(envelopes))
	}

	all := make([]Restore, len(envelopes))

	for i, envelope := range envelopes {
		payload, err := r.Open(envelope, RestoreType)
		if err != nil {
			return nil, Broken("the statement about a restore is invalid: %v", err).WithCause(err)
		}

		if err := json.Unmarshal(payload, &all[i]); err != nil {
			return nil, Broken("the statement about a restore is damaged").WithCause(err)
		}

		if !all[i].valid(r.Origin) {
			return nil, Broken("the statement about a restore is for another hub or log")
		}
	}

	return all, nil
}

func (r Restore) valid(origin string) bool {
	for _, tree := range r.Trees {
		if tree.N < 0 || tree.N > maxSize {
			return false
		}
	}

	return r.Hub == origin
}

// Covers reports whether the restore can have lost a checkpoint. A statement that is dated ahead covers nothing, because it would
// excuse forks that have not happened yet.
func (r Restore) Covers(c *Checkpoint, now time.Time) bool {
	return c.Hub() == r.Hub && !c.Time.After(r.At) && !r.At.After(now.Add(MaxAhead))
}

// Start returns the state from which a log continued. It has no signatures, and is only for Checkpoint.Extends.
func (r Restore) Start(origin string) *Checkpoint {
	start := &Checkpoint{Origin: origin, Tree: r.Trees[0], Time: r.At}
	if start.Restricted() {
		start.Tree = r.Trees[1]
	}

	if start.Tree.N == 0 {
		start.Tree.Hash = sha256.Sum256(nil)
	}

	return start
}
