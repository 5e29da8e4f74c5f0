package mask_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
)

// TestMasked: keys are found by their path and format in any permitted directory, and nothing else is hidden.
func TestMasked(t *testing.T) {
	home := t.TempDir()
	for _, file := range []string{
		"work/.env", "work/.env.local", "work/.env.example", "work/src/.env.production",
		"work/src/main.go", "work/node_modules/x/.env", "work/sub/.ssh/id", "work/.npmrc", ".ssh/id",
	} {
		path := filepath.Join(home, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(path, []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	got, err := mask.Masked(home, []string{filepath.Join(home, "work")})
	if err != nil {
		t.Fatal(err)
	}

	for file, want := range map[string]bool{
		"work/.env": true, "work/.env.local": true, "work/.env.example": false,
		"work/src/.env.production": true, "work/src/main.go": false, "work/sub/.ssh": true, "work/.npmrc": true,
		".ssh": true, ".config/google-chrome": true, "work": false,
	} {
		if slices.Contains(got, filepath.Join(home, file)) != want {
			t.Errorf("%s: masked %v", file, !want)
		}
	}

	if !slices.Contains(got, "/etc/shadow") || mask.Never(home, "/etc/shadow") == "" {
		t.Error("the passwords of the machine are shown")
	}

	if _, err := mask.Masked(home, []string{filepath.Join(home, "gone")}); err == nil {
		t.Error("a directory that is gone is taken")
	}
}

// TestPrivate: files with passwords and tokens are hidden in a permitted home directory, and cannot be permitted
// themselves. Files next to them can.
func TestPrivate(t *testing.T) {
	home := t.TempDir()

	got, err := mask.Masked(home, []string{home})
	if err != nil {
		t.Fatal(err)
	}

	for _, file := range []string{
		".pgpass", ".my.cnf", ".mylogin.cnf", ".netrc", ".pypirc", ".cargo/credentials.toml",
		".vault-token", ".terraform.d/credentials.tfrc.json", ".config/gh", ".config/gcloud", ".kube",
		".claude/.credentials.json", ".codex/auth.json", ".gemini/oauth_creds.json",
		".config/github-copilot", ".config/glab-cli", ".s3cfg", ".cache/huggingface/token", ".mysql_history",
	} {
		if path := filepath.Join(home, file); !slices.Contains(got, path) || mask.Never(home, path) == "" {
			t.Errorf("%s is shown", file)
		}
	}

	for _, file := range []string{".claude/settings.json", ".codex/config.toml", ".gemini/GEMINI.md", ".cache/huggingface/hub"} {
		if mask.Private(home, filepath.Join(home, file)) {
			t.Errorf("%s is masked", file)
		}
	}
}
