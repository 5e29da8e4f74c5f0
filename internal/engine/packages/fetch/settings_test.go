package fetch

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

func TestReadSettings(t *testing.T) {
	for text, tt := range map[string]struct {
		want string
		kind core.Kind
	}{
		"a=1\n":                            {"a=1\n", ""},
		"\xef\xbb\xbfa=1\r\nb=2\rc=3":      {"a=1\nb=2\nc=3", ""},
		"\xff\xfea\x00=\x001\x00":          {"a=1", ""},
		"# caf\xe9\n\t; caf\xe9\na=1":      {"# caf\uFFFD\n\t; caf\uFFFD\na=1", ""},
		"a=caf\xe9":                        {"a=caf\uFFFD", core.Invalid},
		"a=1 # caf\xe9":                    {"a=1 # caf\uFFFD", core.Invalid},
		"a\x00=\x001\x00":                  {"a\x00=\x001\x00", core.Invalid},
		strings.Repeat("x", maxSettings):   {strings.Repeat("x", maxSettings), ""},
		strings.Repeat("x", maxSettings+1): {"", core.TooLarge},
	} {
		got, err := ReadSettings(write(t, filepath.Join(t.TempDir(), "settings"), text))
		if got != tt.want || core.KindOf(err) != tt.kind || (tt.kind == "" && err != nil) {
			t.Errorf("%.40q: %.40q, %v", text, got, err)
		}
	}

	for _, path := range []string{"", t.TempDir(), filepath.Join(t.TempDir(), "none")} {
		if text, err := ReadSettings(path); text != "" || err != nil {
			t.Errorf("%q: %q, %v", path, text, err)
		}
	}
}
