package transport

import (
	"context"
	"os"

	"golang.org/x/sys/windows"
)

// clientWatch waits for the process that created the pipes of stdin and stdout; 0 if it is unknown.
type clientWatch struct{ process windows.Handle }

func newClientWatch(in, out *os.File) *clientWatch {
	process := pipeCreator(in)
	if process == 0 {
		process = pipeCreator(out)
	}

	return &clientWatch{process}
}

// wait returns true when the client has ended, and false when ctx is done first or the client is unknown.
func (w *clientWatch) wait(ctx context.Context) bool {
	if w.process == 0 {
		return false
	}
	defer windows.CloseHandle(w.process)

	stop, err := windows.CreateEvent(nil, 1, 0, nil)
	if err != nil {
		return false
	}
	defer windows.CloseHandle(stop)
	defer context.AfterFunc(ctx, func() { _ = windows.SetEvent(stop) })()

	which, err := windows.WaitForMultipleObjects([]windows.Handle{stop, w.process}, false, windows.INFINITE)

	return err == nil && which == windows.WAIT_OBJECT_0+1 && ctx.Err() == nil
}

// pipeCreator opens the process that created a pipe, or returns 0.
func pipeCreator(f *os.File) windows.Handle {
	var pid uint32
	if f == nil || windows.GetNamedPipeServerProcessId(windows.Handle(f.Fd()), &pid) != nil || pid == 0 || int(pid) == os.Getpid() {
		return 0
	}

	process, err := windows.OpenProcess(windows.SYNCHRONIZE, false, pid)
	if err != nil {
		return 0
	}

	return process
}
