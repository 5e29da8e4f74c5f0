package transport

import (
	"io"
	"os"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/pipe"
)

// lastOutputTime limits the wait for the end of the output, which another process may keep open.
const lastOutputTime = time.Second

// WatchErrors returns a file for the error output of a server, which is passed on to errw. After the server has ended, finish closes
// the file and returns the lines that best explain an exit. They may contain secrets.
func WatchErrors(errw *os.File) (file *os.File, finish func() []string, err error) {
	output, file, err := pipe.From()
	if err != nil {
		return nil, nil, core.Errorf(core.Unavailable, "%v", err)
	}

	tail := &tailWriter{}
	done := make(chan struct{})

	go func() {
		defer close(done)
		defer output.Close()

		_, _ = io.Copy(io.MultiWriter(tail, errw), output) // After an error, the server's next write fails.
	}()

	return file, func() []string {
		_ = file.Close()

		select {
		case <-done:
		case <-time.After(lastOutputTime):
		}

		return tail.errorFirst(maxOutputLines)
	}, nil
}
