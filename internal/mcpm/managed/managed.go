// Package managed keeps the signed configurations of the organizations and operators with which this machine is enrolled, and
// applies them. A configuration can only restrict servers: values that give access wait until the user has seen them.
package managed

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// FileVariable names an additional enrollment file. The system's file still applies, so that users cannot bypass it.
const FileVariable = "MCPM_ENROLLMENT"

const (
	readEvery = time.Second // readEvery limits how often the files are read, so that they do not slow down tool calls.
	maxFile   = 16 << 20    // A full list of approved servers must fit.
)

// Manager has the enrollments of this machine. It is safe for concurrent use.
type Manager struct {
	Home   func() (store.Home, error)
	Files  []string // Files are the enrollment files of device management. They need not exist, and may be "".
	Named  string   // Named is the value of FileVariable. That file must exist.
	Former Former
	Now    func() time.Time
	Report progress.Reporter

	// Client returns the client of a hub, which sends no credential.
	Client func(hub string) (*wire.Client, error)
	// Personal is like Client, with the user's credential if there is one.
	Personal func(hub string) (*wire.Client, error)
	// Root returns the trust root of a hub. With a client, it asks for newer versions first.
	Root func(ctx context.Context, hub string, c *wire.Client) (*proof.Root, error)

	updating sync.Mutex
	warned   sync.Map

	mu     sync.Mutex
	readAt time.Time
	states []*State
	stamp  string
	given  bool      // The states come from Use, and not from files.
	tried  time.Time // tried is when this process last asked the hubs.
}

// State is one enrollment with its configuration. It is not changed after it was read.
type State struct {
	proof.Enrollment
	File   string
	Own    bool          // Own means that the user enrolled the machine, and may leave again.
	Issued *proof.Issued // Issued is nil if there is no valid configuration.
	Err    error         // Err says why Issued is nil.
	Kept   Kept

	live bool // The hub checks each request, so there is no grace period.
}

// Kept is what this machine stores for an enrollment.
type Kept struct {
	Envelope json.RawMessage `json:"envelope,omitempty"`
	Revision int64           `json:"revision,omitempty"` // Revision prevents rollbacks, even after the key that signed Envelope was revoked.
	Asked    time.Time       `json:"asked,omitzero"`
	Failure  string          `json:"failure,omitempty"` // Failure says why the last request failed.

	// OwnCode is made up by this machine. With it, the machine stays enrolled when the enrollment code is replaced.
	OwnCode proof.Code `json:"ownCode,omitempty"`
}

// Credential returns the enrollment with the machine's own code, once the hub has confirmed that code.
func (s *State) Credential() proof.Enrollment {
	e := s.Enrollment
	if s.Issued != nil && s.Issued.Machine == s.Kept.OwnCode.Digest() {
		e.Code = s.Kept.OwnCode
	}

	return e
}

func ownFile(h store.Home) string { return h.Path("managed", "enrollment.json") }

func keptFile(h store.Home, code proof.Code) string {
	return h.Path("managed", store.ShortHash(string(code))+".json")
}

// States returns the enrollments, those of device management first. It uses no network.
func (m *Manager) States() []*State {
	m.mu.Lock()
	defer m.mu.Unlock()

	if !m.given && time.Since(m.readAt) >= readEvery {
		m.states = m.read()
		m.readAt = time.Now()
		m.stamp = m.stampOf(m.states)
	}

	return m.states
}

// invalidateStates makes the next call read the files.
func (m *Manager) invalidateStates() {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.readAt = time.Time{}
}

func (m *Manager) read() (states []*State) {
	h, homeErr := m.Home()

	files := append(slices.Clone(m.Files), m.formerFile(), m.Named)
	if homeErr == nil {
		files = append(files, ownFile(h))
	}

	for _, file := range files {
		if file == "" {
			continue
		}

		text, err := store.ReadFile(file, maxFile)
		if text == nil && err == nil && file != m.Named {
			continue
		}

		s := &State{File: file, Own: homeErr == nil && file == ownFile(h), Err: err}
		if err == nil {
			s.Enrollment, s.Err = parseEnrollment(text, file)
		}

		switch {
		case s.Err != nil:
		case slices.ContainsFunc(states, func(other *State) bool { return other.Code == s.Code }):
			continue
		case homeErr != nil:
			s.Err = homeErr
		default:
			s.Issued, s.Err = m.verifyStored(h, s)
		}

		states = append(states, s)
	}

	return states
}

func parseEnrollment(data []byte, file string) (e proof.Enrollment, err error) {
	text, err := input.Text(data)
	if err == nil {
		err = input.Nested(text)
	}

	if err == nil {
		text, err = input.PlainJSON(text)
	}

	if err != nil || json.Unmarshal(text, &e) != nil || e.Code.Origin() == "" || !store.IsHub(e.Hub) {
		return proof.Enrollment{}, core.Errorf(core.Invalid, `%s is missing, or is not {"hub": URL, "code": CODE}`, file)
	}

	if e.Hub, err = store.ParseRegistry(e.Hub, file); err != nil {
		return proof.Enrollment{}, err
	}

	return e, nil
}

