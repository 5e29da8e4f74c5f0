package contentstore

import (
	"io/fs"
	"os"
	"syscall"
)

// identity returns a number for a file, whatever its name, and how many names it has; 0 and 1 if that is unknown.
func identity(path string, _ fs.FileInfo) (file, names uint64) {
	f, err := os.Open(path)
	if err != nil {
		return 0, 1
	}
	defer f.Close()

	var info syscall.ByHandleFileInformation
	if syscall.GetFileInformationByHandle(syscall.Handle(f.Fd()), &info) != nil {
		return 0, 1
	}

	return uint64(info.FileIndexHigh)<<32 | uint64(info.FileIndexLow), uint64(info.NumberOfLinks)
}
