package findings

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/pep508"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// ExceptionsFile is the name of the file with the exceptions of a project, a user, or a publisher.
const ExceptionsFile = "mcpm-exceptions.json"

const (
	MaxExceptions     = 500
	MaxExceptionsFile = 1 << 20 // MaxExceptionsFile is in bytes.
	MaxExceptionDays  = 366
)

// Source says who made an exception, which decides its effect.
type Source string

const (
	ByPublisher    Source = "publisher"    // ByPublisher is a comment: the finding still counts.
	ByVEX          Source = "vex"          // ByVEX is a publisher's VEX statement about a vulnerability.
	ByOrganization Source = "organization" // ByOrganization is for private servers, whose users are the organization.
	ByOperator     Source = "operator"
	ByUser         Source = "user"
)

// Exception accepts one finding or advisory until a date.
type Exception struct {
	ID      string `json:"id" doc:"An advisory by its ID or an alias, a rule, or the ID of a finding." example:"CVE-2026-1234"`
	Server  string `json:"server,omitempty" doc:"Only for this server." example:"@acme/postgres"`
	Package string `json:"package,omitempty" doc:"Only for this package. Malware needs it, with the version." example:"npm:left-pad@1.3.0"`
	File    string `json:"file,omitempty" doc:"Only in this file. A rule needs the file, the tool, or the host of its finding." example:"dist/index.js"`
	Tool    string `json:"tool,omitempty" doc:"Only for this tool." example:"query"`
	Host    string `json:"host,omitempty" doc:"Only for this host." example:"api.example.com:443"`
	Reason  string `json:"reason" doc:"Why it is accepted. Everyone who sees the finding can read it." example:"The server never parses YAML."`
	Until   string `json:"until,omitempty" doc:"Its last day in UTC, at most a year ahead. Required, except in a VEX statement." example:"2027-03-31"`
	Source  Source `json:"source,omitempty" doc:"Who made it. Ignored in a request." enum:"publisher,vex,organization,operator,user"`
}

// Check fails with Invalid unless an exception is complete. One that has expired is valid, and has no effect.
func (e *Exception) Check(now time.Time) error {
	invalid := func(format string, args ...any) *core.Error {
		return core.Errorf(core.Invalid, "the exception for %.100q %s", e.ID, fmt.Sprintf(format, args...))
	}

	for _, text := range []*string{&e.ID, &e.Server, &e.Package, &e.File, &e.Tool, &e.Host, &e.Reason, &e.Until} {
		*text = strings.Join(strings.Fields(*text), " ")
		if !input.IsVisibleLine(*text) || utf8.RuneCountInString(*text) > maxText {
			return invalid("has a text with invisible characters, or with more than %d characters", maxText)
		}
	}

	latest := now.UTC().AddDate(1, 0, 0).Format(time.DateOnly)

	until, err := time.Parse(time.DateOnly, e.Until)
	switch {
	case e.ID == "" || strings.ContainsAny(e.ID, " *"):
		return invalid("needs an id").WithHint("name one advisory, such as CVE-2026-1234, or one rule, such as flow/ssrf")
	case e.Reason == "":
		return invalid("needs a reason")
	case err != nil:
		return invalid("needs an expiry").WithHint("set until to a date such as %s", latest)
	case until.After(now.AddDate(0, 0, MaxExceptionDays)):
		return invalid("lasts more than a year").WithHint("set until to %s or earlier", latest)
	case e.Package != "" && !strings.Contains(e.Package, ":"):
		return invalid("has a package without its type").WithHint("write it like npm:left-pad or pypi:requests@2.31.0")
	case strings.HasPrefix(strings.ToUpper(e.ID), "MAL-") && withoutVersion(e.Package) == e.Package:
		return invalid("is about malware, so it needs a package with its version").WithHint("set package to a value such as npm:left-pad@1.3.0")
	}

	return nil
}

// Expired reports whether the last day of an exception is over.
func (e *Exception) Expired(now time.Time) bool { return e.Until < now.UTC().Format(time.DateOnly) }

// Covers reports whether an exception is about a finding of a server, whatever its expiry.
func (e *Exception) Covers(server string, f Finding) bool {
	return e.covers(server, f, f.names())
}

// CoversAdvisory is like Covers for an advisory with all its names. pkg is "" if it is about the server itself.
func (e *Exception) CoversAdvisory(server, pkg string, names []string, malicious bool) bool {
	return e.covers(server, Finding{Package: pkg, Advisory: names[0], Malicious: malicious}, names)
}

// covers reports whether the exception accepts a finding. Its ID must be one of names, and each of its limits must match. Malware
// needs the exact version of the package, and a finding with a location needs an exception with a location.
func (e *Exception) covers(server string, f Finding, names []string) bool {
	exactly := e.Package != "" && samePackage(e.Package, f.Package)

	switch {
	case f.Capability, !slices.ContainsFunc(names, func(name string) bool { return name != "" && strings.EqualFold(name, e.ID) }):
		return false
	case e.Server != "" && !strings.EqualFold(strings.TrimPrefix(e.Server, "@"), strings.TrimPrefix(server, "@")):
		return false
	case e.Package != "" && !exactly && !samePackage(e.Package, withoutVersion(f.Package)):
		return false
	case !e.fitsFile(f), !e.fitsTool(f), e.Host != "" && e.Host != f.Host:
		return false
	case f.Advisory != "": // An exception for malware needs the exact version: the next version of a wrongly listed package can be real malware.
		return !strings.EqualFold(e.ID, f.Rule) && (exactly || !f.Malicious)
	case f.isOfServer(), strings.EqualFold(e.ID, f.withID().ID):
		return true
	}

	// An exception with only a rule would also accept all future findings of that rule, so it needs a location if the finding has
	// one.
	return e.File+e.Tool+e.Host+e.Package != "" || f.File+f.Tool+f.Host+f.Package == ""
}

