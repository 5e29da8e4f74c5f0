package term

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestMessagesAboveBars: a bar redraws its line, and must not erase messages that were printed in the meantime.
func TestMessagesAboveBars(t *testing.T) {
	var screen screen

	io := &IO{Err: &screen, ErrTTY: true, Verbosity: 2}
	io.Notef("before\n")

	bar := io.Progress("downloading", 0)

	screen.await(t, "downloading")
	io.Notef("note\n")
	io.Warnf("careful")
	io.Debugf("debug\n")
	io.Request("GET", "/x", "200", 0)
	time.Sleep(400 * time.Millisecond) // The bar is redrawn.
	bar.Done()
	io.Notef("after\n")

	want := "before\nnote\nwarning: careful\ndebug\nmcpm: GET /x: 200, 0s\nafter\n"
	if got := screen.String(); got != want {
		t.Errorf("the terminal shows %q", got)
	}
}

// TestBarsReturn: bars make room for a question, and show the current state after it.
func TestBarsReturn(t *testing.T) {
	var screen screen

	io := &IO{Err: &screen, ErrTTY: true}
	spinner, sized := io.Progress("resolving", 0), io.Progress("archive", 2048)

	sized.Set(512)
	screen.await(t, "resolving", "512.0 b / 2.0 KiB")

	resume := io.Pause()

	spinner.Label("downloading")
	sized.Set(1024)
	fmt.Fprintln(io.Err, "Build? y")

	if got := screen.String(); got != "Build? y\n" {
		t.Errorf("during the question, the terminal shows %q", got)
	}

	resume()
	screen.await(t, "Build? y", "downloading", "1.0 KiB / 2.0 KiB")

	sized.Set(2048)
	io.Pause()() // A complete bar is not shown again.
	spinner.Done()
	sized.Done()

	if got := screen.String(); got != "Build? y\n" {
		t.Errorf("in the end, the terminal shows %q", got)
	}
}

func TestNoProgressInPipes(t *testing.T) {
	var pipe screen

	bar := (&IO{Err: &pipe}).Progress("downloading", 0)
	bar.Label("downloading a")
	bar.Note("1 of 2 packages")
	bar.Done()

	if pipe.out.Len() > 0 {
		t.Errorf("the pipe got %q", pipe.out.String())
	}
}

// screen is a terminal that can only move up and erase.
type screen struct {
	mu  sync.Mutex
	out bytes.Buffer
}

func (s *screen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.out.Write(p)
}

// await waits until the terminal shows all texts.
func (s *screen) await(t *testing.T, texts ...string) {
	t.Helper()

	deadline := time.Now().Add(time.Minute)

	for _, text := range texts {
		for !strings.Contains(s.String(), text) {
			if time.Now().After(deadline) {
				t.Fatalf("the terminal shows %q, without %q", s.String(), text)
			}

			time.Sleep(10 * time.Millisecond)
		}
	}
}

var eraseRE = regexp.MustCompile(`^\x1b\[(\d+)A\x1b\[J`)

func (s *screen) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()

	var lines []string

	for line := range strings.Lines(s.out.String()) {
		for m := eraseRE.FindStringSubmatch(line); m != nil; m = eraseRE.FindStringSubmatch(line) {
			n, _ := strconv.Atoi(m[1])
			lines = lines[:max(len(lines)-n, 0)]
			line = line[len(m[0]):]
		}

		lines = append(lines, line)
	}

	return strings.Join(lines, "")
}

func TestFitLabel(t *testing.T) {
	for _, c := range []struct {
		label, note string
		width       int
		want        string
	}{
		{"downloading a", ": 1 of 9 packages", 40, "downloading a: 1 of 9 packages"},
		{"downloading a-long-name", ": 1 of 9 packages", 32, "downloading a-…: 1 of 9 packages"},
		{"downloading", ": 1 of 9", 0, "…: 1 of 9"},
	} {
		if got := fitLabel(c.label, c.note, c.width); got != c.want {
			t.Errorf("%q, not %q", got, c.want)
		}
	}
}
