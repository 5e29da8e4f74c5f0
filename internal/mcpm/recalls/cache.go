// Package recalls keeps what hubs say about vulnerabilities and recalls on a user's machine, and compares lockfiles with it.
// A hub learns nothing about installed servers. Without one, an audit asks OSV about their packages.
package recalls

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/rogpeppe/go-internal/lockedfile"
)

// These files are stored for each hub. All but stateFile are indexed databases, so starting a server reads only the records about
// it.
const (
	stateFile    = "state.json"
	recallsFile  = "recalls.db"
	heldFile     = "held.db"
	extractFile  = "extract.db"
	databaseFile = "osv.db"
)

// Cache is what this machine has from one hub.
type Cache struct {
	URL string
	dir string
}

// Dir returns the directory with the files of all hubs.
func Dir(h store.Home) string { return filepath.Join(h.Dir, "advisories") }

// Of returns what is kept of a hub. It does no I/O.
func Of(h store.Home, url string) Cache {
	url = strings.TrimRight(url, "/")
	sum := sha256.Sum256([]byte(url))

	return Cache{URL: url, dir: filepath.Join(Dir(h), hex.EncodeToString(sum[:8]))}
}

func (k Cache) path(name string) string { return filepath.Join(k.dir, name) }

// State is what is known about a hub's list of recalls.
type State struct {
	List    osv.RecallList  `json:"list"`              // List has no records. Its serial number is 0 if no list has arrived.
	Keys    string          `json:"keys,omitempty"`    // Keys changes when the serial number can no longer be trusted.
	Refused string          `json:"refused,omitempty"` // Refused says why the last list was not accepted.
	Copies  map[string]Copy `json:"copies,omitempty"`  // Copies is indexed by file.

	// The last regular request, which all processes of this machine share.
	Asked    time.Time `json:"asked,omitzero"`
	Answered bool      `json:"answered,omitempty"`
	Slow     bool      `json:"slow,omitempty"`   // The last request took too long to wait for, or is still open.
	Jitter   float64   `json:"jitter,omitempty"` // Jitter is the part of the interval by which the next request is early.
}

// Copy is a downloaded database.
type Copy struct {
	Digest string    `json:"digest"`
	At     time.Time `json:"at"`
}

// State returns the stored state, or an empty one if it cannot be read.
func (k Cache) State() (s State) {
	if text, err := store.ReadFile(k.path(stateFile), 1<<20); err != nil || json.Unmarshal(text, &s) != nil {
		return State{}
	}

	return s
}

// Change changes the state. Other processes wait meanwhile.
func (k Cache) Change(fn func(*State) error) error {
	if err := os.MkdirAll(k.dir, 0o700); err != nil {
		return writeError(err)
	}

	unlock, err := lockedfile.MutexAt(k.path("lock")).Lock()
	if err != nil {
		return writeError(err)
	}
	defer unlock()

	s := k.State()
	if err := fn(&s); err != nil {
		return err
	}

	return store.WriteCache(k.path(stateFile), core.JSON(s))
}

func writeError(err error) error {
	return core.Errorf(core.Unavailable, "cannot store advisories: %v", err).WithHint("check the permissions and the free space of MCPM_HOME")
}

// HasList reports whether a list of recalls was ever accepted.
func (s *State) HasList() bool { return s.List.Serial > 0 }

// StaleReason says why recalls of the hub may be missing, or returns "".
func (k Cache) StaleReason(now time.Time) string {
	s := k.State()
	switch {
	case s.Refused != "":
		return fmt.Sprintf("the list of recalls from %s was refused: %s; %s", k.URL, s.Refused, k.resetHint())
	case s.HasList() && now.After(s.List.Expires):
		return fmt.Sprintf("the list of recalls from %s expired on %s, so later recalls are missing; check your clock and your connection to the hub",
			k.URL, s.List.Expires.UTC().Format(time.DateOnly))
	}

	return ""
}

func (k Cache) resetHint() string {
	return "if the operator confirms that the hub was restored or set up again, run mcpm trust reset --registry " + k.URL
}

// Stamp changes when a database of the hub does.
func (k Cache) Stamp() (stamp string) {
	for _, name := range []string{recallsFile, extractFile, databaseFile} {
		if info, err := os.Stat(k.path(name)); err == nil {
			stamp += fmt.Sprint(name, info.ModTime().UnixNano(), info.Size())
		}
	}

	return stamp
}

// Database returns the path of the hub's copy of OSV, or "" if this machine has none.
func (k Cache) Database() string {
	if _, err := os.Stat(k.path(databaseFile)); err != nil {
		return ""
	}

	return k.path(databaseFile)
}
