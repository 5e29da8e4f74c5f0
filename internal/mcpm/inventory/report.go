package inventory

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

const (
	repeatAfter = 24 * time.Hour // repeatAfter is when an unchanged inventory is sent again, so that the hub knows that the machine exists.
	retryAfter  = time.Minute
)

// Sent is what this machine remembers of its reports for one enrollment.
type Sent struct {
	At      time.Time `json:"at,omitzero"`
	Digest  string    `json:"digest,omitempty"`
	Tried   time.Time `json:"tried,omitzero"`
	Failure string    `json:"failure,omitempty"` // Failure says why the last attempt failed.

	// Each report names the mark of the one before. Two copies of this machine continue from the same mark, which the hub notices.
	Mark     string `json:"mark,omitempty"` // Mark stays until the hub has confirmed a report with it.
	LastMark string `json:"lastMark,omitempty"`
}

// hubFile records the reports to one hub. Each hub gets its own secret, so that one hub cannot impersonate this machine to
// another.
type hubFile struct {
	Secret string          `json:"secret"`
	Sent   map[string]Sent `json:"sent"` // The key is the digest of an enrollment code.
}

func pathOf(h store.Home, e proof.Enrollment) string {
	return h.Path("managed", "inventory-"+store.ShortHash(e.Code.Origin())+".json")
}

func newHubFile() hubFile { return hubFile{Secret: rand.Text(), Sent: map[string]Sent{}} }

func readHubFile(h store.Home, e proof.Enrollment) hubFile {
	var f hubFile
	if store.ReadJSON(pathOf(h, e), &f) != nil || f.Secret == "" || f.Sent == nil { // After damage, the hub sees a new machine.
		return newHubFile()
	}

	return f
}

// Last returns the state of the reports for an enrollment.
func Last(h store.Home, e proof.Enrollment) Sent { return readHubFile(h, e).Sent[e.Code.Digest()] }

// Reporter sends inventories.
type Reporter struct {
	Home   store.Home
	Client func(hub string) (*wire.Client, error)
	Now    func() time.Time
	Force  bool // Force sends the inventory even if it is unchanged, or if the last attempt just failed.
}

// Report sends an inventory if it has changed, or if the last one is a day old. If the hub finds that this machine is a copy of
// another, it reports as a new machine.
func (r Reporter) Report(ctx context.Context, e proof.Enrollment, in wire.Inventory) error {
	shared, err := r.report(ctx, e, in)
	if err != nil {
		return err
	}

	if shared == "" {
		return nil
	}

	if err := r.replaceSecret(e, shared); err != nil {
		return err
	}

	_, err = r.report(ctx, e, in)

	return err
}

// report returns the secret of this machine if another machine has it, too.
func (r Reporter) report(ctx context.Context, e proof.Enrollment, in wire.Inventory) (shared string, _ error) {
	sum := store.ShortHash(string(core.JSON(in)))
	now := r.Now()
	due := false
	request := wire.InventoryRequest{EnrollmentRequest: wire.EnrollmentRequest{Code: string(e.Code)}, Inventory: in}

	// The attempt is stored first, so that a hub that hangs does not delay every command.
	secret, err := r.change(e, func(s *Sent) {
		waiting := s.Failure != "" && now.Sub(s.Tried).Abs() < retryAfter
		outdated := s.Failure != "" || s.Digest != sum || now.Sub(s.At).Abs() >= repeatAfter
		due = r.Force || (outdated && !waiting)
		if due {
			s.Tried = now
			s.Failure = "the hub has not answered"
			s.Mark = cmp.Or(s.Mark, rand.Text())
			request.Mark = s.Mark
			request.LastMark = s.LastMark
		}
	})
	if err != nil {
		return "", err
	}

	if !due {
		return "", nil
	}

	request.Secret = secret

	receipt, failure := r.send(ctx, e.Hub, request)
	if failure == nil && receipt.Copy {
		return secret, nil
	}

	_, err = r.change(e, func(s *Sent) {
		*s = Sent{At: s.At, Tried: now, Mark: s.Mark, LastMark: s.LastMark}
		switch {
		case failure == nil:
			s.confirm(now, sum, request.Mark)
		case !errors.Is(ctx.Err(), context.Canceled): // Stopping a server cancels its report. That is no failure, so the next report is not delayed.
			s.Failure = progress.Clean(failure.Error())
		}
	})

	return "", cmp.Or(failure, err)
}

func (s *Sent) confirm(at time.Time, sum, mark string) {
	s.At = at
	s.Digest = sum

	if s.Mark == mark { // Otherwise, another process has sent the same mark, and has gone on.
		s.LastMark = mark
		s.Mark = ""
	}
}

func (r Reporter) send(ctx context.Context, hub string, request wire.InventoryRequest) (*wire.InventoryReceipt, error) {
	c, err := r.Client(hub)
	if err != nil {
		return nil, err
	}

	return c.ReportInventory(ctx, request)
}

// replaceSecret gives this machine a new identity, unless another process has just done so.
func (r Reporter) replaceSecret(e proof.Enrollment, shared string) error {
	unlock, err := r.Home.Lock("inventory")
	if err != nil {
		return err
	}
	defer unlock()

	if readHubFile(r.Home, e).Secret != shared {
		return nil
	}

	return store.WriteJSON(pathOf(r.Home, e), newHubFile(), 0o600)
}

// change edits the stored state of an enrollment, and returns the secret. Applications start many servers at once, so it takes a
// lock.
func (r Reporter) change(e proof.Enrollment, edit func(*Sent)) (secret string, err error) {
	unlock, err := r.Home.Lock("inventory")
	if err != nil {
		return "", err
	}
	defer unlock()

	f := readHubFile(r.Home, e)
	before := f.Sent[e.Code.Digest()]
	after := before
	edit(&after)

	if after == before {
		return f.Secret, nil
	}

	f.Sent[e.Code.Digest()] = after

	return f.Secret, store.WriteJSON(pathOf(r.Home, e), f, 0o600)
}
