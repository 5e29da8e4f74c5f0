package findings

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// SARIFType is the media type of SARIF.
const SARIFType = "application/sarif+json"

type object = map[string]any

// levels has the level of SARIF and the security-severity of GitHub for each rank.
var levels = [...][2]string{{"none", "0.0"}, {"note", "3.0"}, {"warning", "5.5"}, {"error", "8.0"}, {"error", "9.5"}}

// SARIF returns a report in SARIF 2.1.0, with one run for each check.
func (r *Report) SARIF() []byte {
	runs := []object{}

	for _, result := range r.Results {
		invocation := object{"executionSuccessful": result.Status == Completed || result.Status == NotApplicable}
		if !r.ScannedAt.IsZero() {
			invocation["endTimeUtc"] = r.ScannedAt.UTC().Format(time.RFC3339)
		}

		if result.Reason != "" {
			level := map[Status]string{NotRun: "warning", Failed: "error"}[result.Status]
			invocation["toolExecutionNotifications"] = []object{{"level": cmp.Or(level, "note"), "message": object{"text": result.Reason}}}
		}

		rules, results := sarifResults(result.Findings)
		runs = append(runs, object{
			"tool":              object{"driver": object{"name": "mcphub " + result.Check, "rules": rules}},
			"automationDetails": object{"id": "mcphub/" + result.Check + "/"},
			"invocations":       []object{invocation},
			"results":           results,
			"properties": object{
				"server": r.Name, "version": r.Version, "digest": r.Digest, "status": result.Status, "omitted": result.Omitted, "scanned": r.Scanned(),
			},
		})
	}

	return core.JSON(object{"$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0", "runs": runs})
}

func sarifResults(findings []Finding) (rules, results []object) {
	rules, results = []object{}, []object{}

	var ids []string

	for _, f := range findings {
		level := levels[f.Severity.Rank()]

		if !slices.Contains(ids, f.Rule) {
			ids = append(ids, f.Rule)
			rules = append(rules, object{"id": f.Rule, "help": object{"text": cmp.Or(f.Advice, f.Message)},
				"properties": object{"security-severity": level[1], "tags": []string{"security"}}})
		}

		// Code hosts need a file, and the manifest is where tools and permissions are declared.
		place := object{"artifactLocation": object{"uri": (&url.URL{Path: cmp.Or(f.File, "mcp.json")}).String()}, "region": object{"startLine": max(f.Line, 1)}}
		location := object{"physicalLocation": place}

		if f.Tool != "" {
			location["logicalLocations"] = []object{{"name": f.Tool, "kind": "function"}}
		}

		results = append(results, object{"ruleId": f.Rule, "level": level[0], "message": object{"text": f.Message}, "locations": []object{location}, "properties": f})
	}

	return rules, results
}
