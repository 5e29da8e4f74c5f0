package verify

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Result is what is proven about a version. The zero value is nothing.
type Result struct {
	Proof  *proof.Proof  // Proof goes into the lockfile. It may be nil.
	Logged *proof.Logged // Logged is nil unless the proof is verified.

	Live      bool            // The proof comes from the hub, not from a lockfile.
	Renew     bool            // Renew means that the lockfile's proof is obsolete, for example after mcpm trust reset.
	Published time.Time       // Published is the date that the hub states without proof.
	Policies  []*proof.Policy // Policies lists the policies that the hub sent.

	Catalog  string // Catalog is store.Starter or store.Official for a version without a hub.
	Untested bool   // The version is newer than the one in the starter catalog.
	Untried  bool   // The starter catalog has only the address that the maker documents, see catalogs.Untried.
}

// Request asks a hub for a version.
type Request struct {
	Name    core.Name
	Version string
	Command string
	Locked  *store.Locked // Locked is any version of the server in the lockfile, or nil.
}

// exchange is one request for a proof.
type exchange struct {
	*hubState
	Request
	client *wire.Client
	now    func() time.Time

	query   wire.ProofQuery
	trusted *proof.Root // trusted and seen record what was known when the request was sent.
	seen    [2]*proof.Checkpoint
	pinned  *proof.Logged

	restore  *proof.Restore // restore is set if it explains a conflict.
	lockLost bool           // lockLost means that this restore has lost the pinned checkpoint.
}

