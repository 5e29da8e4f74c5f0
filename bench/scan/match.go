package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/findings"
)

// kinds pairs the words for a flaw with the rules that report it. If none of a group's words occur, all its rules fit.
var kinds = []struct {
	group       string
	words, rule *regexp.Regexp
}{
	{"injection", regexp.MustCompile(`(?i)command|shell|argument|option|flag`), regexp.MustCompile(`(?:command|option)-injection`)},
	{"injection", regexp.MustCompile(`(?i)sql|query|cypher|kql`), regexp.MustCompile(`sql-injection`)},
	{"injection", regexp.MustCompile(`(?i)code|eval|template|script|deserial|pickle`), regexp.MustCompile(`code-injection|deserialization`)},
	{"path", regexp.MustCompile(``), regexp.MustCompile(`path-traversal`)},
	{"path", regexp.MustCompile(`(?i)link`), regexp.MustCompile(`link-escape`)},
	{"path", regexp.MustCompile(`REST|URL|API`), regexp.MustCompile(`url-traversal`)},
	{"ssrf", regexp.MustCompile(`(?i)redirect`), regexp.MustCompile(`unchecked-redirect`)},
	{"ssrf", regexp.MustCompile(``), regexp.MustCompile(`ssrf`)},
	{"port", regexp.MustCompile(`(?i)authenticat`), regexp.MustCompile(`unauthenticated`)},
	{"port", regexp.MustCompile(`(?i)0\.0\.0\.0|interfaces`), regexp.MustCompile(`all-interfaces`)},
	{"port", regexp.MustCompile(`(?i)rebinding|origin|cors|csrf`), regexp.MustCompile(`any-origin`)},
	{"other", regexp.MustCompile(`(?i)secret|token|credential|key`), regexp.MustCompile(`secret`)},
}

func (a advisory) fits(f findings.Finding) bool {
	var named, byWords, byGroup bool

	for _, k := range kinds {
		if k.group == a.group {
			named = named || k.words.MatchString(a.kind)
			byWords = byWords || (k.words.MatchString(a.kind) && k.rule.MatchString(f.Rule))
			byGroup = byGroup || k.rule.MatchString(f.Rule)
		}
	}

	return byWords || (byGroup && !named && a.group != "other")
}

var (
	fileName   = regexp.MustCompile(`[\w./@-]+\.(?:py|[cm]?[jt]s|go)\b`)
	toolName   = regexp.MustCompile(`(?:^|, )tool ([^\s,:]+)`)
	headerName = regexp.MustCompile(`\bheader (\w+(?:-\w+)+)`)
)

// entries returns the ways by which a client reaches a flaw: tools, routes, and headers.
func entries(f findings.Finding) []string {
	names := []string{strings.TrimPrefix(f.Tool, "route ")}

	// One finding stands for all tools that reach the same call.
	for _, place := range f.Also {
		for _, tool := range toolName.FindAllStringSubmatch(place, 1) {
			names = append(names, tool[1])
		}
	}

	// A flaw in a header is reported where the header is read, which can be far from the request.
	for _, header := range headerName.FindAllStringSubmatch(f.Message, -1) {
		names = append(names, header[1])
	}

	return names
}

func (a advisory) isAtTool(f findings.Finding) bool {
	return slices.ContainsFunc(entries(f), func(name string) bool {
		word := regexp.MustCompile(`(?i)(?:^|[\s,;])` + regexp.QuoteMeta(name) + `(?:$|[\s,;])`)

		return name != "" && word.MatchString(a.tool)
	})
}

func (a advisory) namesFile(path string) bool {
	return slices.ContainsFunc(fileName.FindAllString(a.place, -1), func(name string) bool {
		return strings.HasSuffix("/"+path, "/"+name)
	})
}

func (a advisory) isAtToolOrFile(f findings.Finding) bool {
	if a.isAtTool(f) || a.namesFile(f.File) {
		return true
	}

	// The paths of other tools often pass through the same file, on their way to other flaws.
	if f.Tool != "" {
		return false
	}

	return slices.ContainsFunc(f.Path, func(step findings.Step) bool { return a.namesFile(step.File) })
}

// match describes the finding that stands for the advisory. Without one, it says what comes closest.
func (a advisory) match(r *findings.Report, isAt func(findings.Finding) bool) (about string, found bool) {
	about = "nothing"

	for _, f := range r.Findings() {
		switch {
		case f.Capability && f.Tool != "" && a.isAtTool(f):
			about = "only a capability"
		case f.Capability || f.Advisory != "" || !a.fits(f):
		case isAt(f):
			return fmt.Sprintf("%s, %s, %s", f.List, f.Severity, f.Rule), true
		default:
			about = fmt.Sprintf("only elsewhere: %s in %s", f.Rule, filepath.Base(f.File))
		}
	}

	if slices.ContainsFunc(r.Results, func(res findings.Result) bool { return res.Check == "flow" && res.Status != findings.Completed }) {
		about += "; flow did not complete"
	}

	return about, false
}
