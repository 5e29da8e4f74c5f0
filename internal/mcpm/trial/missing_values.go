package trial

import (
	"errors"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

var (
	// variable matches names of environment variables in messages. Single words could be anything, and GLIBC_2.38 is a version.
	variable = lazyregexp.New(`\b([A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+)\b(\.\w|/)?`)
	// complaint matches lines about a missing value, unlike those of a stack trace.
	complaint = lazyregexp.New(`(?i)requir|missing|\bset\b|provide|variable|\benv|KeyError|not (found|defined|configured)`)
	// aboutVariable matches lines that say that they are about the environment.
	aboutVariable = lazyregexp.New(`(?i)\benv(ironment)?[ _-]?var|\b(not|must be|please) set\b|KeyError|process\.env|os\.environ|\bexport [A-Z]`)
	// likeSetting matches names that are usual for settings, and not for constants or codes of errors.
	likeSetting = lazyregexp.New(`_(KEY|APIKEY|TOKEN|SECRET|PASSWORD|PASS|PAT|CREDENTIALS|URL|URI|DSN|STRING|HOST|PORT|ENDPOINT|DOMAIN|ID|` +
		`USER|USERNAME|EMAIL|ACCOUNT|ORG|PROJECT|REGION|NAME|DATABASE|PATH|DIR|ROOT|FILE)S?$`)
	// notSetting matches codes of errors, and the variables of loaders and runtimes, which no server asks for.
	notSetting = lazyregexp.New(`^(ERR|ERROR|UNSUPPORTED|INVALID|UNKNOWN|MISSING|MODULE_NOT|NODE|LD|DYLD|GLIBC|GLIBCXX|CXXABI|OPENSSL)_|` +
		`_(ERROR|NOT_FOUND|FAILED)$`)
)

const (
	maxAsked     = 5
	maxComplaint = 300
)

// settingsIn returns the environment variables that a server says it misses, and the first line of its output that says so.
func settingsIn(err error, getenv func(string) string) (names []string, line string) {
	known, ok := errors.AsType[*core.Error](err)
	if !ok {
		return nil, ""
	}

	for _, issue := range known.Issues {
		for _, name := range missedIn(issue.Message) {
			if getenv(name) != "" || slices.Contains(names, name) || len(names) >= maxAsked {
				continue
			}

			if len(names) == 0 {
				line = issue.Message
			}

			names = append(names, name)
		}
	}

	return names, line
}

func missedIn(line string) (names []string) {
	if !complaint.MatchString(line) {
		return nil
	}

	for _, m := range variable.FindAllStringSubmatch(line, -1) {
		name := m[1]
		stated := aboutVariable.MatchString(line) || likeSetting.MatchString(name)

		if stated && m[2] == "" && !notSetting.MatchString(name) {
			names = append(names, name)
		}
	}

	return names
}

// reportMissing shows what a server said about missing values, and then what mcpm concludes from it.
func (t *Trial) reportMissing(name core.Name, line string, asked []string) {
	if t.Request != nil {
		for _, value := range t.Request.Given {
			if len(value) > 3 { // Any of them may be a secret.
				line = strings.ReplaceAll(line, value, "***")
			}
		}
	}

	t.Report.Notef("%s does not start yet. It wrote: %s\n", name, human.Shorten(progress.Clean(line), maxComplaint))
	t.Report.Notef("  Guess: it needs a value for %s.\n", core.List(asked))
}
