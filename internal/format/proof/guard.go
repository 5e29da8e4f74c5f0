package proof

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	leastResult, mostResult = 1 << 10, 64 << 20
	mostTimeout             = 24 * time.Hour
)

// GuardRules are the guard's settings for a server, in .mcpmrc and in a managed configuration.
type GuardRules struct {
	Tools     map[string]string `json:"tools,omitempty"`
	Changes   string            `json:"changes,omitempty"` // Changes says which changes of locked code pass without the user.
	Secrets   string            `json:"secrets,omitempty"`
	MaxResult string            `json:"maxResult,omitempty"`
	Timeout   string            `json:"timeout,omitempty"`
}

// The values of [GuardRules.Changes].
const (
	HarmlessChanges = "harmless"
	NoChanges       = "none"
)

// Limits validates all settings, and returns the limits. Those that are not set are 0.
func (g *GuardRules) Limits() (maxResult int64, timeout time.Duration, err error) {
	for pattern, word := range g.Tools {
		if !slices.Contains([]string{"allow", "ask", "deny"}, word) {
			return 0, 0, fmt.Errorf("tools.%s is %q; it must be allow, ask or deny", pattern, word)
		}
	}

	if !slices.Contains([]string{"", HarmlessChanges, NoChanges}, g.Changes) {
		return 0, 0, fmt.Errorf("changes is %q; it must be harmless or none", g.Changes)
	}

	if !slices.Contains([]string{"", "pass", "mask", "block"}, g.Secrets) {
		return 0, 0, fmt.Errorf("secrets is %q; it must be block, mask or pass", g.Secrets)
	}

	if g.MaxResult != "" {
		if maxResult, err = parseSize(g.MaxResult); err != nil || maxResult < leastResult || maxResult > mostResult {
			return 0, 0, fmt.Errorf("maxResult is %q; use a size between 1Ki and 64Mi, such as 4Mi", g.MaxResult)
		}
	}

	if g.Timeout != "" {
		if timeout, err = time.ParseDuration(g.Timeout); err != nil || timeout <= 0 || timeout > mostTimeout {
			return 0, 0, fmt.Errorf("timeout is %q; use a duration up to 24h, such as 90s", g.Timeout)
		}
	}

	return maxResult, timeout, nil
}

// parseSize parses a number of bytes: 500000, 512Ki, 4Mi.
func parseSize(text string) (int64, error) {
	factor := int64(1)

	for unit, f := range map[string]int64{"Ki": 1 << 10, "Mi": 1 << 20} {
		if number, ok := strings.CutSuffix(text, unit); ok {
			text = number
			factor = f
		}
	}

	n, err := strconv.ParseInt(text, 10, 32)

	return n * factor, err
}
