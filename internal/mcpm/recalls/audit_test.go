package recalls

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/store"
)

// FuzzTree: no package that encoding/json sees can hide from an audit.
func FuzzTree(f *testing.F) {
	f.Add(`{"needs":["a"],"PACKAGES":{"node_modules/\u0061":{"x":["\\",{"\"":1}],"version":"1","Version":"2","dependencies":{"a":"*"}}}}`)
	f.Fuzz(func(t *testing.T, text string) {
		skimLockfile([]byte(text))

		tree, _ := treeOf(&store.Artifact{Type: "npm", Tree: &store.Tree{Document: []byte(text)}})
		seen := map[string]string{}

		for i, p := range tree.packages {
			seen[p.key] = p.Version

			tree.pathTo(&tree.packages[i])
		}

		var doc struct {
			Packages map[string]struct{ Version string }
		}
		if json.NewDecoder(strings.NewReader(text)).Decode(&doc) != nil {
			return
		}

		for key, p := range doc.Packages {
			if seen[key] != p.Version {
				t.Errorf("%q: %q, not %q", key, seen[key], p.Version)
			}
		}
	})
}

func TestPaths(t *testing.T) {
	tree, _ := treeOf(&store.Artifact{Type: "npm", Identifier: "a", Tree: &store.Tree{Document: []byte(`{"packages": {
		"node_modules/a": {"dependencies": {"@s/b": "*"}}, "node_modules/a/node_modules/@s/b": {"dependencies": {"c": "*"}},
		"node_modules/c": {"name": "real", "peerDependencies": {"a": "*"}}}}`)}})

	if got := strings.Join(tree.pathTo(&tree.packages[2]), " > "); got != "a > @s/b > real" {
		t.Error(got)
	}
}
