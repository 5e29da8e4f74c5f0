package pins

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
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
	"github.com/rogpeppe/go-internal/lockedfile"
)

// Key identifies the server of a file. Each version has its own key, so that going back to an older one finds its
// trusted tools.
type Key struct {
	Server   string `json:"server"`
	Of       string `json:"of,omitempty"` // Of is the server that this alias stands for, if any.
	Version  string `json:"version"`
	Manifest string `json:"manifest"` // Manifest is the digest of its mcp.json.
	Project  string `json:"project"`
	Entry    string `json:"entry"` // Entry is the entry of servers in mcp.json.
	Kind     Kind   `json:"kind,omitempty"`
}

// File has the known definitions of one kind, for one server.
type File struct {
	Key
	Complete bool               `json:"complete"` // Complete means that the full list was recorded once, so an unknown tool is new.
	Clients  []string           `json:"clients,omitempty"`
	Setups   []string           `json:"setups,omitempty"` // Setups holds the user's choices with which all tools were seen.
	Pins     map[string]Pin     `json:"tools"`
	Waiting  map[string]Waiting `json:"waiting,omitempty"`
	Texts    map[string]string  `json:"texts,omitempty"` // Texts has files of skills, by digest.

	others    []*File // others has the files of other versions, for tools that this version does not know.
	declared  map[string]Declared
	toolNames func() []string // toolNames returns the names of the server's tools, which its texts may mention.
	Session   `json:"-"`
	changed   bool
}

// Store reads and writes the file of one key.
type Store struct {
	path     string
	key      Key
	declared map[string]Declared
	session  Session
}

// Session has the circumstances under which a server says something.
type Session struct {
	Client string // Client is the kind of client; see [Client].
	Setup  string // Setup changes with the user's values, arguments, and permissions.
	Locked bool   // Locked means that the server runs on this machine, from the files of the lockfile.
	Strict bool   // Strict means that every change waits for the user.
	Source Source

	// Decided says by digest whether the owner of a hosted endpoint has accepted a definition that was held back for any member.
	Decided map[string]bool
}

// Source says how a definition was found, which decides about one that is not known yet.
type Source int

// The sources.
const (
	Listed     Source = iota // It is new if the list was seen before.
	Requested                // The client asked for it by name, so this is its first use.
	Unexpected               // It contradicts another definition.
)

// In returns the store for a session.
func (s *Store) In(session Session) *Store {
	c := *s
	c.session = session

	return &c
}

// OfKind returns the store for another kind of the same server. Manifests declare only tools in full.
func (s *Store) OfKind(kind Kind) *Store {
	if kind == s.key.Kind {
		return s
	}

	key := s.key
	key.Kind = kind

	return Open(filepath.Dir(s.path), key, nil).In(s.session)
}

const (
	maxFile  = 32 << 20 // maxFile is in bytes.
	maxTools = 10_000   // maxTools limits the different definitions in one file.
)

// Open returns the store of a key in a directory. declared has the tools in the manifest.
func Open(dir string, key Key, declared map[string]Declared) *Store {
	parts := []string{key.Server, key.Manifest, key.Project, key.Entry}
	if key.Kind != Tools {
		parts = append(parts, string(key.Kind))
	}

	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))

	return &Store{path: filepath.Join(dir, hex.EncodeToString(sum[:12])+".json"), key: key, declared: declared}
}

// Key returns the key of the store.
func (s *Store) Key() Key { return s.key }

// Closed reports whether the manifest has full definitions. If it does, a tool that it omits is blocked as undeclared.
func (s *Store) Closed() bool { return declaresDefinitions(s.declared) }

// Stamp returns a value that changes when a file of the server does, of any kind.
func (s *Store) Stamp() string {
	var b strings.Builder

	for _, kind := range Kinds() {
		if info, err := os.Stat(s.OfKind(kind).path); err == nil {
			fmt.Fprintln(&b, kind, info.ModTime().UnixNano(), info.Size())
		}
	}

	return b.String()
}

// Trusted returns a value that changes when the user accepts a definition of the server, of any kind.
func (s *Store) Trusted() string {
	var b strings.Builder

	for _, kind := range Kinds() {
		f, err := s.OfKind(kind).Read()
		if err != nil {
			continue // Nothing in it is trusted.
		}

		for _, name := range slices.Sorted(maps.Keys(f.Pins)) {
			if f.Pins[name].From == FromPerson {
				b.WriteString(f.Pins[name].Digest)
			}
		}
	}

	return digest([]byte(b.String()))
}

