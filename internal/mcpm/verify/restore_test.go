package verify_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/verify"
)

// restored gives the hub another log, and a statement that a key has signed.
func (h *hub) restored(signer byte, change func(*proof.Restore)) {
	root, _ := proof.ParseRoot(proof.FirstRoot(key(1), key(2), now))
	statement := proof.Restore{Hub: root.Origin, At: now}
	change(&statement)

	h.publisher = "@eve"
	h.restore = proof.Seal(proof.RestoreType, core.JSON(statement), key(signer))
}

func TestSignedRestoreIsFollowed(t *testing.T) {
	h := newHub(t)
	author := newMachine(t)
	locked := author.lock(t, h)

	h.restored(2, func(*proof.Restore) {})

	for name, m := range map[string]*machine{"the author of the lockfile": author, "a new machine": newMachine(t)} {
		var said bytes.Buffer

		trust := m.trust()
		trust.Report = progress.To(&said)
		client, _ := wire.NewClient(h.URL, wire.ClientOptions{})

		_, result, err := trust.Version(t.Context(), client, verify.Request{Name: "acme/db", Version: "1.0.0", Locked: locked})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		if !result.Renew || !strings.Contains(said.String(), "was restored from a backup") {
			t.Errorf("%s: renew is %v, and mcpm said %q", name, result.Renew, &said)
		}

		if _, err := m.trust().Locked("acme/db", locked); err != nil {
			t.Errorf("%s, offline: %v", name, err)
		}
	}
}

func TestForkIsNoRestore(t *testing.T) {
	for name, test := range map[string]struct {
		signer byte
		change func(*proof.Restore)
	}{
		"another key":           {7, func(*proof.Restore) {}},
		"another hub":           {2, func(r *proof.Restore) { r.Hub = "mcphub/other" }},
		"an earlier restore":    {2, func(r *proof.Restore) { r.At = now.Add(-time.Second) }},
		"a restore dated ahead": {2, func(r *proof.Restore) { r.At = now.AddDate(1, 0, 0) }},
		"a restore of another log": {2, func(r *proof.Restore) {
			r.Trees[0] = tlog.Tree{N: 1, Hash: tlog.RecordHash([]byte("other"))}
		}},
	} {
		h := newHub(t)
		m := newMachine(t)
		m.lock(t, h)
		h.restored(test.signer, test.change)

		if _, err := m.fetch(t, h, nil); core.KindOf(err) != core.Integrity {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
