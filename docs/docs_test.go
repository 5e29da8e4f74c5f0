package docs

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	link      = regexp.MustCompile(`\]\(([^)#:\s]*)(?:#([^)\s]+))?\)`)
	heading   = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notAnchor = regexp.MustCompile(`[^a-z0-9_ -]`)
)

func pages(t *testing.T) []string {
	t.Helper()

	names, err := fs.Glob(Files, "*/*.md")
	if err != nil {
		t.Fatal(err)
	}

	return append(names, "ARCHITECTURE.md")
}

func read(t *testing.T, name string) string {
	t.Helper()

	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	return string(text)
}

// TestLinks checks that the links between Markdown files work in the repository, with their sections.
func TestLinks(t *testing.T) {
	for _, name := range append(pages(t), "../README.md", "../CONTRIBUTING.md", "../SECURITY.md", "../bench/README.md") {
		for _, m := range link.FindAllStringSubmatch(read(t, name), -1) {
			target := name
			if m[1] != "" {
				target = path.Join(path.Dir(name), m[1])
			}

			if strings.HasPrefix(m[1], "/") {
				continue // This is an address on the hub's site.
			}

			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to a missing file: %v", name, err)
			} else if m[2] != "" && !hasSection(read(t, target), m[2]) {
				t.Errorf("%s links to #%s, which %s does not have", name, m[2], target)
			}
		}
	}
}

func hasSection(text, anchor string) bool {
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		if strings.ReplaceAll(notAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-") == anchor {
			return true
		}
	}

	return false
}

// TestEveryPageIsListed checks the table of contents. The site leaves the folder out of an address, so names must be unique.
func TestEveryPageIsListed(t *testing.T) {
	readme := read(t, "../README.md")
	seen := map[string]string{}

	for _, name := range pages(t) {
		if !strings.Contains(readme, "(docs/"+name+")") {
			t.Errorf("README.md does not list docs/%s", name)
		}

		slug := strings.ToLower(path.Base(name))
		if other, ok := seen[slug]; ok {
			t.Errorf("%s and %s have the same address on the site", other, name)
		}

		seen[slug] = name
	}
}
