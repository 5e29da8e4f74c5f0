package paths

import (
	"fmt"
	"os"
	"syscall"
)

// Identity returns a text that stays the same when a directory is renamed, and that no copy of it has, or "".
func Identity(dir string) string {
	f, err := os.Open(dir)
	if err != nil {
		return ""
	}
	defer f.Close()

	var info syscall.ByHandleFileInformation
	if err := syscall.GetFileInformationByHandle(syscall.Handle(f.Fd()), &info); err != nil {
		return ""
	}

	return fmt.Sprintf("%d.%d-%d", info.FileIndexHigh, info.FileIndexLow, info.CreationTime.Nanoseconds())
}
