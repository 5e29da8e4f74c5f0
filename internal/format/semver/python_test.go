package semver_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/format/semver"
)

// TestPythonVersions: an exact version of PyPI can be written to mcp.json, and is read as itself.
func TestPythonVersions(t *testing.T) {
	for _, version := range []string{"2026.10.15.204909", "1.0", "1.2.post1", "1.0rc1", "1.0.0b2.dev3", "1.0+cpu"} {
		r, err := semver.ParseRange(version)
		if err != nil || semver.CheckRange(r.Save(version)) != nil || !r.Fits(version, nil) || r.Fits("3.0.0", nil) {
			t.Errorf("%s: %v, %v", version, err, semver.CheckRange(version))
		}
	}

	if latest, _ := semver.ParseRange("latest"); latest.Save("1.0rc1") != "latest" {
		t.Error("a version that the user did not name is pinned")
	}
}
