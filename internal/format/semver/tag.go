package semver

import (
	"strings"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

var (
	tagRE         = lazyregexp.New(`^[A-Za-z][A-Za-z0-9._-]*$`)
	versionLikeRE = lazyregexp.New(`^(?:[vV]\d|[xX](?:\.|$))`)
)

// IsTag reports whether a requested version is a dist-tag, such as "latest" or "beta", and not a range such as "v1" or "x".
func IsTag(s string) bool {
	return len(s) <= MaxRange && tagRE.MatchString(s) && !versionLikeRE.MatchString(s)
}

// ValidHubTag reports whether a publisher may create a dist-tag on a hub. Unlike the tags of npm packages, such a tag has at
// most 64 characters, and no capitals, dots, or underscores.
func ValidHubTag(s string) bool {
	return len(s) <= 64 && tagRE.MatchString(s) && s == strings.ToLower(s) && !strings.ContainsAny(s, "._")
}
