package skillserver

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const (
	maxFrontmatter = 16 << 10
	maxName        = 64
)

var (
	frontmatterRE = lazyregexp.New(`(?s)^---[ \t]*(\n.*?\n)---[ \t]*(?:\n|$)`)
	nameRE        = lazyregexp.New(`^[a-z0-9]+(?:-[a-z0-9]+)*$`)
)

func parseFrontmatter(file []byte) (map[string]any, error) {
	text := strings.ReplaceAll(string(input.Decoded(file)), "\r\n", "\n")

	match := frontmatterRE.FindStringSubmatch(text)
	if match == nil {
		return nil, errors.New("it must start with a name and a description between two lines of ---")
	}

	if len(match[1]) > maxFrontmatter {
		return nil, fmt.Errorf("the front matter has %d bytes; at most %d are allowed", len(match[1]), maxFrontmatter)
	}

	for _, t := range lexer.Tokenize(match[1]) {
		if t.Type == token.AliasType { // Nested aliases can exhaust memory.
			return nil, fmt.Errorf("line %d: YAML aliases are not supported; put the value in quotes", t.Position.Line)
		}
	}

	var fields map[string]any
	if err := yaml.Unmarshal([]byte(match[1]), &fields); err != nil {
		return nil, fmt.Errorf("the front matter is not valid YAML: %s", yaml.FormatError(err, false, false))
	}

	if _, err := json.Marshal(fields); err != nil {
		return nil, fmt.Errorf("the front matter cannot be sent as JSON: %w", err)
	}

	return fields, nil
}

func checkFrontmatter(fields map[string]any, folder string) error {
	name, _ := fields["name"].(string)
	description, _ := fields["description"].(string)

	switch {
	case name != folder:
		return fmt.Errorf("the name is %q, but must be that of its folder, %q", name, folder)
	case len(name) > maxName || !nameRE.MatchString(name):
		return fmt.Errorf("the name %q may only have lowercase letters, digits, and single hyphens, at most %d characters", name, maxName)
	case strings.TrimSpace(description) == "":
		return errors.New("a description is required")
	}

	return nil
}
