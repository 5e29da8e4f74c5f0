package edit_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts/edit"
)

// aliases returns lines that expand to ten to the power of their number.
func aliases(lines int) string {
	text := "a0: &a0 {k: [x,x,x,x,x,x,x,x,x,x]}\n"
	for i := 1; i < lines; i++ {
		text += fmt.Sprintf("a%d: &a%d {k: [%s*a%d]}\n", i, i, strings.Repeat(fmt.Sprintf("*a%d, ", i-1), 9), i-1)
	}

	return text
}

// TestHostileFiles: a file in a cloned project cannot crash mcpm or exhaust the machine.
func TestHostileFiles(t *testing.T) {
	keys := ""
	for i := range 10001 {
		keys += fmt.Sprintf("a%d=1\n", i)
	}

	tests := []struct{ name, language, text, want string }{
		{"deep JSON", "json", `{"servers":` + strings.Repeat("[", 1500000), "it is nested deeper than 500 levels on line 1"},
		{"deep YAML", "yaml", "servers: " + strings.Repeat("[", 60000), "it is nested deeper than 100 levels on line 1"},
		{"deep YAML in a block", "yaml", "servers:\n " + strings.Repeat("- ", 30000), "it is nested deeper than 100 levels on line 2"},
		{"aliases of aliases", "yaml", aliases(12), "its aliases expand to more than 1000000 values"},
		{"many keys of TOML", "toml", keys, "it has 10001 keys; at most 10000 are allowed"},
		{"UTF-16", "json", "\xff\xfe{\x00}\x00", "it is not a UTF-8 text file"},
	}
	for _, tt := range tests {
		spot := edit.Spot{Language: tt.language, Key: "servers"}
		_, readErr := edit.Entries([]byte(tt.text), spot)
		_, standardErr := edit.Standard([]byte(tt.text), spot)
		_, _, insertErr := edit.Insert([]byte(tt.text), spot, "a", json.RawMessage(`{"command":"b"}`))

		_, removeErr := edit.Remove([]byte(tt.text), spot, "a", edit.Undo{}, true)
		for verb, err := range map[string]error{"Entries": readErr, "Standard": standardErr, "Insert": insertErr, "Remove": removeErr} {
			if he, ok := err.(*core.Error); !ok || he.Message != tt.want || he.Hint == "" {
				t.Errorf("%s, %s: %.200v", tt.name, verb, err)
			}
		}
	}
}
