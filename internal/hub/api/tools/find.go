package tools

import (
	"context"
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/lib/human"
)

func asHub(err error, e **core.Error) bool { return errors.As(err, e) }

type searchIn struct {
	Query string `json:"query" jsonschema:"What the server should do, such as 'read my calendar', optionally with filters."`
	Limit int    `json:"limit,omitempty" jsonschema:"Maximum number of servers, 1 to 20. Default: 10."`
}

type searchOut struct {
	Servers []found `json:"servers"`
	Total   int64   `json:"total"`
	Read    string  `json:"read,omitempty" jsonschema:"The corrected query, if a word was unknown."`
	Notice  string  `json:"notice,omitempty"`
}

type found struct {
	Name        string   `json:"name"`
	Title       string   `json:"title,omitempty"`
	Version     string   `json:"version"`
	Description string   `json:"description,omitempty"`
	Tools       int      `json:"tools,omitempty"`
	Runs        []string `json:"runs,omitempty" jsonschema:"Package types, or remote."`
	Score       int      `json:"documented" jsonschema:"Metadata score, 0 to 100."`
	Installs    int64    `json:"installs,omitempty"`
	Why         []string `json:"why,omitempty" jsonschema:"What matches the query."`
	Deprecated  bool     `json:"deprecated,omitempty"`
	Health      string   `json:"health,omitempty" jsonschema:"up, sign-in, not-mcp, down, or unknown."`
	Verdict     string   `json:"verdict" jsonschema:"What is known about its security."`
	Page        string   `json:"page"`
}

const (
	maxFound     = 20
	defaultLimit = 10
	maxQuery     = 500 // maxQuery is in characters.
)

func (t *tools) search(ctx context.Context, in searchIn) (searchOut, error) {
	if in.Limit == 0 {
		in.Limit = defaultLimit
	}

	length := utf8.RuneCountInString(in.Query)

	switch {
	case strings.TrimSpace(in.Query) == "":
		return searchOut{}, core.Errorf(core.Invalid, "query is empty").WithHint("describe what the server should do")
	case length > maxQuery:
		return searchOut{}, core.Errorf(core.Invalid, "query has %d characters; the maximum is %d", length, maxQuery)
	case in.Limit < 1 || in.Limit > maxFound:
		return searchOut{}, core.Errorf(core.Invalid, "limit must be between 1 and %[2]d, not %[1]d", in.Limit, maxFound)
	}

	p, err := t.Search.Find(ctx, search.Query{Text: in.Query, Limit: in.Limit})
	if err != nil {
		return searchOut{}, err
	}

	out := searchOut{Servers: []found{}, Total: p.Total, Read: p.Corrected, Notice: p.Notice}
	for _, r := range p.Results {
		f := t.found(r.Server)
		for _, why := range r.Why {
			f.Why = append(f.Why, strings.TrimSuffix(why.Field+" "+why.Value, " "))
		}

		out.Servers = append(out.Servers, f)
	}

	return out, nil
}

func (t *tools) found(s *core.Server) found {
	return found{
		Name:        s.Name.String(),
		Title:       s.Title,
		Version:     s.Latest.Version,
		Description: human.Shorten(s.Description, maxText),
		Tools:       s.Latest.Tools,
		Runs:        s.Latest.PackageTypes,
		Score:       s.Score,
		Installs:    s.Installs,
		Deprecated:  s.Latest.State == core.Deprecated,
		Verdict:     s.Security.Shown().String(),
		Page:        t.page(s.Name),
		Health:      string(s.Health),
	}
}

func (t *tools) page(n core.Name) string { return t.BaseURL + "/servers/" + n.String() }

const maxText = 600 // maxText limits a description in a result, in bytes.
