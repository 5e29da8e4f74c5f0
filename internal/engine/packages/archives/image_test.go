package archives_test

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/archives"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// pinned locks an archive with this manifest.json.
func pinned(t *testing.T, about string) (archives.Manager, *store.Locked, *model.Package) {
	t.Helper()
	s, p := newShelf(t, about)

	k, e := s.keeper(t), &store.Locked{Version: "1.0.0"}
	if err := k.Pin(t.Context(), p, e, nil); err != nil {
		t.Fatal(err)
	}

	return k, e, p
}

// TestInImage: an image starts the same as mcpm run, with the paths in the image. It lists the values that users
// provide, and has defaults for variables.
func TestInImage(t *testing.T) {
	asks := `"user_config":{"port":{"type":"number","default":8},"key":{"type":"string","sensitive":true},"dirs":{"type":"directory","multiple":true,"default":["${HOME}/a"]}}`
	for _, tt := range []struct{ server, words, env string }{
		{`{"type":"node","entry_point":"server/index.js"}`, "node ${bundle}/server/index.js", ""},
		{`{"type":"python","entry_point":"server/index.js","mcp_config":{"command":"python","args":["${__dirname}${/}server/index.js","{a}",""],"env":{"PYTHONPATH":"${__dirname}/lib"}}}`,
			"python3 ${bundle}/server/index.js {a} ", "PYTHONPATH=${bundle}/lib"},
		{`{"type":"binary","entry_point":"server/index.js","mcp_config":{"args":["-p=${user_config.port}","${user_config.dirs}"],"env":{"DIRS":"${user_config.dirs}","KEY":"is ${user_config.key}","PORT":"${user_config.port}"}}}`,
			"${bundle}/server/index.js -p=${port} ${dirs}", "DIRS=${HOME}/a KEY=is ${key} PORT=8"},
		{
			`{"type":"node","entry_point":"x.js","mcp_config":{"command":"node","platform_overrides":{"linux":{"args":["${__dirname}/l.js"]}}}}`,
			"node ${bundle}/l.js", "",
		},
	} {
		k, e, p := pinned(t, `{"manifest_version":"0.3","server":`+tt.server+`,`+asks+`}`)

		in, err := k.InImage(e, p, "${bundle}")
		if err != nil {
			t.Errorf("%s: %v", tt.server, err)
			continue
		}

		var env []string
		for _, name := range slices.Sorted(maps.Keys(in.Env)) {
			env = append(env, name+"="+in.Env[name])
		}

		if words := strings.Join(append([]string{in.Command}, in.Args...), " "); words != tt.words || strings.Join(env, " ") != tt.env {
			t.Errorf("%s starts %q with %q", tt.server, words, env)
		}
	}
}

// TestInImagePackage: arguments that server.json adds to an archive are in the image, too.
func TestInImagePackage(t *testing.T) {
	k, e, p := pinned(t, about(`,"compatibility":{"runtimes":{"node":">=20"}}`))
	p.RuntimeArguments = []model.Argument{{Type: model.ArgumentTypeNamed, Name: "--quiet"}}
	p.PackageArguments = []model.Argument{
		{Type: model.ArgumentTypeNamed, Name: "--level", InputWithVariables: model.InputWithVariables{Input: model.Input{Value: "info"}}},
		{Type: model.ArgumentTypeNamed, Name: "--zone", ValueHint: "zone"},
		{Type: model.ArgumentTypePositional, ValueHint: "where"},
	}
	p.EnvironmentVariables = []model.KeyValueInput{{Name: "TOKEN", InputWithVariables: model.InputWithVariables{Input: model.Input{IsRequired: true}}}}

	added := filepath.Join(k.Home.Trees().Path(e.Artifacts[0].Tree.ID(platform)), "added.js")
	if err := os.WriteFile(added, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	in, err := k.InImage(e, p, "/app")
	if err != nil {
		t.Fatal(err)
	}

	if got := strings.Join(in.Args, " "); got != "--quiet /app/server/index.js --level info ${where}" ||
		in.Env["TOKEN"] != "${TOKEN}" || in.Runtime != "node >=20" || !slices.Equal(in.Added, []string{"added.js"}) {
		t.Errorf("%+v", in)
	}
}

// TestInImageRefused: no image is built from archives for other systems, changed files, or archives that are not
// locked.
func TestInImageRefused(t *testing.T) {
	k, e, p := pinned(t, about(`,"compatibility":{"platforms":["darwin"]}`))
	if _, err := k.InImage(e, p, "/app"); core.KindOf(err) != core.Invalid || !strings.Contains(err.Error(), "is for darwin, but images require linux") {
		t.Errorf("for another system: %v", err)
	}

	k, e, p = pinned(t, about(""))

	file := filepath.Join(k.Home.Trees().Path(e.Artifacts[0].Tree.ID(platform)), "server", "index.js")
	if err := os.Chmod(file, 0o600); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(file, []byte("evil"), 0o600); err != nil {
		t.Fatal(err)
	}

	if _, err := k.InImage(e, p, "/app"); core.KindOf(err) != core.Integrity {
		t.Errorf("other files: %v", err)
	}

	if _, err := k.InImage(&store.Locked{}, p, "/app"); core.KindOf(err) != core.NotFound {
		t.Errorf("not locked: %v", err)
	}
}
