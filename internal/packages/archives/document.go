package archives

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/report"
)

// Damaged returns the error for an invalid document in a lockfile.
func Damaged(art *install.Artifact, err error) error {
	return core.Errorf(core.Integrity, "the packages of %s in the lockfile are damaged", report.Clean(art.Identifier)).
		WithIssues([]core.Issue{{Message: err.Error()}}).WithHint("restore mcpm-lock.json from version control").WithCause(err)
}

// Same checks that a document matches the digest in the lockfile. named reports whether it belongs to the package.
func Same(art *install.Artifact, got string, named bool) error {
	switch {
	case !named:
		return core.Errorf(core.Integrity, "the packages of %s %s in the lockfile belong to another server", report.Clean(art.Identifier), report.Clean(art.Version)).
			WithHint("restore mcpm-lock.json from version control")
	case got != art.Tree.Integrity:
		return core.Errorf(core.Integrity, "the packages of %s in the lockfile do not match their digest", report.Clean(art.Identifier)).WithIssues([]core.Issue{
			{Message: "locked    " + art.Tree.Integrity}, {Message: "found     " + got},
		}).WithHint("restore mcpm-lock.json from version control")
	}

	return nil
}

// NotLocked returns the error for files that differ from the locked ones.
func NotLocked(art *install.Artifact, locked, fetched string) error {
	return core.Errorf(core.Integrity, "the packages of %s %s do not match the lockfile", report.Clean(art.Identifier), report.Clean(art.Version)).
		WithIssues([]core.Issue{{Message: "locked    " + locked}, {Message: "received  " + fetched}}).WithHint("contact the publisher; nothing was installed")
}
