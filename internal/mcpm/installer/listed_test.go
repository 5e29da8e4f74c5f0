package installer

import (
	"testing"

	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func TestListedToolsCountInAnUpdate(t *testing.T) {
	t.Parallel()

	empty := &manifest.Manifest{Servers: map[string]manifest.ServerSpec{"default": {}}}
	list := changes.Versions(withListedTools(empty, []string{"read", "apply"}), withListedTools(empty, []string{"read"}))

	if got, want := list.Summary(5), "the tool apply was removed"; got != want {
		t.Errorf("the changes are %q, want %q", got, want)
	}
}