// RecordAbsent records an empty definition if there is none of its name yet, so that a later text counts as a change. Nothing
// waits for the user while it is absent.
func (s *Store) RecordAbsent(raw json.RawMessage, now time.Time) error {
	item, err := s.key.Kind.Read(raw)
	if err != nil {
		return err
	}

	return s.update(func(f *File) error {
		if !f.knows(item) {
			f.pin(item, FromFirstUse, now)
		}

		if _, waits := f.Waiting[item.Name]; waits {
			delete(f.Waiting, item.Name)
			f.changed = true
		}

		return nil
	})
}

// Read returns the known tools, or an empty file. It returns an Invalid error if the file is damaged.
func (s *Store) Read() (*File, error) {
	f, err := readFile(s.path)
	if err != nil {
		return nil, err
	}

	if f == nil {
		f = &File{}
	}

	f.Key = s.key
	f.Session = s.session
	f.declared = s.declared
	f.toolNames = sync.OnceValue(s.toolNames)

	return f, nil
}

func (s *Store) toolNames() []string {
	names := slices.Collect(maps.Keys(s.declared))

	if f, _ := readFile(s.OfKind(Tools).path); f != nil { // Without the names, a text that mentions a tool is only more likely to wait.
		names = slices.AppendSeq(names, maps.Keys(f.Pins))
	}

	return names
}

func damagedError(path string, err error) error {
	return core.Errorf(core.Invalid, "%s is damaged: %v", path, err).WithHint("remove it; the next use records the current tools")
}

func readFile(path string) (*File, error) {
	data, err := store.ReadFile(path, maxFile)
	if err != nil {
		return nil, err
	}

	if data == nil {
		return nil, nil
	}

	return parse(path, data)
}

func parse(path string, data []byte) (*File, error) {
	f := &File{}
	if err := json.Unmarshal(data, f); err != nil {
		return nil, damagedError(path, err)
	}

	for name, p := range f.Pins {
		if digest(p.Definition) != p.Digest {
			var b []byte // Definitions are stored indented, so they must be made canonical again to match their digests.
			if t, err := read(p.Definition, f.Kind.storedName()); err == nil {
				b = t.Definition
			}

			if digest(b) != p.Digest {
				return nil, damagedError(path, fmt.Errorf("the definition of %q does not match its digest", name))
			}

			p.Definition = b
			f.Pins[name] = p
		}
	}

	for name, w := range f.Waiting {
		if t, err := read(w.Definition, f.Kind.storedName()); err == nil {
			w.Definition = t.Definition
			f.Waiting[name] = w
		}
	}

	return f, nil
}

// Verdicts is the result of Judge.
type Verdicts struct {
	Blocked map[string]string // Blocked has the reason for each blocked definition, by name.
	Passed  map[string]string // Passed describes each change that passes without the user, the first time that it does.
	First   bool              // First means that no complete list was known before.
}

// Judge compares the definitions that a server listed, and records new ones. complete says that the list is complete.
func (s *Store) Judge(items []Item, complete bool, now time.Time) (verdicts Verdicts, err error) {
	others := sync.OnceValues(s.others)
	err = s.update(func(f *File) error {
		verdicts = Verdicts{Blocked: map[string]string{}, Passed: map[string]string{}, First: complete && !f.Complete}

		if err := f.loadOthers(items, others); err != nil {
			return err
		}

		for _, t := range items {
			f.judge(t, now, verdicts)
		}

		if complete {
			f.recordCompleteList(items)
		}

		return nil
	})

	return verdicts, err
}

// loadOthers reads the files of other versions, if one of the items is not known in this one.
func (f *File) loadOthers(items []Item, others func() ([]*File, error)) (err error) {
	if slices.ContainsFunc(items, func(t Item) bool { return !f.knows(t) }) {
		f.others, err = others()
	}

	return err
}

// Preview returns the file as it would be after the server listed some definitions, without storing it.
func (s *Store) Preview(items []Item, now time.Time) (*File, error) {
	f, err := s.Read()
	if err != nil {
		return nil, err
	}

	f.initMaps()
	clear(f.Waiting)

	if err := f.loadOthers(items, s.others); err != nil {
		return nil, err
	}

	ignored := Verdicts{Blocked: map[string]string{}, Passed: map[string]string{}}
	for _, t := range items {
		f.judge(t, now, ignored)
	}

	return f, nil
}

// recordCompleteList records that tools is the complete list for the current client and setup. It forgets blocked tools that the server no
// longer lists.
func (f *File) recordCompleteList(tools []Item) {
	if !f.Complete || !f.Covers(f.Client) {
		f.Complete = true
		f.Clients = append(f.Clients, f.Client)
		f.changed = true
	}

	if f.Setup != "" && len(f.Setups) < maxSetups && !slices.Contains(f.Setups, f.Setup) {
		f.Setups = append(f.Setups, f.Setup)
		f.changed = true
	}

	for name := range f.Waiting {
		if !slices.ContainsFunc(tools, func(t Item) bool { return t.Name == name }) {
			delete(f.Waiting, name)
			f.changed = true
		}
	}
}

