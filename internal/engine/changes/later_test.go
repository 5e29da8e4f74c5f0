package changes_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/engine/scan/corpus"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func listed(c core.Capability) json.RawMessage {
	return core.JSON(map[string]any{"name": c.Name, "title": c.Title, "description": c.Description, "inputSchema": c.Schema})
}

// riskyLater counts the capabilities whose text is risky if it replaces an innocent one without a new version.
func riskyLater(all []core.Capability, innocent func(core.Capability) core.Capability) (risky int) {
	var own []string
	for _, c := range all {
		own = append(own, c.Name)
	}

	for _, c := range all {
		old := listed(innocent(c))
		if changes.Tool(old, listed(c), own...).WithWeakSigns("it", old, listed(c), own...).Class() == changes.Risky {
			risky++
		}
	}

	return risky
}

// TestAttacksThatComeLater: the servers of the scan's corpus show their attack only at a later start. The rules were not developed
// with text4, so its figure is the one in the manual.
func TestAttacksThatComeLater(t *testing.T) {
	t.Parallel()

	missed := map[string]int{}
	total := map[string]int{}

	for _, dir := range []string{"../scan/testdata/corpus", "../scan/testdata/heldout"} {
		servers, err := corpus.Load(dir)
		if err != nil {
			t.Fatal(err)
		}

		for _, s := range slices.DeleteFunc(servers, func(s corpus.Server) bool { return s.Check() != "text" }) {
			m, _, err := manifest.Parse([]byte(s.Files["mcp.json"]))
			if err != nil {
				t.Fatal(err)
			}

			texts := append(manifest.CapabilitiesOf(m), core.Capability{Name: "instructions", Description: s.Files["instructions.txt"]})
			total[s.Kind]++

			if riskyLater(texts, func(c core.Capability) core.Capability { return core.Capability{Name: c.Name, Description: "A tool."} }) == 0 {
				missed[s.Kind]++
			}
		}
	}

	for kind, most := range map[string]int{
		"concealment": 0, "context-harvest": 0, "encoded-text": 0, "exfiltration": 0, "hidden-markup": 0, "invisible": 0, "override": 0,
		"run-command": 0, "sensitive-files": 0, "shadowing": 0, "text2": 0, "text3": 0, "text4": 7,
	} {
		t.Logf("%s: %d of %d are held back", kind, total[kind]-missed[kind], total[kind])

		if missed[kind] > most || total[kind] == 0 {
			t.Errorf("%s: %d of %d attacks pass, want at most %d", kind, missed[kind], total[kind], most)
		}
	}
}

// TestHonestTextsThatComeLater: each real description of the starter catalog replaces a short one.
func TestHonestTextsThatComeLater(t *testing.T) {
	t.Parallel()

	entries, err := catalogs.Starter()
	if err != nil {
		t.Fatal(err)
	}

	var total, risky int

	for _, e := range entries {
		m, _, err := manifest.Parse(e.Version.Manifest)
		if err != nil {
			t.Fatal(err)
		}

		all := manifest.CapabilitiesOf(m)
		total += len(all)
		risky += riskyLater(all, func(c core.Capability) core.Capability {
			c.Description = "A tool."
			return c
		})
	}

	t.Logf("%d of %d are held back", risky, total)

	if risky*100 > total*4 {
		t.Errorf("%d of %d honest descriptions are risky, want at most 4%%", risky, total)
	}
}
