package pipe

import (
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/windows"
)

// end is our end of a pipe. os.File.Close cancels once and then waits, so it hangs on a read or write that was about to begin.
type end struct {
	file   *os.File
	handle windows.Handle
	inUse  sync.RWMutex // Reads and writes hold inUse for reading.
	closed atomic.Bool
}

func interruptible(f *os.File) *end {
	return &end{file: f, handle: windows.Handle(f.Fd())}
}

// Read implements [io.Reader].
func (e *end) Read(p []byte) (int, error) { return e.use(e.file.Read, p) }

// Write implements [io.Writer].
func (e *end) Write(p []byte) (int, error) { return e.use(e.file.Write, p) }

func (e *end) use(transfer func([]byte) (int, error), p []byte) (int, error) {
	e.inUse.RLock()
	defer e.inUse.RUnlock()

	if e.closed.Load() {
		return 0, os.ErrClosed
	}

	n, err := transfer(p)
	if err != nil && e.closed.Load() {
		return n, os.ErrClosed
	}

	return n, err
}

// Close cancels until no read or write is left, and closes the file.
func (e *end) Close() error {
	if e.closed.Swap(true) {
		return os.ErrClosed
	}

	for !e.inUse.TryLock() {
		_ = windows.CancelIoEx(e.handle, nil)

		time.Sleep(time.Millisecond)
	}
	defer e.inUse.Unlock()

	return e.file.Close()
}
