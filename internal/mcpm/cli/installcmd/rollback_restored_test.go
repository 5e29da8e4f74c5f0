package installcmd

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/history"
)

func TestRestoreFiles(t *testing.T) {
	project := store.Project{Dir: t.TempDir()}
	member := filepath.Join(project.Dir, "member")

	if err := errors.Join(os.Mkdir(member, 0o755), os.WriteFile(project.Lock(), []byte("{}"), 0o644)); err != nil {
		t.Fatal(err)
	}

	b := &back{project: project, to: &history.Generation{
		Manifest: new(`{"dependencies": {"@acme/db": "^1", "@acme/member": "workspace:*"}}`),
		Members:  map[string]history.Member{"member": {Manifest: new(`{"name": "@acme/member"}`)}, "deleted": {Manifest: new("{}")}},
	}}
	if err := b.read(); err != nil {
		t.Fatal(err)
	}

	if got, want := b.links(), []memberLink{{project, "acme/member", member}}; !slices.Equal(got, want) {
		t.Errorf("the links are %v, want %v", got, want)
	}

	for _, f := range b.files() {
		if err := f.write(); err != nil {
			t.Fatal(err)
		}
	}

	for name, want := range map[string]string{
		"mcp.json": *b.to.Manifest, "member/mcp.json": `{"name": "@acme/member"}`, "mcpm-lock.json": "", "deleted/mcp.json": "",
	} {
		if got, _ := os.ReadFile(filepath.Join(project.Dir, name)); string(got) != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}

func TestDamagedGenerationIsRefused(t *testing.T) {
	for name, generation := range map[string]*history.Generation{
		"a member outside of the project": {Members: map[string]history.Member{"..": {Manifest: new("{}")}}},
		"an invalid mcp.json":             {Manifest: new("{")},
	} {
		b := &back{project: store.Project{Dir: t.TempDir()}, to: generation}
		if err := b.read(); core.KindOf(err) == "" {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
