package packages

import (
	"io"
	"strings"
	"testing"
)

// TestLongOutput: of a program that prints without end, only the start is kept.
func TestLongOutput(t *testing.T) {
	var out head

	n, err := io.Copy(&out, strings.NewReader(strings.Repeat("0123456789", maxOutput)))
	if err != nil || n != 10*maxOutput {
		t.Errorf("copied %d bytes, %v", n, err)
	}

	if len(out.bytes) != maxOutput {
		t.Errorf("kept %d bytes, want %d", len(out.bytes), maxOutput)
	}
}