// Version returns a version from a hub. It verifies that the version is in the hub's log, and that the log extends the checkpoints
// stored on this machine and in the lockfile. This takes one request, or two if a concurrent request brings another checkpoint. A
// failed verification returns an Integrity error.
func (ts *TrustStore) Version(ctx context.Context, c *wire.Client, r Request) (*wire.VersionDetail, *Result, error) {
	h, err := ts.hub(c.Base())
	if err != nil {
		return nil, nil, err
	}

	x := &exchange{hubState: h, Request: r, client: c, now: ts.Now}
	if x.query.Witnessed, err = ts.needsWitnesses(r.Name); err != nil {
		return nil, nil, err
	}

	if r.Locked != nil && r.Locked.Log != nil {
		if x.pinned, err = checkLockedProof(r.Name, r.Locked); err != nil {
			return nil, nil, err
		}
	}

	h.mu.Lock()
	x.prepare()
	h.mu.Unlock()

	d, err := c.ProvenVersion(ctx, string(r.Name), r.Version, r.Command, x.query)
	if err != nil {
		return nil, nil, err
	}

	result := &Result{Live: true}
	if d.PublishedAt != nil {
		result.Published = *d.PublishedAt
	}

	if result.Policies, err = HubPolicies(d.Policies); err != nil {
		return nil, nil, err
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	if err := x.verify(ctx, d, result); err != nil {
		return nil, nil, h.annotate(err)
	}

	ts.announceRestore(x)

	if logged := result.Logged; logged != nil && ts.Report != nil {
		log := "the transparency log"
		if logged.Checkpoint.Restricted() {
			log = "the log of restricted servers"
		}

		ts.Report.Debugf("mcpm: %s %s is entry %d in %s of %s\n", r.Name, r.Version, logged.Index, log, h.url)
	}

	return d, result, nil
}

// prepare records the current root and checkpoints, and sets the query to ask for consistency proofs from them.
func (x *exchange) prepare() {
	x.trusted = x.root
	x.seen = x.heads
	x.query.Root = 0
	x.query.Since = nil

	if x.root != nil {
		x.query.Root = x.root.Version
	}

	for _, c := range x.seen {
		if c != nil {
			x.query.Since = append(x.query.Since, c.Tree.N)
		}
	}

	if x.pinned != nil {
		x.query.Since = append(x.query.Since, x.pinned.Checkpoint.Tree.N)
	}
}

func (x *exchange) verify(ctx context.Context, d *wire.VersionDetail, result *Result) (err error) {
	p := d.Proof
	if p == nil {
		if x.root != nil || (x.pinned != nil && x.Locked.Registry == x.url && !x.beforeReset(x.pinned.Checkpoint)) {
			return proof.Broken("the hub had a transparency log, but sent no proof for %s %s", x.Name, x.Version)
		}

		result.Renew = true

		return nil
	}

	if err := x.verifyProof(p, d, result); err != nil {
		return err
	}

	c := result.Logged.Checkpoint

	if head := x.heads[logIndex(c)]; head != x.seen[logIndex(c)] && head.Tree != c.Tree {
		// A concurrent request stored a different checkpoint, so ask for a new one that extends both. The lock is held during this
		// request, so the stored checkpoint cannot change again.
		first := c

		x.prepare()
		x.query.Since = append(x.query.Since, first.Tree.N)

		if p, err = x.client.Proof(ctx, string(x.Name), x.Version, x.query); err != nil {
			return err
		}

		if err := x.verifyProof(p, d, result); err != nil {
			return err
		}

		c = result.Logged.Checkpoint
		if err := checkExtends(p, c, first); err != nil {
			return x.conflictError(err, "this machine", first, c)
		}
	}

	p, err = x.followRestore(ctx, p, d, result)
	if err != nil {
		return err
	}

	c = result.Logged.Checkpoint

	if err := checkExtends(p, c, x.heads[logIndex(c)]); err != nil {
		return x.conflictError(err, "this machine", x.heads[logIndex(c)], c)
	}

	if result.Renew, err = x.compareLockfile(p, c); err != nil {
		return err
	}

	if err := x.storeRoot(x.trusted); err != nil {
		return err
	}

	return x.storeCheckpoint(c)
}

// verifyProof verifies a proof without comparing it with earlier checkpoints. It advances x.trusted to the newest root.
func (x *exchange) verifyProof(p *wire.Proof, d *wire.VersionDetail, result *Result) error {
	// The origin is checked before the keys, so that a new hub at the same address is reported as another hub.
	c, err := proof.ParseCheckpoint(p.Checkpoint)
	if err != nil {
		return err
	}

	if x.root != nil && c.Hub() != x.root.Origin {
		return proof.OtherHub(x.root.Origin, c.Hub())
	}

	if x.trusted, err = proof.Follow(x.trusted, p.Roots); err != nil {
		return err
	}

	about := func(err error) error {
		return proof.Broken("%s %s: %v", x.Name, x.Version, err).WithCause(err).
			WithHint("try again; if the problem persists, do not install it, and tell the operator of the hub")
	}

	proof, logged, err := p.Open(x.trusted)
	if err != nil {
		return about(err)
	}

	if err := logged.Checkpoint.Fresh(x.now()); err != nil {
		return err
	}

	bundle := ""
	if d.Bundle != nil {
		bundle = d.Bundle.Integrity
	}

	if err := logged.Matches(x.Version, d.ManifestDigest, bundle); err != nil {
		return about(err)
	}

	if (d.Bundle == nil) != (logged.Statement.Bundle() == "") {
		return about(errors.New("the log and the hub disagree on whether it has a bundle"))
	}

	result.Proof = proof
	result.Logged = logged

	return nil
}

// compareLockfile checks that the log extends the checkpoint in the lockfile. This detects a hub that shows different logs to
// different users.
func (x *exchange) compareLockfile(p *wire.Proof, c *proof.Checkpoint) (renew bool, err error) {
	if x.pinned == nil {
		return false, nil
	}

	old := x.pinned.Checkpoint

	switch {
	case old.Hub() == c.Hub():
	case x.Locked.Registry != x.url: // The lockfile is from another address, such as a mirror, which has its own log.
		return false, nil
	case x.beforeReset(old):
		return true, nil
	default:
		return false, proof.Broken("mcpm-lock.json is from the hub %.80s, but this is %s", old.Hub(), c.Hub())
	}

	invalid := x.trusted.VerifyCheckpoint(old)
	inconsistent := checkExtends(p, c, old)

	switch {
	case invalid == nil && inconsistent == nil:
		return false, nil
	case errors.Is(invalid, proof.ErrRevoked) && inconsistent == nil, x.beforeReset(old), x.lockLost:
		return true, nil
	case invalid != nil && !errors.Is(invalid, proof.ErrRevoked):
		return false, invalidLockError(x.Name, x.Locked, invalid)
	}

	return false, x.conflictError(fmt.Errorf("it shows another log than it showed the author of mcpm-lock.json: %w", inconsistent), "lockfile", old, c)
}

func invalidLockError(name core.Name, e *store.Locked, err error) *core.Error {
	return proof.Broken("the proof of %s %s in mcpm-lock.json is invalid: %v", name, e.Version, err).WithCause(err).
		WithHint("restore mcpm-lock.json from version control")
}

// checkLockedProof checks that the proof of a lockfile entry is about that entry, and leads to its checkpoint.
func checkLockedProof(name core.Name, e *store.Locked) (*proof.Logged, error) {
	bundle := ""
	if b := e.Bundle(); b != nil {
		bundle = b.Integrity
	}

	logged, err := e.Log.Included()
	if err == nil {
		err = logged.Matches(e.Version, e.Manifest, bundle)
	}

	if err != nil {
		return nil, invalidLockError(name, e, err)
	}

	return logged, nil
}

// Locked verifies the proof in a lockfile entry without a network. Without a proof, or without a valid key for it on this
// machine, nothing is proven, but that is no error.
func (ts *TrustStore) Locked(name core.Name, e *store.Locked) (*Result, error) {
	result := &Result{Proof: e.Log}
	if store.IsCatalog(e.Registry) {
		result.Catalog = e.Registry
	}

	if e.Log == nil {
		return result, nil
	}

	logged, err := checkLockedProof(name, e)
	if err != nil {
		return nil, err
	}

	h, err := ts.hub(e.Registry)
	if err != nil {
		return nil, err
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	if h.root == nil {
		return result, nil
	}

	c := logged.Checkpoint

	err = h.root.VerifyProof(e.Log, logged)
	head := h.heads[logIndex(c)]
	forked := head != nil && head.Tree.N == c.Tree.N && head.Tree != c.Tree

	if err == nil && forked && !h.beforeReset(c) && !h.beforeRestore(c) {
		return nil, h.annotate(proof.Broken("it showed this machine another log than the author of mcpm-lock.json: %v", c.Extends(head, nil)))
	}

	switch {
	case err == nil:
		result.Logged = logged
	case errors.Is(err, proof.ErrRevoked) || h.beforeReset(c):
	case c.Hub() != h.root.Origin:
		return nil, h.annotate(proof.Broken("mcpm-lock.json is from the hub %.80s, but this machine knows %s", c.Hub(), h.root.Origin))
	case errors.Is(err, proof.ErrUnknownKey):
		return nil, invalidLockError(name, e, err).
			WithHint("if the hub has new keys, run mcpm trust while it is reachable; otherwise, restore mcpm-lock.json from version control")
	default:
		return nil, invalidLockError(name, e, err)
	}

	return result, nil
}

// credentialWords complete "published by NAME".
var credentialWords = map[string]string{
	proof.Passkey: " with a passkey", proof.MFA: " with a second factor", proof.APIKey: " with an API key", proof.CI: " in CI",
}

// Label says what is proven, for people. It can contain text from the hub.
func (r *Result) Label() string {
	switch {
	case r.Logged != nil:
	case r.Untested:
		return "Its publisher is not verified. Its permissions were tested with an older version."
	case r.Catalog == store.Starter && r.Untried:
		return "Not tested: its address is from its maker's documentation."
	case r.Catalog == store.Starter:
		return "Its permissions were tested. Its publisher is not verified."
	case r.Catalog == store.Official:
		return "Its publisher is not verified. Its permissions were not tested."
	case r.Live:
		return "Not proven: the hub does not sign what it offers."
	default:
		return "Not proven: the lockfile has no proof that this machine can check."
	}

	p := r.Logged.Statement.Predicate
	switch {
	case p.Imported:
		return "Signed by the hub. Its publisher is not verified."
	case p.Publisher == "":
		return "Signed by the hub. Its publisher is unknown."
	default:
		return "Signed by the hub. Published by " + p.Publisher + credentialWords[p.Credential] + "."
	}
}

// Brief is Label in a few words, for a line that has other facts, too.
func (r *Result) Brief() string {
	switch {
	case r.Logged != nil && (r.Logged.Statement.Predicate.Imported || r.Logged.Statement.Predicate.Publisher == ""):
		return "signed by the hub; publisher not verified"
	case r.Logged != nil:
		return "signed by the hub for " + r.Logged.Statement.Predicate.Publisher
	case r.Catalog == store.Starter && r.Untried:
		return "not tested; publisher not verified"
	case r.Untested || r.Catalog == store.Official:
		return "publisher not verified; permissions not tested"
	case r.Catalog == store.Starter && r.Untried:
		return "address from its maker's documentation; not tested"
	case r.Catalog == store.Starter:
		return "publisher not verified"
	case r.Live:
		return "not signed by the hub"
	}

	return "signature not checked"
}
