package idle

import (
	"bufio"
	"bytes"
	"io"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// ReleaseCode unmaps the pages of the program, most of which only its start needed. They stay in the system's cache of files,
// where it can reuse them, and come back when they are used.
func ReleaseCode() {
	smaps, err := os.Open("/proc/self/smaps")
	if err != nil {
		return
	}
	defer smaps.Close()

	for _, r := range unchangedFileRanges(smaps) {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, r.start, r.end-r.start, unix.MADV_DONTNEED) // If it fails, the pages stay.
	}
}

type addressRange struct{ start, end uintptr }

// unchangedFileRanges returns the mappings that the kernel can read again from their files. A read-only mapping can have changed
// pages, too, such as those that the dynamic linker has relocated.
func unchangedFileRanges(smaps io.Reader) []addressRange {
	var (
		ranges []addressRange
		header string
	)

	for lines := bufio.NewScanner(smaps); lines.Scan(); {
		name, value, _ := bytes.Cut(lines.Bytes(), []byte(" "))
		isZero := string(bytes.TrimSpace(value)) == "0 kB"

		if !bytes.HasSuffix(name, []byte(":")) {
			header = lines.Text()
		}

		if string(name) == "Anonymous:" && !isZero {
			header = ""
		}

		if string(name) != "Swap:" || !isZero {
			continue
		}

		if r, ok := readOnlyFileRange(header); ok {
			ranges = append(ranges, r)
		}
	}

	return ranges
}

// readOnlyFileRange parses the first line of a mapping: addresses, permissions, offset, device, inode, and path.
func readOnlyFileRange(header string) (addressRange, bool) {
	fields := strings.Fields(header)
	if len(fields) < 6 || fields[4] == "0" || (fields[1] != "r--p" && fields[1] != "r-xp") {
		return addressRange{}, false
	}

	from, to, _ := strings.Cut(fields[0], "-")

	start, err := strconv.ParseUint(from, 16, strconv.IntSize)
	if err != nil {
		return addressRange{}, false
	}

	end, err := strconv.ParseUint(to, 16, strconv.IntSize)
	if err != nil {
		return addressRange{}, false
	}

	return addressRange{uintptr(start), uintptr(end)}, start < end
}
