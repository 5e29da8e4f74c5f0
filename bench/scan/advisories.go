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
	scan.Env = append(os.Environ(), "MCPM_OSV=none", "MCPM_HOME="+o.home)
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

	// The packages of all versions take gigabytes, which must not stay in the user's home.
	if o.home == "" {
		o.home, err = os.MkdirTemp("", "advisories-*")
		if err != nil {
			return err
		}
		defer os.RemoveAll(o.home)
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
		if ctx.Err() != nil {
			return ctx.Err()
		}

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
