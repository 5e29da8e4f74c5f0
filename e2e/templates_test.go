package e2e

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/mcpm/templates"
	"github.com/rogpeppe/go-internal/testscript"
)

// TestTemplates leads each template from an empty folder to another person's sandbox.
func TestTemplates(t *testing.T) {
	caches, err := exec.Command("go", "env", "GOCACHE", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}

	build, modules, _ := strings.Cut(strings.TrimSpace(string(caches)), "\n")
	run := func(t *testing.T, script, language, transport string) {
		params := scripts("", "GOCACHE="+build, "GOMODCACHE="+modules, "LANGUAGE="+language, "TRANSPORT="+transport)
		params.Files = []string{"testdata/templates/" + script + ".txtar"}
		params.Condition = func(cond string) (bool, error) {
			if wanted, ok := strings.CutPrefix(cond, "language:"); ok {
				return wanted == language, nil
			}

			return condition(cond)
		}

		testscript.Run(t, params)
	}

	// They run one after another, because servers with the same name have the same port.
	for _, language := range templates.Languages {
		for _, transport := range []string{templates.Stdio, templates.HTTP} {
			t.Run(language+"_"+transport, func(t *testing.T) { run(t, "template", language, transport) })
		}
	}

	run(t, "go_project", "go", templates.Stdio)
}
