package app

import "github.com/mcphub/mcphub/internal/core"

// TokensText returns ", about 1,200 tokens", or "" for 0.
func TokensText(n int) string {
	if n == 0 {
		return ""
	}

	return ", about " + core.Rounded(n) + " tokens"
}
