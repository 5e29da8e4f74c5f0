//go:build unix

package scans

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnBattery(t *testing.T) {
	for files, want := range map[string]bool{
		"type=Battery status=Discharging": true, "type=Battery status=Charging": false, "type=Battery status=Discharging scope=Device": false, "type=Mains": false,
	} {
		sys := t.TempDir()
		dir := filepath.Join(sys, "class", "power_supply", "BAT0")

		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}

		for file := range strings.FieldsSeq(files) {
			name, text, _ := strings.Cut(file, "=")
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		if discharging(sys) != want {
			t.Errorf("%s: want %v", files, want)
		}
	}
}
