// Package history keeps earlier states of a project. Each change of its mcp.json and lockfile creates a generation that
// can be restored. Generations are stored in MCPM_HOME, outside the project.
package history

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest/workspace"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
)

const (
	// Kept is the number of generations per project; older ones are deleted.
	Kept    = 50
	maxFile = 2*store.MaxLock + 8<<20 // maxFile is the maximum size of a generation: both files, escaped.
)

// Generation is the state of a project after a change. Missing files are nil.
type Generation struct {
	Number   int       `json:"number"`
	From     int       `json:"from,omitempty"` // From is the previous generation.
	At       time.Time `json:"at"`
	Why      string    `json:"why"` // Why is the command that created it.
	Manifest *string   `json:"manifest"`
	Lock     *string   `json:"lock"`

	Members map[string]Member `json:"members,omitempty"` // Members holds the members of a workspace, by directory.

	Hosts   *hostconfig.Selection `json:"hosts,omitempty"` // Hosts is nil in generations of earlier releases.
	Entries []hostconfig.Entry    `json:"entries,omitempty"`
}

// Member has the files of a workspace member. Missing files are nil.
type Member struct {
	Manifest *string `json:"manifest"`
	Lock     *string `json:"lock,omitempty"`
}

// Log has the generations of a project. To change it, hold store.Home.Guard of the project.
type Log struct {
	dir  string
	home store.Home
}

// Of returns the log of a project, or of its workspace.
func Of(h store.Home, p store.Project) Log {
	sum := sha256.Sum256([]byte(p.Owner().Dir))
	return Log{home: h, dir: filepath.Join(h.Dir, "history", hex.EncodeToString(sum[:8]))}
}

// snapshot reads a project's files into a generation. It fails with TooLarge if they exceed the limit.
func (l Log) snapshot(p store.Project) (Generation, error) {
	var (
		g   Generation
		err error
	)

	total := 0
	read := func(path string) *string {
		b, e := store.ReadFile(path, store.MaxLock)
		if e != nil && err == nil {
			err = e
		}

		total += len(b)

		if b == nil {
			return nil
		}

		text := string(b)

		return &text
	}
	g.Manifest = read(p.Manifest())
	g.Lock = read(p.Lock())

	dirs, e := workspace.Members(p.Dir)
	if e != nil {
		dirs = nil
	}

	for _, dir := range dirs {
		member := store.Project{Dir: filepath.Join(p.Dir, filepath.FromSlash(dir)), Root: p.Dir}

		if g.Members == nil {
			g.Members = map[string]Member{}
		}

		g.Members[dir] = Member{Manifest: read(member.Manifest()), Lock: read(member.OwnLock())}
	}

	if chosen, e := hostconfig.ReadSelection(l.home, p); e == nil { // Commands that change the applications report this error.
		g.Hosts = &chosen
	}

	g.Entries = hostconfig.Entries(l.home, p)

	if err == nil && total > maxFile/2 {
		err = core.Errorf(core.TooLarge, "the files of %s have %d bytes; the limit for a generation is %d", p.Dir, total, maxFile/2)
	}

	return g, err
}

func same(a, b *string) bool {
	if a == nil || b == nil {
		return a == b
	}

	return *a == *b
}

func (g Generation) same(o Generation) bool {
	return same(g.Manifest, o.Manifest) && same(g.Lock, o.Lock) && maps.EqualFunc(g.Members, o.Members, func(a, b Member) bool {
		return same(a.Manifest, b.Manifest) && same(a.Lock, b.Lock)
	})
}

