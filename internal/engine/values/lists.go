package values

import (
	"encoding/json"

	"github.com/mcphub/mcphub/internal/engine/store"
)

// Names under which mcpm config stores lists besides the values of inputs, whose names have no colon.
const (
	Arguments = "run:args"  // Arguments stores the arguments that follow those of the server.
	Tools     = "run:tools" // Tools stores the patterns of the tools that applications see.
	Refused   = "run:never" // Refused stores the permissions that the user does not want to be asked about again.
)

// All stands for everything that is stored for a server, in mcpm config --unset.
const All = "all"

// List returns a stored list.
func List(stored map[string]store.Value, name string) []string {
	return ListOf(stored[name].Text)
}

// ListOf is the inverse of TextOf. It returns nil for "".
func ListOf(text string) (out []string) {
	_ = json.Unmarshal([]byte(text), &out)
	return out
}

// TextOf returns a list as it is stored.
func TextOf(list []string) string {
	text, _ := json.Marshal(list)
	return string(text)
}
