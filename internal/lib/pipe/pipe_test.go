package pipe_test

import (
	"errors"
	"io"
	"os"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/lib/pipe"
)

func stdio(t *testing.T) *pipe.Stdio {
	t.Helper()

	s, err := pipe.NewStdio()
	if err != nil {
		t.Fatal(err)
	}

	return s
}

// closeDuring closes an end at the moment when its use begins.
func closeDuring(t *testing.T, s *pipe.Stdio, end io.Closer, use func() (int, error)) {
	t.Helper()

	begins := make(chan struct{})
	result := make(chan error)

	go func() {
		close(begins)

		_, err := use()
		result <- err
	}()

	rescue := time.AfterFunc(time.Minute, s.CloseTheirs)

	<-begins

	if err := end.Close(); err != nil {
		t.Fatal(err)
	}

	if !rescue.Stop() {
		t.Fatal("Close waited for the other end")
	}

	if err := <-result; !errors.Is(err, os.ErrClosed) {
		t.Fatalf("got %v, want %v", err, os.ErrClosed)
	}
}

func TestCloseEndsReadsAndWrites(t *testing.T) {
	moreThanFits := make([]byte, 2<<20)

	for range 300 {
		s := stdio(t)
		closeDuring(t, s, s.Out, func() (int, error) { return s.Out.Read(make([]byte, 1)) })
		closeDuring(t, s, s.In, func() (int, error) { return s.In.Write(moreThanFits) })
		s.Close()
	}
}

func TestStdio(t *testing.T) {
	s := stdio(t)
	defer s.Close()

	_, _ = io.WriteString(s.In, "echo")
	_ = s.In.Close()
	_, _ = io.Copy(s.Theirs[1], s.Theirs[0])
	_, _ = s.Theirs[2].WriteString("log")
	s.CloseTheirs()

	for want, from := range map[string]io.Reader{"echo": s.Out, "log": s.Err} {
		if got, err := io.ReadAll(from); err != nil || string(got) != want {
			t.Errorf("got %q and %v, want %q", got, err, want)
		}
	}
}
