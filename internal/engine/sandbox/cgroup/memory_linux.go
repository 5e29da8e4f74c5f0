package cgroup

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Census finds processes and their memory. A sandbox does that many times a second, so it reuses its buffers: garbage would
// make the init process larger than all else that it keeps.
type Census struct {
	path   []byte // path ends with a zero byte.
	buffer []byte
	pids   []int
}

// Processes returns the IDs of all visible processes except this one.
func Processes() []int { return new(Census).Processes() }

// Processes returns the IDs of all visible processes except this one. They are valid until the next call.
func (c *Census) Processes() []int {
	own := os.Getpid()
	c.pids = c.pids[:0]

	c.path = append(c.path[:0], "/proc\x00"...)

	entries := c.read(unix.Getdents)
	for len(entries) > direntName {
		size := int(binary.NativeEndian.Uint16(entries[direntSize:]))
		name, _, _ := bytes.Cut(entries[direntName:size], []byte{0})
		entries = entries[size:]

		if pid := int(leadingNumber(name)); pid > 0 && pid != own {
			c.pids = append(c.pids, pid)
		}
	}

	return c.pids
}

// Offsets in a directory entry.
const (
	direntSize = int(unsafe.Offsetof(unix.Dirent{}.Reclen))
	direntName = int(unsafe.Offsetof(unix.Dirent{}.Name))
)

// UsedMemory returns the memory of processes, without the cache of files, in bytes. It is used if there is no control group.
func (c *Census) UsedMemory(pids []int) int64 {
	var sum int64

	for _, pid := range pids {
		c.path = append(c.path[:0], "/proc/"...)
		c.path = strconv.AppendInt(c.path, int64(pid), 10)
		c.path = append(c.path, "/status\x00"...)

		text := c.read(unix.Read)
		sum += kilobytes(text, "RssAnon:") + kilobytes(text, "RssShmem:")
	}

	return sum
}

// read returns the content of the file or directory at path, which is empty if its process has ended.
func (c *Census) read(next func(fd int, into []byte) (int, error)) []byte {
	const room = 4096

	// unix.Open would copy the path.
	opened, _, errno := unix.Syscall(unix.SYS_OPENAT, 0, uintptr(unsafe.Pointer(&c.path[0])), unix.O_RDONLY|unix.O_CLOEXEC)
	if errno != 0 {
		return nil
	}

	fd := int(opened)
	defer unix.Close(fd)

	c.buffer = c.buffer[:0]

	for {
		c.buffer = slices.Grow(c.buffer, room)
		filled := len(c.buffer)

		n, err := next(fd, c.buffer[filled:cap(c.buffer)])
		if errors.Is(err, unix.EINTR) {
			continue
		}

		if n <= 0 {
			return c.buffer
		}

		c.buffer = c.buffer[:filled+n]
	}
}

// kilobytes returns a field of /proc/PID/status in bytes.
func kilobytes(text []byte, field string) int64 {
	_, rest, ok := bytes.Cut(text, []byte(field))
	if !ok {
		return 0
	}

	return leadingNumber(bytes.TrimLeft(rest, " \t")) << 10
}

// leadingNumber returns the number at the start of a text, or 0.
func leadingNumber(text []byte) int64 {
	var n int64

	for _, digit := range text {
		if digit < '0' || digit > '9' {
			break
		}

		n = 10*n + int64(digit-'0')
	}

	return n
}
