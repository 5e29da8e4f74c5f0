package trial

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

func TestChangesFiles(t *testing.T) {
	t.Parallel()

	for _, tt := range []struct {
		tool core.Capability
		want bool
	}{
		{core.Capability{Name: "count-matches", Description: "Count matches in files"}, false},
		{core.Capability{Name: "get_commit", Description: "Shows the changes of a commit"}, false},
		{core.Capability{Name: "lint-run", Description: "Run the linter and return its issues. Adjust its settings, and run it again."}, false},
		{core.Capability{Name: "format", Annotations: &core.Annotations{ReadOnly: true}}, false},
		{core.Capability{Name: "tidy", Annotations: &core.Annotations{Destructive: true}}, true},
		{core.Capability{Name: "findAndReplace"}, true},
		{core.Capability{Name: "git_commit"}, true},
		{core.Capability{Name: "tidy", Description: "Removes unused imports"}, true},
		{core.Capability{Name: "chart", Description: "Draws a chart. It is saved as a PNG file."}, true},
		{core.Capability{Name: "run", Description: "Runs any shell command"}, true},
		{toolWith("chart", "outputPath", "")[0], true},
	} {
		if got := changesFiles(tt.tool); got != tt.want {
			t.Errorf("%s (%s): %v", tt.tool.Name, tt.tool.Description, got)
		}
	}
}
