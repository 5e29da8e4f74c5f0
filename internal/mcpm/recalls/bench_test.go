package recalls

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/store"
)

// BenchmarkTree pairs the skimmer with encoding/json, for the 300 packages of a server that mcpm run checks before it starts.
func BenchmarkTree(b *testing.B) {
	packages := map[string]any{}
	for i := range 300 {
		packages[fmt.Sprint("node_modules/package-", i)] = map[string]any{
			"version": "1.2.3", "integrity": "sha512-" + strings.Repeat("A", 88), "license": "MIT",
			"dependencies": map[string]string{"one": "^1.0.0", "two": "^2.0.0"}, "engines": map[string]string{"node": ">=18"},
		}
	}

	document, _ := json.MarshalIndent(map[string]any{"packages": packages}, "          ", "  ")

	b.Run("skimmer", func(b *testing.B) {
		for b.Loop() {
			treeOf(&store.Artifact{Type: "npm", Tree: &store.Tree{Document: document}})
		}
	})
	b.Run("library", func(b *testing.B) {
		for b.Loop() {
			var doc struct {
				Packages map[string]struct{ Name, Version string }
			}

			if err := json.Unmarshal(document, &doc); err != nil {
				b.Fatal(err)
			}
		}
	})
}
