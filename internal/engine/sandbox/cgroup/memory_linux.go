package cgroup

import (
	"bytes"
	"os"
	"strconv"
)

// UsedMemory returns the memory of all visible processes except process 1, without the cache of files, in bytes. It is
// used if there is no control group.
func UsedMemory() int64 {
	dir, err := os.Open("/proc")
	if err != nil {
		return 0
	}
	defer dir.Close()

	names, _ := dir.Readdirnames(-1)

	var sum int64

	for _, name := range names {
		if pid, err := strconv.Atoi(name); err != nil || pid == 1 {
			continue
		}

		text, err := os.ReadFile("/proc/" + name + "/status")
		if err != nil {
			continue // The process has ended.
		}

		sum += kilobytes(text, "RssAnon:") + kilobytes(text, "RssShmem:")
	}

	return sum
}

// kilobytes returns a field of /proc/PID/status in bytes.
func kilobytes(text []byte, field string) int64 {
	_, rest, ok := bytes.Cut(text, []byte(field))
	if !ok {
		return 0
	}

	line, _, _ := bytes.Cut(rest, []byte("\n"))
	n, _ := strconv.ParseInt(string(bytes.TrimSpace(bytes.TrimSuffix(bytes.TrimSpace(line), []byte("kB")))), 10, 64)

	return n << 10
}
