package main

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/findings"
)

// advisory is a published flaw of a real server.
type advisory struct {
	ecosystem, name, vulnerable, fixed string
	kind, place, group, tool           string
}

func readAdvisories(path string) ([]advisory, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	table := csv.NewReader(bytes.NewReader(text))
	table.Comma = '\t'
	table.LazyQuotes = true
	table.FieldsPerRecord = 9

	rows, err := table.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	var all []advisory

	for _, r := range rows[min(1, len(rows)):] {
		all = append(all, advisory{
			ecosystem: strings.ToLower(r[0]), name: r[1], vulnerable: r[2], fixed: r[3],
			kind: r[5], place: r[6], group: r[7], tool: r[8],
		})
	}

	return all, nil
}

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

var fileName = regexp.MustCompile(`[\w./@-]+\.(?:py|[cm]?[jt]s|go)\b`)

func (a advisory) isAtTool(f findings.Finding) bool {
	name := regexp.QuoteMeta(strings.TrimPrefix(f.Tool, "route "))

	return name != "" && regexp.MustCompile(`(?:^|[\s,;])`+name+`(?:$|[\s,;])`).MatchString(a.tool)
}

func (a advisory) isAtToolOrFile(f findings.Finding) bool {
	inFile := func(name string) bool { return strings.HasSuffix("/"+f.File, "/"+name) }

	return a.isAtTool(f) || slices.ContainsFunc(fileName.FindAllString(a.place, -1), inFile)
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

// report scans a version, unless the directory has its report.
func (o options) report(ctx context.Context, a advisory, version string) (*findings.Report, error) {
	spec := a.ecosystem + ":" + a.name + "@" + version
	path := filepath.Join(o.reports, strings.NewReplacer(":", "-", "/", "-").Replace(spec)+".json")
	report := &findings.Report{}

	kept, err := os.ReadFile(path)
	if err == nil {
		return report, json.Unmarshal(kept, report)
	}

	var problems bytes.Buffer

	scan := exec.CommandContext(ctx, o.mcpm, "scan", "--json", "--yes", spec)
	scan.Env = append(os.Environ(), "MCPM_OSV=none")
	scan.Stderr = &problems

	out, _ := scan.Output() // Findings make it fail, so only the report shows whether it worked.

	_ = json.Unmarshal(out, report)
	if len(report.Results) == 0 {
		return nil, fmt.Errorf("%s gave no report for %s: %.300s", o.mcpm, spec, problems.String()+string(out))
	}

	return report, os.WriteFile(path, out, 0o600)
}

// outcome is what the scans of both versions say about an advisory.
type outcome struct {
	before, after string
	found, gone   bool
}

// judge scans both versions. A scan that fails finds nothing, and does not show that a flaw is gone.
func (o options) judge(ctx context.Context, a advisory) outcome {
	result := outcome{before: "the scan failed", after: "the scan failed"}

	vulnerable, err := o.report(ctx, a, a.vulnerable)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return result
	}

	// Once the advisory's tool has the finding, those of other tools in its file are other flaws.
	isAt := a.isAtTool

	result.before, result.found = a.match(vulnerable, isAt)
	if !result.found {
		isAt = a.isAtToolOrFile
		result.before, result.found = a.match(vulnerable, isAt)
	}

	fixed, err := o.report(ctx, a, a.fixed)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return result
	}

	// A finding of a rule that the vulnerable version did not have is another flaw, as when a shell gives way to a list of options.
	after, remains := a.match(fixed, func(f findings.Finding) bool {
		return isAt(f) && slices.ContainsFunc(vulnerable.Findings(), func(old findings.Finding) bool { return isAt(old) && old.Kind() == f.Kind() })
	})
	result.after = after
	result.gone = result.found && !remains

	return result
}

// tally counts the advisories of a group.
type tally struct{ all, found, gone int }

func (t *tally) add(result outcome) {
	t.all++

	if result.found {
		t.found++
	}

	if result.gone {
		t.gone++
	}
}

// measureAdvisories prints for each advisory whether the scan finds it before the fix, and no longer after it.
func (o options) measureAdvisories(ctx context.Context) error {
	all, err := readAdvisories(o.advisories)
	if err != nil {
		return err
	}

	if err := os.MkdirAll(o.reports, 0o700); err != nil {
		return err
	}

	const together = "these four"

	groups := []string{"injection", "path", "ssrf", "port", together, "other"}
	totals := map[string]*tally{}

	for _, group := range groups {
		totals[group] = &tally{}
	}

	fmt.Println("| package | group | found | gone | before the fix | after the fix |\n|---|---|---|---|---|---|")

	for _, a := range all {
		if totals[a.group] == nil {
			return fmt.Errorf("%s has the unknown group %q", a.name, a.group)
		}

		result := o.judge(ctx, a)
		totals[a.group].add(result)

		if a.group != "other" {
			totals[together].add(result)
		}

		fmt.Printf("| %s | %s | %t | %t | %s | %s |\n", a.name, a.group, result.found, result.gone, result.before, result.after)
	}

	fmt.Println("\n| group | advisories | found | found, and gone after the fix |\n|---|---|---|---|")

	for _, group := range groups {
		fmt.Printf("| %s | %d | %d | %d |\n", group, totals[group].all, totals[group].found, totals[group].gone)
	}

	return nil
}
