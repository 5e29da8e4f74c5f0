// Package verify checks what hubs send against their trust roots, their transparency logs, and policies. It remembers
// the root and the newest checkpoint of each hub on this machine, which is how it notices a hub that changes its history.
package verify

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// maxFile is the maximum size of the files about a hub.
const maxFile = 1 << 20

// TrustStore keeps what this machine knows about hubs. It is safe for concurrent use.
type TrustStore struct {
	store.Machine
	Now    func() time.Time
	Report progress.Reporter

	Warning func() []*proof.Policy // Warning returns the policies that only cause warnings. It may be nil.

	// AskAboutPackage returns the policies that a hub has for a package. It may be nil.
	AskAboutPackage func(context.Context, core.Name) []wire.HubPolicy
	packages        sync.Map

	mu   sync.Mutex
	hubs map[string]*hubState
}

// hubState is what this machine knows about one hub.
type hubState struct {
	url, dir string

	mu    sync.Mutex
	root  *proof.Root // root is nil before the first contact.
	heads [2]*proof.Checkpoint

	announced bool // announced means that this process has warned of a restore.
}

const rootFile = "root.json"

// hubAt returns the hub at an address without reading its files.
func (ts *TrustStore) hubAt(url string) (*hubState, error) {
	home, err := ts.Home()
	if err != nil {
		return nil, err
	}

	url = strings.TrimRight(url, "/")
	name := strings.TrimPrefix(digest.SHA256([]byte(url)), "sha256:")[:16]

	return &hubState{url: url, dir: filepath.Join(home.Dir, "trust", name)}, nil
}

// hub reads the files of a hub once.
func (ts *TrustStore) hub(url string) (*hubState, error) {
	ts.mu.Lock()
	defer ts.mu.Unlock()

	h, err := ts.hubAt(url)
	if err != nil {
		return nil, err
	}

	if read := ts.hubs[h.url]; read != nil {
		return read, nil
	}

	text, err := store.ReadFile(filepath.Join(h.dir, rootFile), maxFile)
	if err != nil {
		return nil, err
	}

	if text != nil {
		if h.root, err = proof.ParseRoot(text); err != nil {
			return nil, h.damagedError(rootFile, err)
		}

		if err := h.readHeads(); err != nil {
			return nil, err
		}
	}

	if ts.hubs == nil {
		ts.hubs = map[string]*hubState{}
	}

	ts.hubs[h.url] = h

	return h, nil
}

func (h *hubState) resetCommand() string { return "mcpm trust reset --registry " + h.url }

// annotate adds the hub to an error about its evidence.
func (h *hubState) annotate(err error) error {
	e, ok := errors.AsType[*core.Error](err)
	if !ok || e.Kind != core.Integrity {
		return err
	}

	out := proof.Broken("%s: %s", h.url, e.Message).WithIssues(e.Issues).WithCause(e.Err)
	if e.Hint != "" {
		return out.WithHint("%s", e.Hint)
	}

	return out.WithHint("ask the operator of the hub. If they confirm that it was set up again or restored from a backup: %s", h.resetCommand())
}

// storeRoot stores a root unless a newer one is known. The caller holds h.mu.
func (h *hubState) storeRoot(root *proof.Root) error {
	if h.root != nil && root.Origin != h.root.Origin {
		return proof.OtherHub(h.root.Origin, root.Origin)
	}

	if h.root != nil && root.Version <= h.root.Version {
		return nil
	}

	if err := store.WriteFile(filepath.Join(h.dir, rootFile), root.Bytes(), 0o600); err != nil {
		return err
	}

	h.root = root

	return nil
}

// Root returns the trust root of a hub. With a client, it first asks for newer versions, and trusts the first root that
// it sees. It fails with NotFound if no root is known, and with Integrity if the hub is not the known one.
func (ts *TrustStore) Root(ctx context.Context, url string, c *wire.Client) (*proof.Root, error) {
	h, err := ts.hub(url)
	if err != nil {
		return nil, err
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	if c != nil {
		if err := h.update(ctx, c); err != nil {
			return nil, h.annotate(err)
		}
	}

	if h.root == nil {
		return nil, core.Errorf(core.NotFound, "no trust root is known for %s", h.url)
	}

	return h.root, nil
}

func (h *hubState) update(ctx context.Context, c *wire.Client) error {
	answer, err := c.TrustRoots(ctx)

	switch {
	case core.KindOf(err) == core.NotFound && h.root != nil:
		return proof.Broken("the hub had a trust root, and now has none")
	case core.KindOf(err) == core.NotFound:
		return nil
	case err != nil:
		return err
	}

	var newer []json.RawMessage

	switch {
	case h.root == nil:
		newer = answer.Roots
	case answer.Origin != h.root.Origin:
		return proof.OtherHub(h.root.Origin, answer.Origin)
	case len(answer.Roots) < h.root.Version:
		return proof.Broken("the trust root went back from version %d to %d", h.root.Version, len(answer.Roots))
	default:
		newer = answer.Roots[h.root.Version:]
	}

	root, err := proof.Follow(h.root, newer)
	if err != nil {
		return err
	}

	return h.storeRoot(root)
}
