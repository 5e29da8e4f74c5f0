package relay

import (
	"io"
	"os"
	"testing"
)

// TestFeedOutlivesOriginal closes the original handle after the copy has read, when its next read is likely to wait.
func TestFeedOutlivesOriginal(t *testing.T) {
	for range 20 {
		original, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}

		copied, err := Copy(original)
		if err != nil {
			t.Fatal(err)
		}

		fed, to := io.Pipe()

		stop, err := Feed(to, copied)
		if err != nil {
			t.Fatal(err)
		}

		for _, word := range []string{"a", "b"} {
			_, _ = w.WriteString(word)

			if _, err := fed.Read(make([]byte, 1)); err != nil {
				t.Fatal(word, err)
			}

			_ = original.Close()
		}

		stop()

		_ = w.Close()
	}
}
