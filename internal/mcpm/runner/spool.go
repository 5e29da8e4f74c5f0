package runner

import (
	"bufio"
	"encoding/json"
	"io"
	"iter"
	"os"
	"path/filepath"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
)

const (
	maxNote  = 1 << 20 // maxNote and maxBatch are in bytes.
	maxBatch = 2 << 20
)

// spool keeps notes in files until the hub has them, so that the end of neither loses a call.
type spool struct {
	dir string

	mu      sync.Mutex
	current *os.File // current is nil between two batches.
	size    int
	behind  bool
	err     error // err is that of the last write.
}

// addAll adds the notes of a gateway until it ends.
func (s *spool) addAll(of hosted.Seat, from io.Reader) error {
	for note, err := range notesIn(from) {
		if err != nil {
			return err
		}

		note.Endpoint = of.Endpoint
		note.Member = of.Member

		if err := s.add(core.JSON(note)); err != nil {
			return err
		}
	}

	return nil
}

// notesIn skips lines that are no notes, such as one that a crash has cut off.
func notesIn(from io.Reader) iter.Seq2[hosted.Note, error] {
	return func(yield func(hosted.Note, error) bool) {
		lines := bufio.NewScanner(from)
		lines.Buffer(nil, maxNote)

		for lines.Scan() {
			var note hosted.Note
			if json.Unmarshal(lines.Bytes(), &note) == nil && !yield(note, nil) {
				return
			}
		}

		if err := lines.Err(); err != nil {
			yield(hosted.Note{}, err)
		}
	}
}

func (s *spool) add(line []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.err = s.write(line)

	return s.err
}

// failure returns why calls cannot be logged, or nil.
func (s *spool) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.err != nil {
		s.err = s.write(nil)
	}

	return s.err
}

func (s *spool) write(line []byte) error {
	if s.size > maxBatch {
		s.endBatch()
	}

	if s.current == nil {
		if err := os.MkdirAll(s.dir, 0o700); err != nil {
			return err
		}

		file, err := os.OpenFile(filepath.Join(s.dir, core.NewID()), os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}

		s.current = file
	}

	n, err := s.current.Write(append(line, '\n'))
	s.size += n

	return err
}

func (s *spool) endBatch() {
	if s.current != nil {
		_ = s.current.Close() // Each write has reported its error.
	}

	s.current = nil
	s.size = 0
}

// oldest returns the first batch, which then no longer changes. Its name is "" if there is none.
func (s *spool) oldest() (batch string, notes []hosted.Note, err error) {
	s.mu.Lock()
	files, _ := os.ReadDir(s.dir) // The first note creates the directory. The names sort by time.

	s.behind = len(files) > 1
	if !s.behind {
		s.endBatch()
	}
	s.mu.Unlock()

	if len(files) == 0 {
		return "", nil, nil
	}

	file, err := os.Open(filepath.Join(s.dir, files[0].Name()))
	if err != nil {
		return "", nil, err
	}
	defer file.Close()

	notes, err = core.Collect(notesIn(file))

	return files[0].Name(), notes, err
}

func (s *spool) isBehind() bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.behind
}

func (s *spool) remove(batch string) error {
	if batch == "" {
		return nil
	}

	return os.Remove(filepath.Join(s.dir, batch))
}
