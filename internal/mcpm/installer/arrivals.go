package installer

import (
	"os"

	"github.com/mcphub/mcphub/internal/engine/store"
)

// Arrives reports whether a server is about to be installed on this machine for the first time, such as in a cloned repository.
// locked is its entry in the lockfile before the change, or nil. The answer changes when its files are downloaded.
func Arrives(h store.Home, p store.Project, locked *store.Locked) bool {
	if locked == nil || !h.Knows(p) {
		return true
	}

	_, err := os.Stat(cleanedMark(h, locked))

	return err != nil && h.Lacking(locked, store.Platform) != ""
}
