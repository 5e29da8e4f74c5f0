package app

import (
	"strconv"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/meter"
)

// Tokens estimates how many tokens the definitions of tools take in each conversation: one for four bytes. It is 0 if only
// their names are known.
func Tokens(all []core.Capability) int {
	tools, bytes, known := 0, 0, false

	for _, c := range all {
		if c.Type == core.Tool {
			tools++
			bytes += len(c.Name) + len(c.Description) + len(c.Schema)
			known = known || c.Description != "" || len(c.Schema) > 0
		}
	}

	if !known {
		return 0
	}

	return meter.DefinitionTokens(tools, bytes)
}

// TokensText returns ", about 1,200 tokens" with two digits that count, or "" for 0.
func TokensText(n int) string {
	if n == 0 {
		return ""
	}

	unit := 1
	for n/unit >= 100 {
		unit *= 10
	}

	text := strconv.Itoa((n + unit/2) / unit * unit)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}

	return ", about " + text + " tokens"
}