// update changes the file under its lock, so that concurrent programs take turns. It does not write unchanged files.
func (s *Store) update(fn func(*File) error) error {
	f, err := s.Read()
	if err != nil {
		return err
	}

	f.initMaps()

	if err := fn(f); err != nil {
		return err
	}

	if !f.changed {
		return nil
	}

	if err := os.MkdirAll(filepath.Dir(s.path), 0o700); err != nil {
		return err
	}

	unlock, err := lockedfile.MutexAt(s.path + ".lock").Lock()
	if err != nil {
		return err
	}
	defer unlock()

	if f, err = s.Read(); err != nil { // The file is read again, since another process may have changed it before the lock was taken.
		return err
	}

	f.initMaps()

	if err := fn(f); err != nil {
		return err
	}

	if !f.changed {
		return nil
	}

	if n := len(f.Pins) + len(f.Waiting); n > maxTools {
		return fmt.Errorf("it listed %d different %ss since it was first used; at most %d are kept", n, f.Kind.Noun(), maxTools)
	}

	text, err := json.MarshalIndent(f, "", " ")
	if err != nil {
		return err
	}

	if len(text) >= maxFile {
		return fmt.Errorf("the definitions of its %ss have %d bytes; at most %d are kept", f.Kind.Noun(), len(text), maxFile)
	}

	return store.WriteFile(s.path, append(text, '\n'), 0o600)
}

func (f *File) initMaps() {
	if f.Pins == nil {
		f.Pins = map[string]Pin{}
	}

	if f.Waiting == nil {
		f.Waiting = map[string]Waiting{}
	}

	if f.Texts == nil {
		f.Texts = map[string]string{}
	}
}

// Accept trusts blocked definitions, by name and digest. Definitions that changed since they were shown stay blocked,
// and are returned. With varying, the parts that changed may change again.
func (s *Store) Accept(shown map[string]string, varying bool, now time.Time) (changed []string, err error) {
	err = s.update(func(f *File) error {
		changed = nil

		for _, name := range slices.Sorted(maps.Keys(shown)) {
			w, waits := f.Waiting[name]
			if !waits || w.Digest != shown[name] {
				changed = append(changed, name)
				continue
			}

			f.accept(Item{Name: name, Definition: w.Definition, Digest: w.Digest}, varying, now)
		}

		return nil
	})

	return changed, err
}

// Of returns the stores of tools below dir for a server of a project, one for each entry that has run, in the version with the given manifest digest.
func Of(dir, server, project, manifest string) ([]*Store, error) {
	list, err := readMatchingFiles(dir, func(k Key) bool { return k.Server == server && k.Project == project && k.Manifest == manifest })

	var out []*Store

	for _, f := range list {
		key := f.Key
		key.Kind = Tools

		if !slices.ContainsFunc(out, func(s *Store) bool { return s.key.Entry == key.Entry }) {
			out = append(out, Open(dir, key, nil))
		}
	}

	return out, err
}

// others returns the known tools of other versions of the server in its project, for all entries, since a new version
// may rename its entry.
func (s *Store) others() ([]*File, error) {
	return readMatchingFiles(filepath.Dir(s.path), func(k Key) bool {
		return k.Server == s.key.Server && k.Of == s.key.Of && k.Project == s.key.Project && k.Kind == s.key.Kind && k.Manifest != s.key.Manifest
	})
}

// readMatchingFiles reads the files below dir with a matching key.
func readMatchingFiles(dir string, fits func(Key) bool) ([]*File, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}

	if err != nil {
		return nil, err
	}

	var out []*File

	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), ".json") {
			continue
		}

		path := filepath.Join(dir, e.Name())

		data, err := store.ReadFile(path, maxFile) //nolint:gocritic // Only mcpm writes this file.
		if err != nil {
			return nil, err
		}

		var k Key
		if err := json.Unmarshal(data, &k); data != nil && err != nil {
			return nil, damagedError(path, err)
		}

		if data == nil || !fits(k) {
			continue
		}

		f, err := parse(path, data)
		if err != nil {
			return nil, err
		}

		out = append(out, f)
	}

	return out, nil
}

// Decline records that the user does not want to be asked about blocked definitions again.
func (s *Store) Decline(shown map[string]string) error {
	return s.update(func(f *File) error {
		for name, digest := range shown {
			if w, waits := f.Waiting[name]; waits && w.Digest == digest {
				w.Declined = true
				f.Waiting[name] = w
				f.changed = true
			}
		}

		return nil
	})
}
