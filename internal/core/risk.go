package core

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/human"
)

// Risk is a severity: how much harm a finding or a vulnerability can do.
type Risk string

// Levels of risk, in ascending order.
const (
	Low      Risk = "low"
	Medium   Risk = "medium"
	High     Risk = "high"
	Critical Risk = "critical"
)

// Risks lists all levels in ascending order.
var Risks = []Risk{Low, Medium, High, Critical}

// Rank is 1 for low to 4 for critical, and 0 for anything else.
func (s Risk) Rank() int { return slices.Index(Risks, s) + 1 }

// ParseRisk parses a severity in any case. "moderate" is the name of medium at npm and GitHub.
func ParseRisk(text string) (Risk, error) {
	s := Risk(strings.ToLower(text))
	if s == "moderate" {
		s = Medium
	}

	if s.Rank() == 0 {
		return "", Errorf(Invalid, "%s is not a severity", human.Quote(text)).WithHint("use low, medium, high, or critical")
	}

	return s, nil
}
