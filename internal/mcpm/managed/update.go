package managed

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// These say how long a request may take: at the start of a server, in a command, and in the background or without a configuration.
const (
	AtStart   = time.Second
	InCommand = 3 * time.Second
	Patiently = 15 * time.Second
)

const (
	askEvery   = 5 * time.Minute
	retryEvery = time.Minute // retryEvery applies while servers are refused for lack of a configuration.
)

// blocksServers reports whether servers are refused until the hub answers.
func (s *State) blocksServers(now time.Time) bool { return s.Trouble(now) != nil && !s.Warns() }

// Due reports whether it is time to ask a hub.
func (m *Manager) Due() bool {
	states := m.States()
	if len(states) == 0 {
		return false
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	now := m.Now()

	return now.Sub(m.tried).Abs() >= retryEvery && slices.ContainsFunc(states, func(s *State) bool {
		return s.blocksServers(now) || now.Sub(s.Kept.Asked).Abs() >= askEvery
	})
}

// Update asks the hubs for their configurations. After a failure, the stored one stays until its grace period ends.
func (m *Manager) Update(ctx context.Context, patience time.Duration) (err error) {
	states := m.States()
	if len(states) == 0 {
		return nil
	}

	m.mu.Lock()
	m.tried = m.Now()
	m.mu.Unlock()

	m.updating.Lock()
	defer m.updating.Unlock()
	defer m.invalidateStates()

	for _, s := range states {
		if s.Code == "" {
			continue
		}

		limit := patience
		if s.blocksServers(m.Now()) {
			limit = Patiently
		}

		issued, failure := m.fetch(ctx, s.Enrollment, limit)
		if failure != nil {
			if kind := core.KindOf(failure); kind == core.Integrity || kind == core.Invalid || kind == core.NotFound {
				m.warn("the rules of %s were not updated: %v", s.Source(), failure)
			}

			err = cmp.Or(err, failure)

			continue
		}

		_ = m.noteSessionEnd(s, issued) // After a failure, a refusal has the usual explanation.

		if issued.Collector != "" && (s.Issued == nil || s.Issued.Collector != issued.Collector) {
			m.Report.Notef("mcpm: %s has a new rule. %s.\n", issued.Source, exported(issued.Collector))
		}

		restored := s.Issued != nil && issued.RevisionBase > s.Issued.RevisionBase
		if restored {
			m.warn("%s was restored from a backup. This machine now follows revision %d of the rules of %s, with the approvals of that time",
				s.Hub, issued.Revision, issued.Source)
		}

		reportedBefore := s.Issued != nil && s.Issued.Configuration.Inventory

		switch {
		case issued.Configuration.Inventory && !reportedBefore:
			m.Report.Notef("mcpm: %s now gets a list of the servers on this machine. To see it: mcpm rules inventory\n", issued.Source)
		case s.Issued != nil && issued.Revision != s.Issued.Revision && !restored:
			m.Report.Notef("mcpm: the rules of %s are now at revision %d. To see them: mcpm rules\n", issued.Source, issued.Revision)
		}
	}

	return err
}

// fetch asks a hub, and stores its answer or the failure.
func (m *Manager) fetch(ctx context.Context, e proof.Enrollment, limit time.Duration) (*proof.Issued, error) {
	c, err := m.Client(e.Hub)
	if err != nil {
		return nil, err
	}

	var own proof.Code

	// The attempt is stored first, so that a hub that hangs does not delay every start.
	err = m.editKept(e.Code, func(k *Kept) {
		k.Asked = m.Now()
		k.OwnCode = cmp.Or(k.OwnCode, proof.NewCode(e.Code.Origin()))
		own = k.OwnCode
	})
	if err != nil {
		return nil, err
	}

	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	root, err := m.Root(limited, e.Hub, c)
	if err == nil && root.Origin != e.Code.Origin() { // Another hub must not learn the code.
		err = proof.Broken("the hub has the identity %s, but the enrollment code is for %s", root.Origin, e.Code.Origin()).
			WithHint("check the address of the hub")
	}

	var (
		issued   *proof.Issued
		envelope []byte
	)

	if err == nil {
		issued, envelope, err = m.download(limited, c, root, e, own)
	}

	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil && limited.Err() != nil:
		err = core.Errorf(core.Unavailable, "%s did not answer within %s", e.Hub, limit)
	case core.KindOf(err) == core.Invalid:
		err = core.Errorf(core.Invalid, "%v; it may need a newer mcpm", err).WithHint("mcpm upgrade")
	}

	stored := m.editKept(e.Code, func(k *Kept) {
		if err == nil {
			err = checkNotOlder(issued, *k)
		}

		if err != nil {
			k.Failure = progress.Clean(err.Error())
			return
		}

		k.Envelope = envelope
		k.Revision = issued.Position()
		k.Failure = ""
	})

	return issued, cmp.Or(err, stored)
}

