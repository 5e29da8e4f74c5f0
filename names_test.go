package mcphub

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// strangers matches commands and addresses that get a program by a name which the project does not own. mcpm is another
// program on npm, PyPI, and Homebrew, and nothing shows that the scope or account mcphub is ours.
var strangers = regexp.MustCompile(`(?i)` + strings.Join([]string{
	`\b(npx|pnpx|bunx|uvx|(npm|pnpm|yarn|bun|deno|pip3?|pipx|uv|brew|scoop|choco|winget|apt|apt-get|dnf|yum|apk|snap|cargo|conda|nix)` +
		`( (global|tool|pip|profile))? (i|install|reinstall|add|up|update|upgrade|exec|dlx|x|run))( --?[\w=-]+)* ["']?(npm:|nixpkgs#)?` +
		`(mcpm|mcphub|@mcphub/[\w-]+|mcphub/[\w/-]+|mcphub\.mcpm)($|[^\w/.-]|\.( |$))`,
	`\bgo (install|run|get) github\.com/mcphub/`,
	`\b(git clone|curl|wget|irm|iwr)\b.*\b(github\.com|githubusercontent\.com)[/:]mcphub/`,
	`github\.com/mcphub/[\w-]+/(releases|archive|raw)\b`,
	`\b(uses: |ghcr\.io/|docker\.io/|docker (pull|run) )mcphub/`,
}, "|"))

func TestStrangersAreRecognized(t *testing.T) {
	for line, want := range map[string]bool{
		"npm install -g mcpm@latest": true, "run `npx -y mcpm`": true, "brew upgrade mcpm": true, "pipx install mcpm.": true, "uv tool install mcpm": true,
		"npm i @mcphub/mcpm": true, "sudo apt install --only-upgrade mcpm": true, "go install github.com/mcphub/mcphub/cmd/mcpm@latest": true,
		"- uses: mcphub/setup@v1": true, "https://github.com/mcphub/mcphub/releases/latest": true, "brew install mcphub/tap/mcpm": true,

		"go install ./cmd/mcpm": false, "npm install -g @acme/mcpm": false, "mcpm install -- npx -y shop": false, `"github.com/mcphub/mcphub/internal/core"`: false,
	} {
		if strangers.MatchString(line) != want {
			t.Errorf("%q: want %v", line, want)
		}
	}
}

// TestNoHintInstallsAStranger reads all text files: code, manual, site, templates, installers, and expected output.
func TestNoHintInstallsAStranger(t *testing.T) {
	files := os.DirFS(".")

	err := fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (slices.Contains([]string{".git", ".cache", "bin", "dist"}, name) || d.Name() == "node_modules"):
			return fs.SkipDir
		case !d.Type().IsRegular() || name == "names_test.go" || slices.Contains([]string{".bin", ".gz", ".tgz", ".zst", ".jsonl"}, path.Ext(name)):
			return nil
		}

		text, err := fs.ReadFile(files, name)

		for line := range bytes.Lines(text) {
			if len(line) > 4096 || bytes.Contains(line, []byte(`"github.com/mcphub/mcphub/internal/`)) || !bytes.Contains(bytes.ToLower(line), []byte("mcp")) {
				continue
			}

			if found := strangers.Find(bytes.TrimSpace(line)); found != nil {
				t.Errorf("%s: %q gets a program by a name that is not ours; take names and addresses from the settings in tools/dist", name, found)
			}
		}

		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
