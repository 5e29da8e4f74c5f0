package input

import (
	"fmt"
	"io"
	"os"
)

// File reads a text file of at most limit bytes, in any encoding that Text supports. The error completes a sentence that
// starts with the path, and wraps that of the file system.
func File(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("cannot be read: %w", err)
	}
	defer f.Close()

	return All(f, limit)
}

// All is like File for a reader, such as standard input.
func All(r io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, fmt.Errorf("cannot be read: %w", err)
	}

	if int64(len(data)) > limit {
		return nil, fmt.Errorf("has more than %d bytes", limit)
	}

	return Text(data)
}
