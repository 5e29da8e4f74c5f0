// Package audit is the log of the guard's decisions: lines of JSON in files that only their owner can read. They
// contain names, sizes and times, but no values. Several programs may write at once.
package audit

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/rogpeppe/go-internal/lockedfile"
)

// Entry is one line of the log: a message, and what the guard decided about it.
type Entry struct {
	Time      time.Time `json:"time"`
	Server    string    `json:"server"`
	Version   string    `json:"version,omitempty"`
	Tool      string    `json:"tool,omitempty"`
	Decision  string    `json:"decision"` // Decision is one of the constants below.
	Reason    string    `json:"reason,omitempty"`
	Direction string    `json:"direction"` // Direction is "call" from the client, "result" or "list" from the server.
	BytesIn   int       `json:"bytesIn"`
	BytesOut  int       `json:"bytesOut"`
	Millis    float64   `json:"millis,omitempty"`
}

const (
	Allowed  = "allowed"
	Asked    = "asked"    // The user is asked, and the client repeats the call with the answer.
	Denied   = "denied"   // The call did not reach the server, or its answer did not reach the client.
	Failed   = "failed"   // The server ended before it answered.
	Canceled = "canceled" // The client canceled the call, or the session ended.
	Blocked  = "blocked"  // A tool or another definition was held back.
	Passed   = "passed"   // A definition changed, and needed no answer of the user.
	Masked   = "masked"   // The message was forwarded without a secret.
	Recorded = "recorded" // The tools were seen for the first time.
	Accepted = "accepted" // The user accepted a tool.
)

// Refusal reports whether something was blocked.
func (e Entry) Refusal() bool { return e.Decision == Denied || e.Decision == Blocked }

const (
	name     = "guard.jsonl"
	maxSize  = 5 << 20 // maxSize limits the bytes of one file.
	maxFiles = 5
	maxText  = 300 // maxText limits the bytes of a name or a reason.
)

// DirIn returns the directory of the log in mcpm's home.
func DirIn(home string) string { return filepath.Join(home, "log") }

// Log writes entries to files in a directory. It does nothing if Dir is empty.
type Log struct {
	Dir string

	mu sync.Mutex
	f  *os.File
}

// Write appends one entry to the file.
func (l *Log) Write(e Entry) error {
	if l == nil || l.Dir == "" {
		return nil
	}

	e.Time = e.Time.UTC().Truncate(time.Millisecond)
	e.Tool = human.Shorten(e.Tool, maxText)
	e.Reason = human.Shorten(e.Reason, maxText)

	line, err := json.Marshal(e)
	if err != nil {
		return err
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.open(); err != nil {
		return err
	}

	_, err = l.f.Write(append(line, '\n')) // A single write cannot be mixed with other lines.

	return err
}

// open opens the current file, which another program may have rotated.
func (l *Log) open() error {
	path := filepath.Join(l.Dir, name)

	now, err := os.Stat(path)
	if l.f != nil {
		if mine, e := l.f.Stat(); err == nil && e == nil && os.SameFile(now, mine) && now.Size() < maxSize {
			return nil
		}

		_ = l.f.Close() // Writes are unbuffered, so a failed Close loses nothing.
		l.f = nil
	}

	if err := os.MkdirAll(l.Dir, 0o700); err != nil {
		return err
	}

	if err == nil && now.Size() >= maxSize {
		if err := l.rotate(path); err != nil {
			return err
		}
	}

	l.f, err = atomicfile.OpenShared(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)

	return err
}

// rotate renames the file, unless another program has just done so.
func (l *Log) rotate(path string) error {
	unlock, err := lockedfile.MutexAt(filepath.Join(l.Dir, ".lock")).Lock()
	if err != nil {
		return err
	}
	defer unlock()

	if info, err := os.Stat(path); err != nil || info.Size() < maxSize {
		return nil
	}

	// The current file moves first, so if that fails, no older file has been overwritten.
	if err := atomicfile.TryMove(path, rotatedPath(path, 0)); err != nil {
		return err
	}

	for i := maxFiles - 1; i >= 1; i-- {
		_ = atomicfile.TryMove(rotatedPath(path, i), rotatedPath(path, i+1))
	}

	return atomicfile.Move(rotatedPath(path, 0), rotatedPath(path, 1))
}

func rotatedPath(path string, n int) string { return fmt.Sprintf("%s.%d", path, n) }

// Close closes the file.
func (l *Log) Close() error {
	if l == nil {
		return nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	if l.f == nil {
		return nil
	}

	err := l.f.Close()
	l.f = nil

	return err
}
