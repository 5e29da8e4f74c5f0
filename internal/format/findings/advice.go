package findings

import (
	"bytes"
	"os"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// A check that cannot run gives its reason, and after a semicolon what to do about it. These match the start of that advice.
var (
	toOperator  = lazyregexp.New(`; (?:install|import|download|update|to see why|to download|mcpm doctor|mcpm scan and)\b`)
	toPublisher = lazyregexp.New(`; (?:publish|shorten)\b`)
)

// Advice says how the checks that did not run can run. Users of a server can do nothing about it.
type Advice struct {
	ForOperator  []string // ForOperator is for the person who runs the scan.
	ForPublisher []string
}

// splitReason separates the reason of a result from its advice.
func (r Result) splitReason() (reason string, advice Advice) {
	if r.Status != NotRun {
		return r.Reason, Advice{}
	}

	full := []string{r.Check + ": " + r.Reason}

	if end := toOperator.FindString(r.Reason); end != "" {
		reason, _, _ = strings.Cut(r.Reason, end)
		return reason, Advice{ForOperator: full}
	}

	if end := toPublisher.FindString(r.Reason); end != "" {
		reason, _, _ = strings.Cut(r.Reason, end)
		return reason, Advice{ForPublisher: full}
	}

	return r.Reason, Advice{}
}

// TakeAdvice removes the advice from the reasons in a report, so that everyone can be shown the report.
func (r *Report) TakeAdvice() (all Advice) {
	for i, result := range r.Results {
		reason, advice := result.splitReason()

		r.Results[i].Reason = reason
		all.ForOperator = append(all.ForOperator, advice.ForOperator...)
		all.ForPublisher = append(all.ForPublisher, advice.ForPublisher...)
	}

	return all
}

// suggestedDays is how long a suggested exception lasts.
const suggestedDays = 90

// ExceptionFor returns an exception for one finding and nothing else. The user fills in the reason.
func ExceptionFor(f Finding, now time.Time) Exception {
	e := Exception{ID: f.Advisory, Package: f.Package, Reason: "WHY", Until: now.UTC().AddDate(0, 0, suggestedDays).Format(time.DateOnly)}

	if f.Advisory == "" {
		e.ID = f.Rule
		e.Tool = f.Tool
		e.Host = f.Host
	}

	if f.Advisory == "" && f.Tool == "" {
		e.File = f.File
	}

	return e
}

// ToPaste returns an exception as a user adds it to a file. If the file does not exist, that is its whole content.
func (e Exception) ToPaste(file string) string {
	var fields []string

	for _, field := range [][2]string{
		{"id", e.ID}, {"server", e.Server}, {"package", e.Package}, {"file", e.File}, {"tool", e.Tool}, {"host", e.Host}, {"reason", e.Reason}, {"until", e.Until},
	} {
		if field[1] != "" {
			fields = append(fields, `"`+field[0]+`": `+string(bytes.TrimSpace(core.JSON(field[1]))))
		}
	}

	text := "{" + strings.Join(fields, ", ") + "}"
	if _, err := os.Stat(file); err != nil {
		return `{"exceptions": [` + text + `]}`
	}

	return text
}
