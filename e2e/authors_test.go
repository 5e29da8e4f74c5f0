package e2e

import (
	"image"
	"image/png"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// TestAuthors leads servers from an empty folder to another person's sandbox. With -v, it shows how long each takes.
func TestAuthors(t *testing.T) {
	t.Parallel()

	picture, err := os.Create(filepath.Join(t.TempDir(), "picture.png"))
	if err != nil {
		t.Fatal(err)
	}
	defer picture.Close()

	if err := png.Encode(picture, image.NewGray(image.Rect(0, 0, 64, 64))); err != nil {
		t.Fatal(err)
	}

	caches, err := exec.Command("go", "env", "GOCACHE", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}

	build, modules, _ := strings.Cut(strings.TrimSpace(string(caches)), "\n")

	page, err := os.ReadFile("../docs/start/first-server.md")
	if err != nil {
		t.Fatal(err)
	}

	params := scripts("testdata/authors", "PICTURE="+picture.Name(), "GOCACHE="+build, "GOMODCACHE="+modules)
	params.Cmds["tutorial"] = func(ts *testscript.TestScript, _ bool, args []string) { follow(ts, string(page), args[0]) }

	testscript.Run(t, params)
}

// step is an indented command, or the name of a file with its content.
var step = regexp.MustCompile("(?m)^    (\\S.*)$|^`(\\S+)`.*:\n\n```\\w+\n((?s:.*?))^```")

// follow does what a section of the tutorial says: "tutorial LANGUAGE".
func follow(ts *testscript.TestScript, page, language string) {
	_, section, _ := strings.Cut(page, "\n### "+language+"\n")
	section, _, _ = strings.Cut(section, "\n##")

	for _, m := range step.FindAllStringSubmatch(section, -1) {
		if m[1] != "" {
			ts.Check(ts.Exec("sh", "-c", m[1]))
			continue
		}

		file := ts.MkAbs(m[2])
		ts.Check(os.MkdirAll(filepath.Dir(file), 0o755))
		ts.Check(os.WriteFile(file, []byte(m[3]), 0o644))
	}
}
