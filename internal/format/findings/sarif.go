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
	rules = []object{}
	results = []object{}

	var ids []string

	for _, f := range findings {
		// Code hosts take the severity from the rule, so a capability needs a rule of its own.
		id := f.Rule
		level := levels[f.Severity.Rank()]
		properties := object{"security-severity": level[1], "tags": []string{"security"}}

		if f.Capability {
			id = f.Rule + "/capability"
			level = levels[0]
			properties = object{"tags": []string{"capability"}}
		}

		if !slices.Contains(ids, id) {
			ids = append(ids, id)
			rules = append(rules, object{"id": id, "help": object{"text": cmp.Or(f.Advice, f.Message)}, "properties": properties})
		}

		// Code hosts need a file, and the manifest is where tools and permissions are declared.
		location := sarifLocation(Step{cmp.Or(f.File, "mcp.json"), f.Line})

		if f.Tool != "" {
			location["logicalLocations"] = []object{{"name": f.Tool, "kind": "function"}}
		}

		result := object{"ruleId": id, "level": level[0], "message": object{"text": sarifMessage(f)}, "locations": []object{location}, "properties": f}
		result["partialFingerprints"] = object{"mcphubFinding/v1": f.withID().ID}

		if len(f.Path) > 0 {
			result["codeFlows"] = []object{sarifFlow(f.Path)}
		}

		// Viewers hide suppressed results, so a publisher's exception only appears in the message.
		if f.Capability {
			result["kind"] = "informational"
		} else if !f.Counts() && f.Exception.Source != ByVEX {
			result["suppressions"] = []object{{"kind": "external", "status": "accepted", "justification": f.Exception.String()}}
		}

		results = append(results, result)
	}

	return rules, results
}

func sarifLocation(at Step) object {
	return object{"physicalLocation": object{
		"artifactLocation": object{"uri": (&url.URL{Path: at.File}).String()},
		"region":           object{"startLine": max(at.Line, 1)},
	}}
}

func sarifFlow(path []Step) object {
	steps := make([]object, len(path))
	for i, step := range path {
		steps[i] = object{"location": sarifLocation(step)}
	}

	return object{"threadFlows": []object{{"locations": steps}}}
}

// sarifMessage has the call and the exception, because code hosts show no properties.
func sarifMessage(f Finding) string {
	text := f.Message
	if f.Call != "" {
		text += "\nTo reproduce it, call: " + f.Call
	}

	if f.Exception != nil {
		text += "\n" + f.Exception.String()
	}

	return text
}
