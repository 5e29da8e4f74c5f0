package sandboxpolicy_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// TestRepositories: checkouts that Git made bring their repository, and a .git file that someone else wrote does not.
func TestRepositories(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("Git is not on this machine")
	}

	at := machine(t)
	at.Home, _ = filepath.EvalSymlinks(at.Home)

	for _, args := range []string{
		"init -q main", "init -q library", "-C main commit -q --allow-empty -m a", "-C library commit -q --allow-empty -m a",
		"-C main worktree add -q ../feature", "-C main submodule add -q ../library",
	} {
		cmd := exec.Command("git", strings.Fields("-c user.name=Ada -c user.email=ada@acme.example -c protocol.file.allow=always "+args)...)
		cmd.Dir = at.Home

		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v %s", args, err, out)
		}
	}

	for name, text := range map[string]string{
		"stolen/.git": "gitdir: ../main/.git/worktrees/feature", "other/.git": "gitdir: ../main/.git",
		"library/.git/worktrees/.git": "gitdir: forged", "library/.git/worktrees/forged/gitdir": "../.git",
	} {
		if err := store.WriteFile(filepath.Join(at.Home, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for grant, want := range map[string]string{
		"write=~/feature":      "main/.git true, main/.git/worktrees false, main/.git/worktrees/feature true",
		"read=~/feature":       "main/.git false",
		"write=~/main/library": "main/.git/modules/library true",
		"write=~/main":         "", "write=~/stolen": "", "write=~/other": "", "write=~/library/.git/worktrees": "",
	} {
		s := &transport.Server{}
		if err := at.Confine(&manifest.Manifest{}, s, nil, sandboxpolicy.Grants{grant}); err != nil {
			t.Fatal(err)
		}

		var added []string

		for _, m := range s.Sandbox.Mounts[1:] {
			rel, _ := filepath.Rel(at.Home, m.Path)
			added = append(added, fmt.Sprint(filepath.ToSlash(rel), " ", m.Write))
		}

		if got := strings.Join(added, ", "); got != want {
			t.Errorf("%s adds %q, want %q", grant, got, want)
		}
	}
}