// download requests the signed configuration. It sends the user's credential only if the configuration requires approval, since
// approvals can depend on the user's teams.
func (m *Manager) download(ctx context.Context, anonymous *wire.Client, root *proof.Root, e proof.Enrollment, own proof.Code) (*proof.Issued, []byte, error) {
	ask := func(c *wire.Client) (*proof.Issued, []byte, error) {
		answer, err := c.SignedConfiguration(ctx, string(e.Code), string(own))
		if err != nil {
			return nil, nil, err
		}

		issued, err := root.OpenConfiguration(answer.Envelope, e.Code)

		return issued, answer.Envelope, err
	}

	if !slices.ContainsFunc(m.States(), func(s *State) bool {
		return s.Code == e.Code && s.Issued != nil && s.Issued.Configuration.RequiresApproval()
	}) {
		issued, envelope, err := ask(anonymous)
		if err != nil {
			return issued, envelope, err
		}

		if !issued.Configuration.RequiresApproval() {
			return issued, envelope, nil
		}
	}

	c, err := m.Personal(e.Hub)
	if err != nil {
		return nil, nil, err
	}

	return ask(c)
}

// editKept edits what is stored for an enrollment. Applications start many servers at once, so it takes a lock.
func (m *Manager) editKept(code proof.Code, edit func(*Kept)) error {
	h, err := m.Home()
	if err != nil {
		return err
	}

	unlock, err := h.Lock("managed")
	if err != nil {
		return err
	}
	defer unlock()

	k := readKept(h, code)
	edit(&k)

	return store.WriteJSON(keptFile(h, code), k, 0o600)
}

// Enroll verifies a code with its hub, and then makes it the user's enrollment.
func (m *Manager) Enroll(ctx context.Context, e proof.Enrollment) error {
	if e.Code.Origin() == "" {
		return core.Errorf(core.Invalid, "this is not an enrollment code").WithHint("it starts with mcpe_; the hub shows it on the page of the rules")
	}

	h, err := m.Home()
	if err != nil {
		return err
	}

	if err := m.forgetRevision(e.Code); err != nil {
		return err
	}

	issued, err := m.fetch(ctx, e, Patiently)
	if err != nil {
		return err
	}

	for _, s := range m.States() { // The user can have one enrollment. A new code may replace it only if the hub and the source are the same.
		if s.Own && s.Issued != nil && (s.Hub != e.Hub || s.Issued.Source != issued.Source) {
			return core.Errorf(core.Conflict, "this machine is already enrolled with %s at %s", s.Source(), s.Hub).WithHint("to end that: mcpm rules leave")
		}
	}

	defer m.invalidateStates()

	return store.WriteJSON(ownFile(h), e, 0o600)
}

// Reset accepts the next rules of a hub whatever their revision. The stored ones apply until then. It reports whether this machine is
// enrolled with the hub.
func (m *Manager) Reset(hub string) (enrolled bool, _ error) {
	defer m.invalidateStates()

	for _, s := range m.States() {
		if s.Code == "" || s.Hub != strings.TrimRight(hub, "/") {
			continue
		}

		if err := m.forgetRevision(s.Code); err != nil {
			return false, err
		}

		enrolled = true
	}

	return enrolled, nil
}

func (m *Manager) forgetRevision(code proof.Code) error {
	return m.editKept(code, func(k *Kept) {
		k.Revision = 0
		k.Asked = time.Time{}
	})
}

// Leave ends the user's enrollment. Those of device management stay.
func (m *Manager) Leave() error {
	h, err := m.Home()
	if err != nil {
		return err
	}

	states := m.States()
	defer m.invalidateStates()

	err = os.Remove(ownFile(h))

	switch {
	case !errors.Is(err, os.ErrNotExist):
		return err
	case len(states) > 0:
		return store.Refused("this machine is enrolled by %s", states[0].File).WithHint("ask the administrator of this machine")
	}

	return core.Errorf(core.NotFound, "this machine is not enrolled")
}
