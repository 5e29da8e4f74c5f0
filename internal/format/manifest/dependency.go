package manifest

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest/edit"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// SetDependency sets the dependency name, of a server or an alias, to the value rng in an mcp.json. With dev it uses
// devDependencies. It removes the dependency from the other group. Comments, order, indentation and line endings are
// preserved. A new key is inserted in alphabetical order if the others are sorted, or else at the end. If src is empty,
// it creates a minimal file. It fails like Parse if src cannot be parsed, and with Invalid for an invalid name or
// range.
func SetDependency(src []byte, name, rng string, dev bool) ([]byte, error) {
	n, err := core.ParseLocalName(name)
	if err != nil {
		return nil, err
	}

	spec, err := core.ParseSpec(n.String(), rng)
	if err != nil {
		return nil, err
	}

	if err := checkRange(spec.Range); err != nil {
		return nil, err
	}

	group := edit.Dependencies
	if dev {
		group = edit.DevDependencies
	}

	return edit.Set(src, group, n.String(), rng)
}

// RemoveDependency removes the dependency name from both groups, with comments on the same line. Other comments are
// preserved. It returns src unchanged if there is no such dependency.
func RemoveDependency(src []byte, name string) ([]byte, error) {
	n, err := core.ParseLocalName(name)
	if err != nil {
		return nil, err
	}

	return edit.Remove(src, n.String())
}

// checkRange returns an error for an invalid dependency range. Tags are valid, except in workspace ranges.
func checkRange(s string) (err error) {
	rng, local := core.LocalRange(s)
	if local && rng == "" {
		return core.Errorf(core.Invalid, "%s has no range", human.Quote(s)).WithHint("use workspace:*, workspace:^, workspace:~ or workspace:1.2.0")
	}

	if local || !semver.IsTag(s) {
		err = semver.CheckRange(rng)
	}

	return err
}
