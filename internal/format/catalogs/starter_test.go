package catalogs_test

import (
	"regexp"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func TestStarter(t *testing.T) {
	entries, err := catalogs.Starter()
	if err != nil {
		t.Fatal(err)
	}

	seen := map[string]bool{}
	must := map[string]int{
		"io.github.modelcontextprotocol/server-everything": 14, "io.github.modelcontextprotocol/server-filesystem": 14,
		"io.github.modelcontextprotocol/server-memory": 9, "io.github.modelcontextprotocol/server-sequential-thinking": 1,
		"io.github.modelcontextprotocol/server-time": 2, "io.github.modelcontextprotocol/server-fetch": 1, "io.github.modelcontextprotocol/server-git": 12,
	}

	for _, e := range entries {
		sound(t, e)

		if claim := e.Server.Name.Claim(); seen[claim] {
			t.Errorf("%s is there twice", e.Name)
		} else {
			seen[claim] = true
		}

		m, issues, err := manifest.Parse(e.Version.Manifest)
		if err != nil || len(issues) > 0 {
			t.Fatalf("%s: %v %v", e.Name, err, issues)
		}

		for _, is := range m.Validate(manifest.ForPublish) {
			// Names from elsewhere may have capitals. Everything else must meet our rules for publishers.
			if is.Code != manifest.CodeName || is.Path != "name" {
				t.Errorf("%s: %s: %s", e.Name, is.Path, is.Message)
			}
		}

		sj, _ := m.ServerJSON()
		for _, is := range manifest.ValidateServerJSON(sj) {
			t.Errorf("%s: server.json: %s: %s", e.Name, is.Path, is.Message)
		}

		if e.Server.Description == "" || e.Server.Title == "" || len(e.Server.Categories) == 0 || len(e.Server.Keywords) == 0 {
			t.Errorf("%s is not described", e.Name)
		}

		if e.Version.State != core.Published || e.Server.Origin != catalogs.OriginStarter {
			t.Errorf("%s: %s from %s", e.Name, e.Version.State, e.Server.Origin)
		}

		startable(t, e.Name, m)

		if want, ok := must[e.Name]; ok {
			if e.Version.Facts.Tools != want {
				t.Errorf("%s declares %d tools", e.Name, e.Version.Facts.Tools)
			}

			delete(must, e.Name)
		}
	}

	for name := range must {
		t.Errorf("%s is missing", name)
	}

	if len(entries) < 100 {
		t.Errorf("only %d entries", len(entries))
	}
}

var pinnedRE = regexp.MustCompile(`(@|==)\d`)

// startable checks that each entry can start with its required values, in a fixed version.
func startable(t *testing.T, name string, m *manifest.Manifest) {
	t.Helper()

	for key, spec := range m.Servers {
		_, missing, err := manifest.Launch(m, spec, nil)
		if err != nil {
			t.Errorf("%s %s: %v", name, key, err)
			continue
		}

		vars := map[string]string{}
		for _, v := range missing {
			vars[v.Name] = "value"
			if v.Description == "" {
				t.Errorf("%s %s: %s is not described", name, key, v.Name)
			}
		}

		l, missing, err := manifest.Launch(m, spec, vars)
		if err != nil || len(missing) > 0 {
			t.Errorf("%s %s: %v, missing %v", name, key, err, missing)
			continue
		}

		pinned := l.URL != ""
		for _, a := range l.Args {
			pinned = pinned || pinnedRE.MatchString(a)
		}

		if !pinned {
			t.Errorf("%s %s is not pinned: %s %v", name, key, l.Command, l.Args)
		}
	}
}
