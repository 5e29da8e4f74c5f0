package guard

import (
	"bytes"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// If a client reads a file with a secret, its copy has a placeholder instead. Writing the copy back would replace the real
// value, so messages of clients must not contain placeholders.

// placeholder returns the text that replaces a secret in the answers of a server.
func placeholder(name string) string { return "[secret " + name + "]" }

// variablePlaceholders matches placeholders of secrets that are named like environment variables.
var variablePlaceholders = lazyregexp.New(`\[secret [A-Z][A-Z0-9]*(?:_[A-Z0-9]+)*\]`)

// placeholderIn returns a placeholder in the strings of a JSON value, or "". It may come from a server of another
// process, whose secrets this vault does not have, so every placeholder with the name of a variable counts.
func (v *Vault) placeholderIn(raw []byte) string {
	if !bytes.Contains(raw, []byte("[secret ")) && !bytes.Contains(raw, []byte(`\u`)) {
		return ""
	}

	found := ""

	mapStrings(raw, func(s string) string {
		if found == "" && strings.Contains(s, "[secret ") {
			found = v.findPlaceholder(s)
		}

		return s
	})

	return found
}

func (v *Vault) findPlaceholder(text string) string {
	v.mu.RLock()
	defer v.mu.RUnlock()

	for _, g := range v.values {
		if p := placeholder(g.name); strings.Contains(text, p) {
			return p
		}
	}

	return variablePlaceholders.FindString(text)
}
