package local

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/advisory/advisorytest"
	"github.com/mcphub/mcphub/internal/digest"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/install"
)

// BenchmarkAudit reads a lockfile with 50 servers and 10,000 packages, and compares it with 250,000 advisories.
func BenchmarkAudit(b *testing.B) {
	const url = "http://hub.test"

	home, lock := install.Home{Dir: b.TempDir()}, install.NewLockfile()

	for s := range 50 {
		all := map[string]any{}

		for i := range 200 {
			needs := map[string]string{fmt.Sprint("lib-", s*200+(2*i+1)%200): "^1.0.0", fmt.Sprint("lib-", s*200+(2*i+2)%200): "^1.0.0"}
			all[fmt.Sprint("node_modules/lib-", s*200+i)] = map[string]any{"version": "1.4.0", "integrity": digest.SRI512(nil), "dependencies": needs}
		}

		tree := &install.Tree{Integrity: digest.SRI512(nil), Document: hub.JSON(map[string]any{"packages": all})}
		lock.Servers[hub.Name(fmt.Sprint("acme/s", s))] = &install.Locked{Version: "1.0.0", Registry: url, Manifest: digest.SHA256(nil),
			Artifacts: []install.Artifact{{Type: "npm", Identifier: fmt.Sprint("lib-", s*200), Version: "1.4.0", Tree: tree}}}
	}

	text, _ := lock.Bytes()
	file := filepath.Join(home.Dir, install.LockFile)

	for path, data := range map[string][]byte{file: text, Of(home, url).path(databaseFile): advisorytest.Bytes(b, time.Now(), advisorytest.Many(250_000, time.Now())...)} {
		if err := install.WriteCache(path, data); err != nil {
			b.Fatal(err)
		}
	}

	defer debug.SetGCPercent(debug.SetGCPercent(800)) // like the command

	for b.Loop() {
		lock, err := ReadLockfile(file)
		if err != nil {
			b.Fatal(err)
		}

		a, found := &Auditor{Home: home, Settings: &install.Settings{Registry: url}}, 0

		for id, e := range lock.Servers {
			r, _ := a.Check(id, e)
			found += len(r.Findings)
		}

		if a.Close(); found != 400 {
			b.Fatal(found, "findings")
		}
	}
}

// FuzzTree: no package that encoding/json sees can hide from an audit.
func FuzzTree(f *testing.F) {
	f.Add(`{"needs":["a"],"PACKAGES":{"node_modules/\u0061":{"x":["\\",{"\"":1}],"version":"1","Version":"2","dependencies":{"a":"*"}}}}`)
	f.Fuzz(func(t *testing.T, text string) {
		skimLockfile([]byte(text))

		tree, _ := treeOf(&install.Artifact{Type: "npm", Tree: &install.Tree{Document: []byte(text)}})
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
	tree, _ := treeOf(&install.Artifact{Type: "npm", Identifier: "a", Tree: &install.Tree{Document: []byte(`{"packages": {
		"node_modules/a": {"dependencies": {"@s/b": "*"}}, "node_modules/a/node_modules/@s/b": {"dependencies": {"c": "*"}},
		"node_modules/c": {"name": "real", "peerDependencies": {"a": "*"}}}}`)}})

	if got := strings.Join(tree.pathTo(&tree.packages[2]), " > "); got != "a > @s/b > real" {
		t.Error(got)
	}
}
