package core

import (
	"strings"
	"testing"
)

func TestShownReadme(t *testing.T) {
	for text, end := range map[string]string{
		"# Short": "# Short",
		strings.Repeat("a line\n", MaxReadme)[:MaxReadme]:           "a line" + readmeCut,
		("```\n" + strings.Repeat("code\n", MaxReadme))[:MaxReadme]: "code\n```" + readmeCut,
		strings.Repeat("漢", MaxReadme/3):                            "漢" + readmeCut,
	} {
		shown := (&Version{Readme: text}).ShownReadme()
		if again := (&Version{Readme: shown}).ShownReadme(); !strings.HasSuffix(shown, end) || again != shown {
			t.Errorf("%.10q ends with %q", text, shown[max(0, len(shown)-100):])
		}
	}
}
