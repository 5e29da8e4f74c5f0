package manifest

import (
	"bytes"
	"maps"
	"strings"

	"github.com/mcphub/mcphub/internal/format/manifest/edit"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Options are what a project chose for one of its dependencies. They are shared with everyone who has the project, so
// they contain no secrets: ${NAME} stands for a value that each user provides.
type Options struct {
	Args     []string          `json:"args,omitempty"`
	Env      map[string]string `json:"env,omitempty"`
	Values   map[string]string `json:"values,omitempty"` // Values holds the settings that a server of a hub declares.
	Runner   []string          `json:"runner,omitempty"` // Runner holds the options of npx, uvx, or docker run, such as "--with=cowsay".
	Registry string            `json:"registry,omitempty"`

	Transport string            `json:"transport,omitempty"`
	Query     string            `json:"query,omitempty"`
	Headers   map[string]string `json:"headers,omitempty"`

	Secrets     []string     `json:"secrets,omitempty"` // Secrets holds the settings that are secrets.
	Permissions *Permissions `json:"permissions,omitempty"`
}

// Equal reports whether two options are the same. nil equals empty options.
func (o *Options) Equal(other *Options) bool { return bytes.Equal(o.JSON(), other.JSON()) }

// Empty reports whether nothing was chosen.
func (o *Options) Empty() bool { return o.Equal(nil) }

// JSON returns the options as compact JSON with sorted keys.
func (o *Options) JSON() []byte {
	if o == nil {
		return []byte("{}")
	}

	return jsonc.Encode(o)
}

// Settings returns the text for each variable, header, and setting, by name.
func (o *Options) Settings() map[string]string {
	all := map[string]string{}

	if o != nil {
		maps.Copy(all, o.Env)
		maps.Copy(all, o.Headers)
		maps.Copy(all, o.Values)
	}

	return all
}

// optionVariableRE is variableRE with an optional default, which may begin in the project or the home directory.
var optionVariableRE = lazyregexp.New(`\$?\$\{([A-Za-z_][A-Za-z0-9_.-]*)(:-(?:[^{}]|\$\{(?:HOME|workspace)\})*)?\}`)

// ExpandOptions is Expand for a text of Options, which may also have ${NAME:-default}. optional says whether it has that form.
func ExpandOptions(text string, get func(name, fallback string, optional bool) string) string {
	if !strings.Contains(text, "${") {
		return text
	}

	return optionVariableRE.ReplaceAllStringFunc(text, func(found string) string {
		if strings.HasPrefix(found, "$$") {
			return found[1:]
		}

		return get(strings.Cut(found[2:len(found)-1], ":-"))
	})
}

// Personal reports whether a text of Options refers to a value that each user provides.
func Personal(text string) (personal bool) {
	ExpandOptions(text, func(name, _ string, _ bool) string {
		personal = personal || (name != "workspace" && name != "HOME")
		return ""
	})

	return personal
}

// SetOptions sets the options of a dependency in an mcp.json, or removes them if they are empty. It preserves the rest
// of the text like SetDependency.
func SetOptions(src []byte, name string, o *Options) ([]byte, error) {
	if o.Empty() {
		return edit.SetMember(src, "options", name, nil)
	}

	return edit.SetMember(src, "options", name, o)
}

// Configured records what a user set for a dependency on their own machine, so that mcpm can tell users of other checkouts what
// they lack. It has no effect on a server.
type Configured struct {
	Args  []string `json:"args,omitempty"`
	Tools []string `json:"tools,omitempty"`
}

// SetConfigured is like SetOptions for "configured".
func SetConfigured(src []byte, name string, c Configured) ([]byte, error) {
	if len(c.Args)+len(c.Tools) == 0 {
		return edit.SetMember(src, "configured", name, nil)
	}

	return edit.SetMember(src, "configured", name, c)
}
