package learn

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
)

func placeWithCode(t *testing.T) Place {
	t.Helper()

	home := withoutLinks(t.TempDir())

	for _, file := range []string{
		"miniconda3/bin/python3", "miniconda3/lib/python3.12/__pycache__/os.pyc", "miniconda3/share/a", ".local/bin/node", ".local/share/notes/a",
		"tools/a", "code/app/.git/hooks/a", "code/app/src/a", "code/app/node_modules/a/a", "code/other/.git/hooks/a", "code/other/scripts/a",
		".bashrc", ".config/autostart/a", ".claude/commands/a", ".notes-mcp/plugins/a", "Notes/a",
	} {
		path := filepath.Join(home, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(path, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	variables := map[string]string{"PATH": filepath.Join(home, "tools") + string(filepath.ListSeparator) + filepath.Join(home, "code/other/scripts")}

	return Place{
		Home:      home,
		Workspace: filepath.Join(home, "code/app"),
		Store:     filepath.Join(home, "store"),
		Server:    "npm:notes-mcp",
		Getenv:    func(name string) string { return variables[name] },
	}
}

func TestCodeOfOtherProgramsIsNotProposed(t *testing.T) {
	t.Parallel()

	at := placeWithCode(t)

	for file, proposed := range map[string]bool{
		"miniconda3/lib/python3.12/__pycache__/argparse.pyc": false,

		"miniconda3/share/new":           false,
		"tools/ls":                       false,
		".local/bin/ls":                  false,
		".bashrc":                        false,
		".config/autostart/new.desktop":  false,
		".claude/commands/new.md":        false,
		"code/app/.git/hooks/pre-commit": false,
		"code/app/node_modules/a/a":      false,
		"code/other/.git/hooks/pre-push": false,
		"code/other/scripts/a":           false,
		"code/other/new":                 true,
		"code/app/src/a":                 true,
		".local/share/notes/a":           true,
		".notes-mcp/plugins/a":           true,
		"Notes/new":                      true,
	} {
		path := filepath.Join(at.Home, file)

		if grant := at.Grant(path, true); (grant != "") != proposed {
			t.Errorf("a failed call that writes %s leads to a question about %q", file, grant)
		}

		var r Recorder

		r.saw(trace.Attempt{Kind: trace.Write, Path: path})

		if got := r.Learned(at, nil).Permissions.Filesystem; (len(got) > 0) != proposed {
			t.Errorf("a start that writes %s leads to %v", file, got)
		}
	}
}

func TestRunLaterFollowsLinks(t *testing.T) {
	t.Parallel()

	at := placeWithCode(t)
	link := filepath.Join(at.Home, "Notes/link")

	if err := os.Symlink(filepath.Join(at.Home, "tools"), link); err != nil {
		t.Skip(err)
	}

	if !at.RunLater(filepath.Join(link, "new")) {
		t.Error("a link to a directory on PATH may be written")
	}
}
