package findings

import (
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// ParseLevel parses the severity for Fails, which may be "".
func ParseLevel(text string) (core.Risk, error) {
	if text == "" {
		return "", nil
	}

	return core.ParseRisk(text)
}

// Fails returns why a report is not good enough, or "": its verdict is bad, or a check failed. With a severity, the findings
// of at least that severity decide in place of the verdict, also those to review.
func (r *Report) Fails(least core.Risk) string {
	failing := len(r.Failing(least))

	switch {
	case failing > 0 && least == "":
		return core.Plural(failing, "proven finding")
	case failing > 0:
		return fmt.Sprintf("%s of severity %s or higher", core.Plural(failing, "finding"), least)
	}

	for _, result := range r.Results {
		if result.Status == Failed {
			return "the check " + result.Check + " failed: " + result.Reason
		}
	}

	return ""
}

// Failing returns the findings because of which Fails reports a failure.
func (r *Report) Failing(least core.Risk) []Finding {
	if least == "" {
		return r.Against()
	}

	return slices.DeleteFunc(r.Findings(), func(f Finding) bool { return !f.Counts() || f.Severity.Rank() < least.Rank() })
}
