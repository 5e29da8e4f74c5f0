package imported

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/advisory"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/lazyregexp"
	"github.com/mcphub/mcphub/internal/scan"
)

type sarifText struct{ Text string }

type sarifRule struct {
	ID                   string
	ShortDescription     sarifText
	Help                 sarifText
	HelpURI              string
	MessageStrings       map[string]sarifText
	DefaultConfiguration struct{ Level string }
	Properties           struct {
		Score     json.RawMessage `json:"security-severity"` // a string or a number
		Precision string
	}
}

type sarifComponent struct {
	Name  string
	Rules []sarifRule
}

type sarifResult struct {
	RuleID    string
	RuleIndex *int
	Rule      struct{ ID string }
	Kind      string
	Level     string
	Message   struct{ Text, ID string }
	Locations []struct {
		PhysicalLocation struct {
			ArtifactLocation struct{ URI string }
			Region           struct{ StartLine int }
		}
	}
	BaselineState string
	Suppressions  []struct{ Status string }
}

type sarifRun struct {
	Tool struct {
		Driver     sarifComponent
		Extensions []sarifComponent // CodeQL has its rules here
	}
	Invocations []struct{ ExecutionSuccessful *bool }
	Results     *[]sarifResult
}

func (r *Report) readSARIF(text []byte) error {
	var doc struct {
		Version string
		Runs    []sarifRun
	}

	if err := decode(text, &doc); err != nil {
		return err
	}

	if doc.Version != "2.1.0" || len(doc.Runs) == 0 {
		return invalid("the report has the SARIF version %.20q and %s", doc.Version, hub.Plural(len(doc.Runs), "run"))
	}

	r.Tool = doc.Runs[0].Tool.Driver.Name

	for i := range doc.Runs {
		if err := r.readRun(&doc.Runs[i]); err != nil {
			return err
		}
	}

	if len(r.Findings) == 0 {
		r.Group = scan.Code
	}

	return nil
}

func (r *Report) readRun(run *sarifRun) error {
	failed := run.Results == nil // SARIF requires an empty list if nothing was found
	for _, in := range run.Invocations {
		failed = failed || in.ExecutionSuccessful != nil && !*in.ExecutionSuccessful
	}

	if failed {
		return hub.Errorf(hub.Invalid, "the report says that %.80q did not complete", run.Tool.Driver.Name).WithHint("fix the scan, and upload its new report")
	}

	rules := map[string]*sarifRule{}

	for _, c := range append(run.Tool.Extensions, run.Tool.Driver) {
		for i := range c.Rules {
			rules[c.Rules[i].ID] = &c.Rules[i]
		}
	}

	for _, result := range *run.Results {
		if r.full() {
			break
		}

		rule := rules[cmp.Or(result.RuleID, result.Rule.ID)]
		if i := result.RuleIndex; rule == nil && i != nil && *i >= 0 && *i < len(run.Tool.Driver.Rules) {
			rule = &run.Tool.Driver.Rules[*i]
		}

		if result.stands() {
			r.add(result.finding(cmp.Or(rule, &sarifRule{})))
		}
	}

	return nil
}

// stands reports whether a result is a problem that was neither solved nor dismissed.
func (s *sarifResult) stands() bool {
	dismissed := slices.ContainsFunc(s.Suppressions, func(x struct{ Status string }) bool { return x.Status == "" || x.Status == "accepted" })

	return !dismissed && s.BaselineState != "absent" && !slices.Contains([]string{"pass", "notApplicable", "informational"}, s.Kind)
}

var (
	advisoryRE = lazyregexp.New(`^(?:CVE|GHSA|GO|PYSEC|OSV|MAL|DSA|DLA|SNYK)-[A-Za-z0-9-]+$`)
	trivyRE    = lazyregexp.New(`^Package: (\S+)\s+Installed Version: (\S+)`)
)

func (s *sarifResult) finding(rule *sarifRule) scan.Finding {
	f := scan.Finding{
		Rule:    short(cmp.Or(s.RuleID, s.Rule.ID, rule.ID)),
		Message: cmp.Or(s.Message.Text, rule.MessageStrings[s.Message.ID].Text, rule.ShortDescription.Text),
		Advice:  cmp.Or(rule.Help.Text, rule.HelpURI),
	}

	if score, err := strconv.ParseFloat(strings.Trim(string(rule.Properties.Score[:min(len(rule.Properties.Score), 20)]), `"`), 64); err == nil {
		f.Severity = advisory.RiskOf(score)
	} else {
		f.Severity = map[string]hub.Risk{"error": hub.High, "note": hub.Low, "none": hub.Low}[short(cmp.Or(s.Level, rule.DefaultConfiguration.Level))]
	}

	f.Confidence = map[string]scan.Confidence{"very-high": scan.Certain, "high": scan.Certain, "low": scan.Possible}[short(rule.Properties.Precision)]

	if len(s.Locations) > 0 {
		at := s.Locations[0].PhysicalLocation
		f.File, f.Line = strings.TrimPrefix(at.ArtifactLocation.URI, "file://"), at.Region.StartLine

		if name, err := url.PathUnescape(f.File); err == nil {
			f.File = name
		}
	}

	if advisoryRE.MatchString(f.Rule) {
		f.Advisory = f.Rule
	}

	if m := trivyRE.FindStringSubmatch(short(f.Message)); m != nil { // it does not name the ecosystem
		f.Package = m[1] + "@" + m[2]
	}

	return f
}
