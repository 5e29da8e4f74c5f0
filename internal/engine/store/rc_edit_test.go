package store_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/store"
)

func TestSetSetting(t *testing.T) {
	const registry = "https://hub.acme.example"

	for old, kept := range map[string]string{
		"": "", "\n": "", "{\n  // mine\n  \"analytics\": true,\n}\n": "// mine", `{"registry": "https://old.example", "analytics": true}`: "analytics",
	} {
		home := t.TempDir()
		file := filepath.Join(home, store.RCFile)

		if old != "" {
			if err := os.WriteFile(file, []byte(old), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		if err := store.SetSetting(home, "registry", registry); err != nil {
			t.Fatal(err)
		}

		s, err := store.LoadSettings(home, "", func(string) string { return "" })
		if text, _ := os.ReadFile(file); err != nil || s.Registry != registry || !strings.Contains(string(text), kept) {
			t.Errorf("%q: %v: %s", old, err, text)
		}
	}
}