// numbers returns the numbers of the generations, oldest first.
func (l Log) numbers() ([]int, error) {
	entries, err := os.ReadDir(l.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	if err != nil {
		return nil, errCannotSave(err)
	}

	var out []int

	for _, e := range entries {
		if n, err := strconv.Atoi(strings.TrimSuffix(e.Name(), ".json")); err == nil && n > 0 {
			out = append(out, n)
		}
	}

	slices.Sort(out)

	return out, nil
}

// List returns all generations, oldest first.
func (l Log) List() ([]Generation, error) {
	numbers, err := l.numbers()
	if err != nil {
		return nil, err
	}

	out := make([]Generation, 0, len(numbers))
	for _, n := range numbers {
		g, err := l.Read(n)
		if err != nil {
			return nil, err
		}

		out = append(out, *g)
	}

	return out, nil
}

// Read returns a generation. It fails with NotFound if it does not exist, and with Integrity if it is damaged.
func (l Log) Read(n int) (*Generation, error) {
	path := l.path(n)

	data, err := store.ReadFile(path, maxFile) //nolint:gocritic // Only mcpm writes this file.
	if err != nil {
		return nil, err
	}

	if data == nil {
		return nil, core.Errorf(core.NotFound, "generation %d does not exist", n).WithHint("to list the last %d: mcpm rollback --list", Kept)
	}

	g := new(Generation)
	if err := json.Unmarshal(data, g); err != nil || g.Number != n {
		return nil, core.Errorf(core.Integrity, "%s is damaged", path).WithHint("delete it; you can still restore other generations")
	}

	return g, nil
}

// Current returns the number of the current generation, or 0.
func (l Log) Current() (int, error) {
	data, err := store.ReadFile(filepath.Join(l.dir, "current"), 32)
	if err != nil {
		return 0, err
	}

	if data == nil {
		return 0, nil
	}

	n, err := strconv.Atoi(string(bytes.TrimSpace(data)))
	if err != nil || n < 1 {
		return 0, core.Errorf(core.Integrity, "%s is damaged: %q is not a number", filepath.Join(l.dir, "current"), data).WithHint("delete it")
	}

	return n, nil
}

// Note creates a generation from the current files and returns its number, unless the current generation has the same
// files. Commands call it first to record manual changes.
func (l Log) Note(p store.Project, at time.Time, why string) (int, error) {
	return l.note(p, at, why, 0)
}

// Finish records the applications that a command chose for servers, after it changed them. began is the generation before
// the command. If the command changed nothing else, the choice becomes a generation.
func (l Log) Finish(p store.Project, at time.Time, why string, began int) error {
	_, err := l.note(p, at, why, began)
	return err
}

// note creates a generation if the files have changed. If only the applications have changed, it updates the current generation,
// unless its number is frozen: then it creates a new one.
func (l Log) note(p store.Project, at time.Time, why string, frozen int) (int, error) {
	now, err := l.snapshot(p.Owner())
	if err != nil {
		return 0, err
	}

	current, err := l.Current()
	if err != nil {
		return 0, err
	}

	if current > 0 {
		g, err := l.Read(current)
		if err == nil && g.same(now) {
			if reflect.DeepEqual(g.Hosts, now.Hosts) && (current == frozen || reflect.DeepEqual(g.Entries, now.Entries)) {
				return current, nil
			}

			g.Hosts = now.Hosts
			g.Entries = now.Entries

			if current != frozen {
				return current, l.write(*g)
			}
		}

		if err != nil && core.KindOf(err) != core.NotFound && core.KindOf(err) != core.Integrity {
			return 0, err
		}
	}

	now.From = current
	now.At = at
	now.Why = why

	return l.add(now)
}

// Witness records changes made without mcpm, before a command changes the project: the initial state, or manual
// changes.
func (l Log) Witness(p store.Project, at time.Time) error {
	why := "changed by hand"

	if current, err := l.Current(); err != nil {
		return err
	} else if current == 0 {
		why = "the beginning"
	}

	_, err := l.Note(p, at, why)

	return err
}

func (l Log) add(g Generation) (int, error) {
	numbers, err := l.numbers()
	if err != nil {
		return 0, err
	}

	g.Number = 1
	if len(numbers) > 0 {
		g.Number = numbers[len(numbers)-1] + 1
	}

	if err := l.write(g); err != nil {
		return 0, err
	}

	if err := l.Use(g.Number); err != nil {
		return 0, err
	}

	for _, old := range numbers[:max(0, len(numbers)+1-Kept)] {
		if err := os.Remove(l.path(old)); err != nil {
			return 0, errCannotSave(err)
		}
	}

	return g.Number, nil
}

func (l Log) write(g Generation) error {
	data, err := json.Marshal(g)
	if err != nil {
		return err
	}

	return store.WriteFile(l.path(g.Number), data, 0o600)
}

// Use sets the current generation of the project.
func (l Log) Use(n int) error {
	return store.WriteFile(filepath.Join(l.dir, "current"), fmt.Appendln(nil, n), 0o600)
}

// Before returns the generation before the current one. After a rollback, this is not always the one with the previous
// number. It fails with NotFound if there is none.
func (l Log) Before() (*Generation, error) {
	current, err := l.Current()
	if err != nil {
		return nil, err
	}

	if g, err := l.Read(current); err == nil && g.From > 0 && g.From < current {
		if from, err := l.Read(g.From); core.KindOf(err) != core.NotFound {
			return from, err
		}
	}

	numbers, err := l.numbers()
	if err != nil {
		return nil, err
	}

	for _, n := range slices.Backward(numbers) {
		if n < current {
			return l.Read(n)
		}
	}

	return nil, core.Errorf(core.NotFound, "nothing to undo").WithHint("mcpm rollback --list")
}

func (l Log) path(n int) string { return filepath.Join(l.dir, strconv.Itoa(n)+".json") }

func errCannotSave(err error) error {
	return core.Errorf(core.Unavailable, "cannot save the history of this project: %v", err).WithHint("check the permissions of MCPM_HOME").WithCause(err)
}

// Move gives the generations of a project to its new path. They replace those of a deleted project at that path.
func Move(h store.Home, m store.Move) error {
	from := Of(h, store.Project{Dir: m.From}).dir
	to := Of(h, store.Project{Dir: m.To}).dir

	if store.Missing(from) {
		return nil
	}

	if err := os.RemoveAll(to); err != nil { //nolint:forbidigo // No server can write here.
		return err
	}

	return atomicfile.Move(from, to)
}