// fitsFile also knows the file of the dangerous call, which can differ between checks, as a source does from its build.
func (e *Exception) fitsFile(f Finding) bool {
	return e.File == "" || e.File == f.File || (len(f.Path) > 0 && e.File == f.Path[len(f.Path)-1].File)
}

// fitsTool also knows the first of the tools that share a call. Earlier releases of flow had one finding for them, in that tool.
func (e *Exception) fitsTool(f Finding) bool {
	return e.Tool == "" || e.Tool == f.Tool || (e.Tool == f.FirstTool && strings.EqualFold(e.ID, "flow/"+f.Kind()))
}

func withoutVersion(label string) string {
	if i := strings.LastIndexByte(label, '@'); i > 0 && label[i-1] != ':' {
		return label[:i]
	}

	return label
}

// samePackage compares two labels, in which the names of PyPI have several spellings.
func samePackage(a, b string) bool {
	normal := func(label string) string {
		name := withoutVersion(label)
		if project, ok := strings.CutPrefix(name, "pypi:"); ok {
			return "pypi:" + pep508.Normalize(project) + label[len(name):]
		}

		return label
	}

	return normal(a) == normal(b)
}

// String says who accepted a finding, until when, and why.
func (e *Exception) String() string {
	who := map[Source]string{
		ByPublisher: "the publisher", ByVEX: "the publisher's VEX statement", ByOrganization: "the organization", ByOperator: "the hub's operator",
	}[e.Source]

	text := "Accepted by " + cmp.Or(who, "you")
	if e.Until != "" {
		text += " until " + Shown(e.Until)
	}

	if e.Source == ByPublisher {
		text += " (it still counts)"
	}

	return text + ": " + ShownReason(cmp.Or(e.Reason, "no reason given"))
}

// ShownReason is like Shown for a text that a person wrote. It keeps the invisible characters that emoji and scripts need.
func ShownReason(text string) string {
	if input.IsVisibleLine(text) && utf8.RuneCountInString(text) <= maxText {
		return text
	}

	return Shown(text)
}

// ParseExceptions parses a file of exceptions, in JSON with comments. It fails with Invalid for a field that it does not know, since
// a misspelled one would make an exception wider.
func ParseExceptions(file string, data []byte, source Source, now time.Time) ([]Exception, error) {
	var content struct {
		Exceptions []struct {
			Exception

			// A hub's responses have these fields, and users may save a response as the file.
			Key, By, At any
		}
	}

	text, err := input.Text(data)
	if err == nil {
		err = input.Nested(text)
	}

	if err == nil {
		text, err = input.PlainJSON(text)
	}

	if err == nil {
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.DisallowUnknownFields()
		err = decoder.Decode(&content)
	}

	if err == nil && len(content.Exceptions) > MaxExceptions {
		err = fmt.Errorf("it has more than %d exceptions", MaxExceptions)
	}

	if err != nil {
		return nil, core.Errorf(core.Invalid, "%s is invalid: %.300s", file, strings.TrimPrefix(err.Error(), "json: ")).
			WithHint(`write it like {"exceptions": [{"id": "CVE-2026-1234", "reason": "...", "until": "%s"}]}`, now.AddDate(0, 3, 0).Format(time.DateOnly))
	}

	var all []Exception

	for _, one := range content.Exceptions {
		one.Source = source
		if e, ok := errors.AsType[*core.Error](one.Check(now)); ok {
			return nil, core.Errorf(core.Invalid, "%s: %s", file, e.Message).WithHint("%s", e.Hint)
		}

		all = append(all, one.Exception)
	}

	return all, nil
}

// Advisories returns the advisory of a finding, and the aliases that follow it in the message: "(GHSA-..., CVE-...)".
func (f Finding) Advisories() []string {
	if f.Advisory == "" {
		return nil
	}

	_, rest, _ := strings.Cut(f.Message, "("+f.Advisory+", ")
	aliases, _, _ := strings.Cut(rest, ")")

	return append([]string{f.Advisory}, strings.Fields(strings.ReplaceAll(aliases, ",", " "))...)
}

// Counts reports whether a finding is a flaw that lowers the score and can fail a scan. A publisher's exception does not change that.
func (f Finding) Counts() bool {
	return !f.Capability && (f.Exception == nil || f.Exception.Source == ByPublisher)
}

// Accept marks the findings that an exception in force covers. They stay in the report. Of several exceptions, the first one with
// an effect wins.
func (r *Report) Accept(exceptions []Exception, now time.Time) {
	for i := range r.Results {
		r.Results[i].Findings = slices.Clone(r.Results[i].Findings)

		for j := range r.Results[i].Findings {
			f := &r.Results[i].Findings[j]

			for _, e := range exceptions {
				if open := f.Exception == nil || (f.Counts() && e.Source != ByPublisher); open && !e.Expired(now) && e.Covers(r.Name, *f) {
					f.Exception = &e
				}
			}
		}
	}
}
