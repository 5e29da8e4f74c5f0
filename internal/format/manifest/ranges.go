package manifest

import (
	"strings"

	"github.com/Masterminds/semver/v3"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// MaxRange is the maximum length of a version range, in bytes.
const MaxRange = 256

var (
	tagRE     = lazyregexp.New(`^[a-z][a-z0-9._-]*$`).Bytes(1, 64)
	versionRE = lazyregexp.New(`^[vx][0-9.]`)
)

// ParseRange parses a version range in npm's syntax: "^1.2.0", "~1.2", "1.x", ">=1 <3", "1.2.0 - 1.4.0", "^1 || ^2",
// "*". The empty string means "*". It fails with Invalid, also for dist-tags such as "latest"; see IsTag.
func ParseRange(s string) (*semver.Constraints, error) {
	bad := func(format string, args ...any) error {
		return core.Errorf(core.Invalid, "version range "+jsonc.Quote(s)+": "+format, args...).
			WithHint("use a range such as ^1.2.0, ~1.2, >=1.0.0 <3.0.0, or an exact version")
	}
	if len(s) > MaxRange {
		return nil, bad("%d characters; at most %d are allowed", len(s), MaxRange)
	}

	trimmed := strings.TrimSpace(s)
	if IsTag(trimmed) {
		return nil, bad("it is a tag, not a range")
	}

	if trimmed == "" {
		trimmed = "*"
	}

	if corrected, changed := core.WithPoints(trimmed); changed {
		return nil, bad("use points in versions: %s", corrected)
	}

	for _, part := range strings.Split(trimmed, "||") {
		if strings.TrimSpace(part) == "" && trimmed != "*" {
			return nil, bad("|| needs a range on both sides")
		}
	}

	c, err := semver.NewConstraint(trimmed)
	if err != nil {
		return nil, bad("it is not a valid npm range")
	}

	return c, nil
}

// checkRange returns an error for an invalid dependency range. Tags are valid, except in workspace ranges.
func checkRange(s string) (err error) {
	rng, local := core.LocalRange(s)
	if local && rng == "" {
		return core.Errorf(core.Invalid, "%s has no range", jsonc.Quote(s)).WithHint("use workspace:*, workspace:^, workspace:~ or workspace:1.2.0")
	}

	if local || !IsTag(s) {
		_, err = ParseRange(rng)
	}

	return err
}

// IsTag reports whether the version of a dependency is a dist-tag, such as "latest" or "beta", and not a range.
func IsTag(s string) bool {
	return tagRE.MatchString(s) && s != "x" && !versionRE.MatchString(s)
}
