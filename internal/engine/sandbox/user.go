package sandbox

import (
	"fmt"
	"os"
	"strings"
	"sync"
)

// Nobody is the user and group ID of the process if mcpm runs as root.
const Nobody = 65534

// RunsAsNobody reports whether sandboxed processes run as the user Nobody. They do if this process is root, unless that user does
// not exist, as in a container with a single user ID. They then keep the ID 0, without any capability.
var RunsAsNobody = sync.OnceValue(func() bool {
	return os.Getuid() == 0 && hasNobody("/proc/self/uid_map") && hasNobody("/proc/self/gid_map")
})

// HandOver makes the user of sandboxed processes the owner of a file. It does not follow a link.
func HandOver(path string) error {
	if !RunsAsNobody() {
		return nil
	}

	return os.Lchown(path, Nobody, Nobody)
}

// HandOverIn is HandOver for a path in which a sandboxed process could replace a directory with a link.
func HandOverIn(root *os.Root, name string) error {
	if !RunsAsNobody() {
		return nil
	}

	return root.Lchown(name, Nobody, Nobody)
}

// hasNobody reads a map of IDs, see user_namespaces(7).
func hasNobody(file string) bool {
	text, err := os.ReadFile(file)
	if err != nil {
		return true // Without user namespaces, all IDs exist.
	}

	for line := range strings.Lines(string(text)) {
		var first, outside, count uint64
		if _, err := fmt.Sscan(line, &first, &outside, &count); err != nil {
			continue
		}

		if first <= Nobody && Nobody < first+count {
			return true
		}
	}

	return false
}
