package manifest_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func withEntry(t *testing.T, entry string) *manifest.Manifest {
	t.Helper()

	m, _, err := manifest.Parse([]byte(`{"name": "@acme/db", "version": "1.0.0", "description": "A database.", "servers": {"a": ` + entry + `}}`))
	if err != nil {
		t.Fatal(err)
	}

	return m
}

func TestCommandsForPlatforms(t *testing.T) {
	s := withEntry(t, `{"command": "bin/any", "args": ["-v"], "platforms": {"linux": {"command": "bin/linux"}, "linux/arm64": {"command": "bin/arm", "args": ["-q"]}}}`).Servers["a"]

	for platform, want := range map[[2]string]string{{"darwin", "arm64"}: "bin/any -v", {"linux", "amd64"}: "bin/linux -v", {"linux", "arm64"}: "bin/arm -q"} {
		if one := s.For(platform[0], platform[1]); one.Command+" "+strings.Join(one.Args, " ") != want {
			t.Errorf("%v: %+v, want %s", platform, one, want)
		}
	}

	for _, entry := range []string{
		`{"command": "bin/a", "platforms": {"macos": {"command": "bin/b"}}}`,
		`{"command": "bin/a", "platforms": {"linux": {}}}`,
		`{"command": "bin/a", "platforms": {"linux": {"command": "../b"}}}`,
		`{"command": "bin/a", "platforms": {"linux": {"command": "npx", "args": ["unlocked", "${bundle}"]}}}`,
		`{"url": "https://a.example/mcp", "platforms": {"linux": {"command": "bin/b"}}}`,
	} {
		if !core.HasErrors(withEntry(t, entry).Validate(manifest.ForPublish)) {
			t.Errorf("%s is valid", entry)
		}
	}
}

func TestIconFile(t *testing.T) {
	for src, want := range map[string]bool{
		"icon.png": true, "./assets/Logo 2.JPG": true, "../icon.png": false,
		"a/../../icon.png": false, "/icon.png": false, "icon.svg": false, "//a.example/icon.png": false,
	} {
		if manifest.IconFile(src) != want {
			t.Errorf("%s: want %t", src, want)
		}
	}
}