// verifyStored verifies the stored configuration of an enrollment, unless this process has already done so. The caller holds m.mu.
func (m *Manager) verifyStored(h store.Home, s *State) (*proof.Issued, error) {
	s.Kept = readKept(h, s.Code)
	if s.Kept.Envelope == nil {
		return nil, core.Errorf(core.NotFound, "they have not arrived yet")
	}

	for _, old := range m.states {
		if old.Enrollment == s.Enrollment && old.Issued != nil && bytes.Equal(old.Kept.Envelope, s.Kept.Envelope) {
			return old.Issued, nil
		}
	}

	root, err := m.Root(context.Background(), s.Hub, nil)
	if err != nil {
		return nil, err
	}

	issued, err := root.OpenConfiguration(s.Kept.Envelope, s.Code)
	if err == nil {
		err = checkNotOlder(issued, s.Kept)
	}

	if err != nil {
		return nil, err
	}

	return issued, nil
}

// readKept returns nothing for a damaged file, so that the next request replaces it.
func readKept(h store.Home, code proof.Code) (k Kept) {
	if text, err := store.ReadFile(keptFile(h, code), maxFile); err != nil || input.Unmarshal(text, &k) != nil {
		return Kept{}
	}

	return k
}

func checkNotOlder(issued *proof.Issued, k Kept) error {
	if issued.Position() < k.Revision {
		return proof.Broken("revision %d is older than revision %d, which this machine already had", issued.Position(), k.Revision).
			WithHint("if the operator confirms that the hub was restored or rolled back, run mcpm trust reset")
	}

	return nil
}

// Source names who sets the configuration, as far as that is known.
func (s *State) Source() string {
	switch {
	case s.Issued != nil:
		return s.Issued.Source
	case s.Hub != "":
		return s.Hub
	}

	return s.File
}

// Until returns the end of the grace period. Issued must not be nil.
func (s *State) Until() time.Time { return s.Issued.IssuedAt.Add(s.Issued.Configuration.Grace()) }

// Warns reports whether its rules are only reported.
func (s *State) Warns() bool { return s.Issued != nil && s.Issued.Configuration.Warns() }

// Trouble returns why the configuration cannot be used, or nil. A clock that was set far back does not extend the grace period.
func (s *State) Trouble(now time.Time) *core.Error {
	var e *core.Error

	switch {
	case s.live:
		return nil
	case s.Code == "":
		return store.Refused("the enrollment of this machine cannot be read: %v", s.Err).WithHint("correct the file, or ask the administrator of this machine")
	case s.Issued == nil:
		e = store.Refused("this machine is enrolled with %s by %s, but has no valid rules: %v", s.Hub, s.File, s.Err)
	case now.Sub(s.Issued.IssuedAt).Abs() > s.Issued.Configuration.Grace():
		c := s.Issued.Configuration
		e = store.Refused("%s", c.Violation(proof.RuleGrace, fmt.Sprintf("this machine last got its rules on %s, and may only go %s without them",
			proof.ShowTime(s.Issued.IssuedAt), c.GraceText())))
	default:
		return nil
	}

	if s.Kept.Failure != "" {
		e.Message += "; the last request failed: " + s.Kept.Failure
	}

	return e.WithHint("connect to %s, check the clock, and run mcpm rules sync", s.Hub)
}

// Configurations returns the valid configurations that are enforced, or those that only warn.
func (m *Manager) Configurations(warning bool) (list []*proof.Configuration) {
	for _, s := range m.States() {
		if s.Issued != nil && s.Warns() == warning {
			list = append(list, s.Issued.Configuration)
		}
	}

	return list
}

// Collectors returns the addresses to which the rules of this machine send its calls.
func (m *Manager) Collectors() (addresses []string) {
	for _, s := range m.States() {
		if s.Issued != nil && s.Issued.Collector != "" && !slices.Contains(addresses, s.Issued.Collector) {
			addresses = append(addresses, s.Issued.Collector)
		}
	}

	return addresses
}

// CodeFor returns the code of an enrollment that the hub at an address has confirmed, or "".
func (m *Manager) CodeFor(hub string) proof.Code {
	for _, s := range m.States() {
		if s.Issued != nil && s.Hub == strings.TrimRight(hub, "/") {
			return s.Credential().Code
		}
	}

	return ""
}

// Policies returns the rules of Configurations about the origin of versions.
func (m *Manager) Policies(warning bool) (list []*proof.Policy) {
	for _, c := range m.Configurations(warning) {
		for _, p := range c.Policies {
			list = append(list, &p.Policy)
		}
	}

	return list
}

// Stamp returns a text that changes with the rules. It is "" on a machine that is not enrolled.
func (m *Manager) Stamp() string {
	m.States()

	m.mu.Lock()
	defer m.mu.Unlock()

	return m.stamp
}

func (m *Manager) stampOf(states []*State) string {
	var b strings.Builder

	for _, s := range states {
		fmt.Fprintln(&b, s.File, s.Code.Digest(), s.Trouble(m.Now()) == nil, len(m.accepted()))

		if s.Issued != nil {
			fmt.Fprintln(&b, s.Issued.Position(), store.ShortHash(string(s.Issued.Rules)))
		}

		if s.Issued != nil && s.Issued.Configuration.RequiresApproval() { // Approvals change without a new revision, and expire at the end of a day.
			fmt.Fprintln(&b, store.ShortHash(string(s.Kept.Envelope)), m.Now().UTC().Format(time.DateOnly))
		}
	}

	return b.String()
}

// warn prints each warning once.
func (m *Manager) warn(format string, args ...any) {
	text := progress.Clean(fmt.Sprintf(format, args...))
	if _, told := m.warned.LoadOrStore(text, true); !told {
		m.Report.Warnf("%s", text)
	}
}
