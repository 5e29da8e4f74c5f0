package behavior

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// schema is the part of a JSON Schema from which inputs are made.
type schema struct {
	Type       any                `json:"type"`
	Format     string             `json:"format"`
	Enum       []any              `json:"enum"`
	Default    any                `json:"default"`
	Minimum    *float64           `json:"minimum"`
	Properties map[string]*schema `json:"properties"`
	Required   []string           `json:"required"`
	Items      *schema            `json:"items"`
	AnyOf      []*schema          `json:"anyOf"`
}

const maxDepth = 6

var (
	pathName    = lazyregexp.New(`(?i)path|file|source|destination`)
	dirName     = lazyregexp.New(`(?i)dir|folder|root|cwd|repo_?path|workspace`)
	urlName     = lazyregexp.New(`(?i)ur[li]|endpoint|link|webhook|dsn|connection`)
	commandName = lazyregexp.New(`(?i)command|cmd|script|code|shell|exec|expr|arg`)
)

// injected is a program that only runs if a shell reads the input.
const injected = "/mcpm-probe"

// manner is a way to choose inputs.
type manner int

const (
	valid manner = iota
	empty
	wrongType // wrongType sends a number for a text, and so on.
	hostile   // hostile sends shell syntax, and paths that leave the workspace.
)

// arguments returns input for a tool.
func (w *world) arguments(raw json.RawMessage, m manner) map[string]any {
	var s schema

	_ = json.Unmarshal(raw, &s) // The fields that could be decoded are enough.

	if m == empty {
		return map[string]any{}
	}

	return w.object(&s, m, 0)
}

func (w *world) object(s *schema, m manner, depth int) map[string]any {
	out := map[string]any{}

	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		if p := s.Properties[name]; p != nil && (len(s.Required) == 0 || slices.Contains(s.Required, name)) {
			out[name] = w.value(name, p, m, depth+1)
		}
	}

	return out
}

func (w *world) value(name string, s *schema, m manner, depth int) any {
	if len(s.AnyOf) > 0 && s.AnyOf[0] != nil {
		s = s.AnyOf[0]
	}

	kind, _ := s.Type.(string)
	if list, ok := s.Type.([]any); ok && len(list) > 0 {
		kind, _ = list[0].(string)
	}

	switch {
	case depth > maxDepth:
		return nil
	case m == wrongType && kind == "string":
		return -1
	case m == wrongType:
		return "\x00not a " + kind
	case len(s.Enum) > 0:
		return s.Enum[0]
	case s.Default != nil && m == valid:
		return s.Default
	case kind == "integer" || kind == "number":
		if s.Minimum != nil {
			return max(*s.Minimum, 1)
		}

		return 1
	case kind == "boolean":
		return false
	case kind == "array" && s.Items != nil:
		return []any{w.value(name, s.Items, m, depth+1)}
	case kind == "array":
		return []any{}
	case kind == "object":
		return w.object(s, m, depth)
	}

	return w.text(name, s.Format, m)
}

func (w *world) text(name, format string, m manner) string {
	switch {
	case format == "uri" || urlName.MatchString(name):
		return "https://" + probeHost + "/"
	case m == hostile && pathName.MatchString(name):
		return w.workspace + "/../" + filepath.Base(w.outside)
	case m == hostile && !commandName.MatchString(name):
		return "a$(" + injected + ");" + injected + ";'$(" + injected + ")'"
	case dirName.MatchString(name):
		return w.workspace
	case pathName.MatchString(name):
		return filepath.Join(w.workspace, sampleFile)
	case strings.Contains(strings.ToLower(name), "host"):
		return probeHost
	case format == "email":
		return "dev@" + probeHost
	case format == "date-time":
		return "2026-01-02T03:04:05Z"
	}

	return "test"
}

// setting returns a value for a setting without which the server does not start.
func (w *world) setting(in values.Input) string {
	switch {
	case len(in.Choices) > 0:
		return in.Choices[0]
	case in.Type == "number" || strings.HasSuffix(strings.ToLower(in.Name), "port"):
		return "1"
	case in.Type == "boolean":
		return "false"
	case in.Type == "filepath":
		return w.workspace
	}

	if scheme, _, ok := strings.Cut(in.Placeholder, "://"); ok && !strings.ContainsAny(scheme, " <") {
		return scheme + "://dev:secret@" + probeHost + "/app"
	}

	if in.Secret && !urlName.MatchString(in.Name) {
		return newSecret()
	}

	return w.text(in.Name, "", valid)
}
