package packages

import (
	"path/filepath"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/store"
)

func TestBoundNode(t *testing.T) {
	for _, c := range []struct {
		symbol      string
		built, want int
	}{
		{"node_register_module_v115", 0, 20},
		{"_node_register_module_v999", 40, 40},
		{"node_module_register", 22, 22},
		{"napi_register_module_v1", 22, 0},
	} {
		dir := t.TempDir()

		for name, text := range map[string]string{"binding.gyp": "{}", "build/Release/a.node": "ELF\x00" + c.symbol + "\x00"} {
			if err := store.WriteFile(filepath.Join(dir, "node_modules", "@acme", "addon", name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}

		if got := boundNode(dir, c.built); got != c.want {
			t.Errorf("%s: got %d, want %d", c.symbol, got, c.want)
		}
	}
}
