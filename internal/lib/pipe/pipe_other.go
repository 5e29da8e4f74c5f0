//go:build !windows

package pipe

import "os"

func interruptible(f *os.File) *os.File { return f }
