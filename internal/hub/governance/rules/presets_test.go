package rules_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/governance/rules"
)

func parse(t *testing.T, text string) *proof.Rules {
	t.Helper()

	r, err := proof.ParseRules([]byte(text), "@acme")
	if err != nil {
		t.Fatal(err)
	}

	return r
}

func apply(t *testing.T, preset, text string) *proof.Rules {
	t.Helper()

	next, err := rules.Form{Preset: preset}.Apply(parse(t, text))
	if err != nil {
		t.Fatal(err)
	}

	return parse(t, string(next))
}

func TestTheFormRecognizesEachPreset(t *testing.T) {
	t.Parallel()

	for _, preset := range rules.Presets() {
		form, err := rules.FormOf(apply(t, preset.ID, `{"mode":"warn","sandbox":"container"}`))
		if err != nil {
			t.Fatal(err)
		}

		if form.Preset != preset.ID {
			t.Errorf("%s is shown as %q", preset.ID, form.Preset)
		}
	}
}

func TestPresetsKeepOtherRules(t *testing.T) {
	t.Parallel()

	const (
		exceptions = `"exceptions":[{"server":"@acme/db","rule":"requireApproval","reason":"x"}]`
		forOne     = `{"servers":["@acme/db"],"versions":"^2"}`
		before     = `{"binds":"machines","policies":[` + forOne + `,{"binds":"members","requireApproval":true,` + exceptions + `}]}`
	)

	for preset, want := range map[string]string{
		"approved": `{"requireApproval":true,` + exceptions + `,"inventory":true,"policies":[` + forOne + `]}`,
		"none":     `{"policies":[` + forOne + `]}`,
	} {
		if got := string(core.JSON(apply(t, preset, before))); got != want {
			t.Errorf("%s: got %s, want %s", preset, got, want)
		}
	}
}
