package roster

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
)

// Memory caches the last lists, such as tools/list, of one version of a server in a file. It implements [gateway.Memory].
type Memory struct {
	home    store.Home
	project store.Project
	Name    core.Name
	Stamp   string
	version string // version is Stamp without the values of the user.
	place   string // place is the directory in which a global server works.
	getenv  func(string) string
	rules   Rules
	locked  *store.Locked // locked is nil for a linked server. Its author keeps changing the lists, so only Missed is stored.

	mu    sync.Mutex
	start Start
}

// Start describes how a server was started.
type Start struct {
	Entry     string   `json:"entry"` // Entry is the key of the server in its manifest.
	Remote    bool     `json:"remote,omitempty"`
	Variables []string `json:"variables,omitempty"` // Variables holds the names of the values that the environment can set.
}

// memoryFile is the content of the file.
type memoryFile struct {
	Start
	Values string                                  `json:"values"` // Values is the digest of the values that the server had.
	Missed bool                                    `json:"missed,omitempty"`
	Latest string                                  `json:"latest"` // Latest is the kind of client that listed tools last. Its lists are the fallback for other kinds.
	Lists  map[string]map[string][]json.RawMessage `json:"lists"`  // Lists is indexed by kind of client and method.

	Checks map[string]check `json:"checks,omitempty"` // Checks has the lists that need no start, by checkKey.
}

// check says when the server last gave a list, and under which conditions.
type check struct {
	Time       time.Time `json:"time"`
	Conditions string    `json:"conditions"`
}

func checkKey(kind, method string) string { return method + " " + kind }

const (
	maxRemembered = 8 << 20 // maxRemembered limits the bytes of the file.
	maxClients    = 8       // maxClients limits the kinds of clients in it.
	toolsList     = "tools/list"

	// maxAge limits how long a list is used without asking the server, since it can depend on files or a database.
	maxAge = 24 * time.Hour
)

func digest(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}

func (m *Memory) file() string {
	return filepath.Join(m.home.Dir, "cache", "lists", digest([]byte(m.project.Dir+"\n"+m.Name.String()+"\n"+m.version+m.place))+".json")
}

// valuesDigest returns the digest of the values with which the server starts. The choice of tools, refused permissions, sign-ins,
// and other profiles need no restart.
func (m *Memory) valuesDigest() string {
	stored, _ := m.home.Values(m.project, m.Name) // The start of the server reports the error.
	maps.DeleteFunc(stored, func(name string, _ store.Value) bool { return strings.Contains(name, ":") && name != values.Arguments })

	text, _ := json.Marshal(stored)

	for _, name := range slices.Sorted(maps.Keys(stored)) { // The stored entries of secrets have no text, so only the profile name distinguishes two profiles.
		text = append(text, stored[name].Profile...)
	}

	return digest(append(text, m.home.SecretsStamp(m.project, m.Name)...))
}

// read returns the content of the file and its text. The content is empty if the file is damaged, or if the values of the
// server have changed, since they can change its tools.
func (m *Memory) read() (*memoryFile, []byte) {
	current := m.valuesDigest()

	var r memoryFile

	text, err := store.ReadFile(m.file(), maxRemembered) //nolint:gocritic // Only mcpm writes this file.
	if err != nil || json.Unmarshal(text, &r) != nil || r.Values != current || r.Lists == nil {
		r = memoryFile{Values: current, Lists: map[string]map[string][]json.RawMessage{}}
	}

	if r.Checks == nil {
		r.Checks = map[string]check{}
	}

	return &r, text
}

// update changes the file. Errors only make the next start slower.
func (m *Memory) update(change func(*memoryFile)) {
	m.mu.Lock()
	defer m.mu.Unlock()

	r, before := m.read()
	change(r)

	var text bytes.Buffer

	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false) // Escaping would make cached items differ from the server's bytes.

	if e.Encode(r) != nil || text.Len() > maxRemembered || bytes.Equal(text.Bytes(), before) {
		return
	}

	if os.MkdirAll(filepath.Dir(m.file()), 0o700) == nil {
		_ = store.WriteFile(m.file(), text.Bytes(), 0o600)
	}
}

// Started notes how the server starts.
func (m *Memory) Started(start Start) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.start = start
}

// entry returns the key of the server in its manifest, or "" if it has never started.
func (m *Memory) entry() string {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.start.Entry == "" {
		r, _ := m.read()
		m.start = r.Start
	}

	return m.start.Entry
}

// revision returns a text that changes with what the guard lets pass.
func (m *Memory) revision() string {
	summary := m.rules.Summary(m.entry())
	return fmt.Sprint(m.rules.Revision(), summary.Accepted.UnixNano(), summary.Waiting)
}

// KnownTools implements [gateway.Memory].
func (m *Memory) KnownTools() []string { return m.rules.Summary(m.entry()).Tools }

// conditions returns the digest of what can change a list without making the earlier one unfit to show.
func (m *Memory) conditions(start Start, summary pins.Summary) string {
	stored, _ := m.home.Values(m.project, m.Name) // The start of the server reports the error.
	parts := []any{stored, m.rules.Revision(), summary.Accepted.UnixNano(), summary.Waiting}

	for _, name := range start.Variables {
		parts = append(parts, m.getenv(name))
	}

	text, _ := json.Marshal(parts)

	return digest(text)
}

// Recall returns a cached list. It must still pass the guard: the rules may have changed, or another session may have
// seen a changed definition. While the guard holds something back, the server starts, so that the user learns of it.
func (m *Memory) Recall(client json.RawMessage, method string) gateway.List {
	r, _ := m.read()
	kind := pins.Client(client)
	summary := m.rules.Summary(r.Entry)

	items := r.Lists[kind][method]
	if items == nil {
		items = r.Lists[r.Latest][method]
	}

	last := r.Checks[checkKey(kind, method)]
	current := items != nil && time.Since(last.Time).Abs() < maxAge && last.Conditions == m.conditions(r.Start, summary)

	if method == toolsList && items != nil {
		offered := m.rules.Offered(r.Entry, items)
		current = current && len(offered) == len(items)
		items = offered
	}

	if method != toolsList && (summary.TextsWait || summary.TextsAccepted.After(last.Time)) { // Only the running guard can judge other texts.
		items = nil
	}

	if items == nil && r.Missed {
		return gateway.List{Items: []json.RawMessage{}}
	}

	// A remote server can change at any time, and asking it takes no process.
	return gateway.List{Items: items, Current: current && items != nil && !r.Remote && !summary.Holds()}
}

// Record stores lists.
func (m *Memory) Record(client json.RawMessage, lists map[string]gateway.List) {
	kind := pins.Client(client)

	m.update(func(r *memoryFile) {
		r.Start = m.start

		if _, hasTools := lists[toolsList]; hasTools {
			r.Missed = false
			r.Latest = kind
		}

		if m.locked == nil {
			return
		}

		if r.Lists[kind] == nil {
			if len(r.Lists) >= maxClients {
				clear(r.Lists)
				clear(r.Checks)
			}

			r.Lists[kind] = map[string][]json.RawMessage{}
		}

		summary := m.rules.Summary(r.Entry)
		now := check{Time: time.Now(), Conditions: m.conditions(r.Start, summary)}

		for method, list := range lists {
			r.Lists[kind][method] = list.Items
			delete(r.Checks, checkKey(kind, method))

			if list.Current && !summary.Holds() {
				r.Checks[checkKey(kind, method)] = now
			}
		}
	})
}

// Missed records that the server did not answer in time.
func (m *Memory) Missed() { m.update(func(r *memoryFile) { r.Missed = true }) }
