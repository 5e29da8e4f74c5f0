package sandbox_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
)

func TestSelfTest(t *testing.T) {
	if raced {
		t.Skip("the race detector reserves more memory than a sandbox allows")
	}

	dir := t.TempDir()
	if open, err := sandbox.SelfTest(t.Context(), dir); err != nil || len(open) > 0 {
		t.Errorf("it does not prevent %q: %v", open, err)
	}

	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("it left %v", left)
	}
}

// TestContainerSelfTest: the test needs no image, and leaves no container.
func TestContainerSelfTest(t *testing.T) {
	bothWays(t, func(t *testing.T, e *tested) {
		if open, err := sandbox.SelfTestContainer(t.Context(), t.TempDir(), e.client, e.program); err != nil || len(open) > 0 {
			t.Errorf("it does not prevent %q: %v", open, err)
		}

		e.none(t)
	})
}

// TestContainerInput: all bytes reach a server, also the keys that detach a terminal, and one that has ended takes none.
func TestContainerInput(t *testing.T) {
	bothWays(t, func(t *testing.T, e *tested) {
		p := newPlace(t)
		in, send, inErr := os.Pipe()
		receive, out, outErr := os.Pipe()

		if err := errors.Join(inErr, outErr); err != nil {
			t.Fatal(err)
		}

		defer in.Close()
		defer receive.Close()

		ended, err := sandbox.Start(p.contained(e, "hello", ""), in, os.Stderr, os.Stderr)
		if err != nil {
			t.Fatal(err)
		}

		_, _ = ended.Wait()
		want := bytes.Repeat([]byte("\x10\x11\x00\r\n\xff"), 200_000)

		go func() {
			_, _ = send.Write(want)
			_ = send.Close()
		}()

		proc, err := sandbox.Start(p.contained(e, "echo", ""), in, out, os.Stderr)
		if err = errors.Join(err, out.Close()); err != nil {
			t.Fatal(err)
		}

		got, _ := io.ReadAll(receive)
		if code, err := proc.Wait(); code != 0 || err != nil || !bytes.Equal(got, want) {
			t.Errorf("code %d, %v: %d of %d bytes", code, err, len(got), len(want))
		}
	})
}
