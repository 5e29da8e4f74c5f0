package manifest

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest/serverjson"
	"github.com/mcphub/mcphub/internal/lib/human"
	apiv0 "github.com/modelcontextprotocol/registry/pkg/api/v0"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Finding is an issue with its type and the name of the broken rule.
type Finding = serverjson.Finding

// ParseServerJSON parses an official server.json: plain JSON of at most 1 MiB. It fails with Malformed, TooLarge, or
// Invalid for values of the wrong type. Issues have the code "schema"; those returned without an error are warnings
// about unknown fields.
func ParseServerJSON(data []byte) (*apiv0.ServerJSON, []core.Issue, error) {
	return serverjson.Parse(data)
}

// ValidateServerJSON checks a server.json against the rules of the official registry and returns all issues. Their code
// is "schema", "semantic", "json" or "linter". Only errors make it invalid. CheckServerJSON also returns the names of
// the rules.
func ValidateServerJSON(sj *apiv0.ServerJSON) []core.Issue {
	return issuesOf(serverjson.Check(sj))
}

// CheckServerJSON is like ValidateServerJSON and adds the name of the broken rule to each finding, as in POST /validate
// of the official API.
func CheckServerJSON(sj *apiv0.ServerJSON) []Finding { return serverjson.Check(sj) }

func issuesOf(found []Finding) []core.Issue {
	var out []core.Issue
	for _, f := range found {
		out = append(out, f.Issue)
	}

	return out
}

// shorten cuts s to at most limit characters, at a word boundary if there is one in the last third, and adds an
// ellipsis. It also reports whether it cut anything.
func shorten(s string, limit int) (string, bool) {
	short := human.FitWords(s, limit)
	return short, short != s
}

// transportOf returns the transport of an entry, or the default for its kind.
func (s ServerSpec) transportOf() string {
	switch {
	case s.Package != nil && s.Package.Transport.Type != "":
		return s.Package.Transport.Type
	case s.Remote != nil && s.Remote.Type != "":
		return s.Remote.Type
	case s.Transport != "":
		return s.Transport
	case s.URL != "" || s.Remote != nil:
		return model.TransportTypeStreamableHTTP
	}

	return model.TransportTypeStdio
}

// CheckPackage checks one package of a server.json. path is its path in the findings.
func CheckPackage(path string, p *model.Package) []Finding {
	return serverjson.CheckPackage(path, p)
}
