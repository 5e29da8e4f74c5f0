package manifest_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func TestCheck(t *testing.T) {
	number, boolean, choice := manifest.Rule{Type: "number"}, manifest.Rule{Type: "boolean"}, manifest.Rule{Choices: []string{"a", "b"}}
	for _, c := range []struct {
		rule manifest.Rule
		v    string
		kind core.Kind
	}{
		{manifest.Rule{}, "", ""}, {manifest.Rule{}, "anything\nat all", ""}, {manifest.Rule{}, "a\x00b", core.Invalid},
		{manifest.Rule{}, strings.Repeat("x", manifest.Max), ""}, {manifest.Rule{}, strings.Repeat("x", manifest.Max+1), core.TooLarge},
		{number, "1", ""}, {number, "-1.5e3", ""}, {number, "", core.Invalid}, {number, "NaN", core.Invalid},
		{number, "inf", core.Invalid}, {number, "1e999", core.Invalid}, {number, "1 ", core.Invalid},
		{boolean, "true", ""}, {boolean, "false", ""}, {boolean, "True", core.Invalid}, {boolean, "", core.Invalid},
		{choice, "a", ""}, {choice, "A", core.Invalid}, {choice, "", core.Invalid},
		{manifest.Rule{Type: "filepath"}, "/not/there", ""},
	} {
		err := c.rule.Check("KEY", c.v)
		if core.KindOf(err) != c.kind && (err != nil || c.kind != "") {
			t.Errorf("%+v %.20q: %v", c.rule, c.v, err)
		}

		if err != nil && !strings.Contains(err.Error(), "KEY") {
			t.Errorf("%v does not name the input", err)
		}
	}

	for _, r := range []manifest.Rule{{Secret: true, Type: "number"}, {Secret: true, Type: "boolean"}, {Secret: true, Choices: []string{"a"}}} {
		if err := r.Check("KEY", "hunter2"); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%+v: %v", r, err)
		}
	}
}
