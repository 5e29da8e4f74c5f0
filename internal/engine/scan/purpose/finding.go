package purpose

import (
	"fmt"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Finding returns the finding with which a check shows a power that a tool offers without any check.
func Finding(check string, kind Kind, tool core.Capability, argument string) findings.Finding {
	return findings.Finding{
		Rule:       check + "/" + string(kind),
		List:       findings.CanDo,
		Severity:   core.Low,
		Confidence: findings.Certain,
		Capability: true,
		Tool:       tool.Name,
		Arguments:  []string{argument},
		Message:    fmt.Sprintf("The tool %s that it gets in %q.%s", powers[kind].does, argument, Quote(tool, argument, kind)),
	}
}

var sentenceEnd = lazyregexp.New(`[.!?]\s+`)

// Quote returns a sentence for a message, with the words in which a tool speaks of a power. It is "" if the tool has none.
func Quote(tool core.Capability, argument string, kind Kind) string {
	const longest = 160

	s := powers[kind]
	if s.says == nil {
		return ""
	}

	general, own := descriptions(tool, argument)

	for _, text := range []string{own, general} {
		for _, sentence := range strings.Split(sentenceEnd.ReplaceAllString(text, "$0\x00"), "\x00") {
			lower := strings.ToLower(sentence)
			if s.says.MatchString(lower) || (s.is != nil && s.is.MatchString(lower)) {
				return ` It says: "` + human.Shorten(strings.TrimSpace(sentence), longest) + `"`
			}
		}
	}

	return ""
}

// Includes reports whether a power gives a caller all that a kind of flaw does.
func (k Kind) Includes(flaw string) bool {
	switch k {
	case Command, Code:
		return true
	case SQL:
		return flaw == "sql-injection"
	case Fetch:
		return flaw == "ssrf"
	case Path:
		return flaw == "path-traversal"
	default:
		return false
	}
}
