package store

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

// Trees returns the part of the store with npm and PyPI packages.
func (h Home) Trees() contentstore.Store {
	return contentstore.Store{Dir: h.Path("store", "packages"), Saved: h.SavedDir()}
}

// ID returns the name of a tree in the store, from its content, runtime, and platform.
func (t *Tree) ID(platform string) string {
	sum, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(t.Integrity, "sha512-"))
	if t.Runtime != "" {
		both := sha256.Sum256(append(sum, t.Runtime...))
		sum = both[:]
	}

	return hex.EncodeToString(sum[:min(len(sum), 20)]) + "-" + platform
}

// LockTree locks a tree, and waits if another process is creating it.
func (h Home) LockTree(id string) (unlock func(), err error) { return h.Lock("tree-" + id) }

// Fingerprint identifies the manifest and all files of a locked server, in whichever project it is.
func (l *Locked) Fingerprint() string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%q", l.Manifest)

	for _, art := range l.Artifacts {
		fmt.Fprintf(sum, " %q", art.Integrity)

		if art.Tree != nil {
			fmt.Fprintf(sum, "%q", art.Tree.Integrity)
		}
	}

	for _, r := range l.RuntimesHere() {
		fmt.Fprintf(sum, " %q", r.ID())
	}

	return hex.EncodeToString(sum.Sum(nil))
}
