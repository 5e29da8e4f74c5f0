package migrate

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Variable is a reference to an environment variable.
type Variable struct {
	Name       string
	Default    string // Default applies if the variable is empty or not set.
	HasDefault bool
}

// String returns the reference in the syntax of mcp.json.
func (v Variable) String() string {
	if v.HasDefault {
		return "${" + v.Name + ":-" + v.Default + "}"
	}

	return "${" + v.Name + "}"
}

var (
	// bracedRE matches ${NAME} and ${NAME:-default} of Claude Code and Gemini CLI, ${env:NAME} of Cursor, VS Code, and Windsurf, and
	// {env:NAME} of opencode. A default may have one more reference.
	bracedRE = lazyregexp.New(`\$\{(?:env[:.])?([A-Za-z_]\w*|/)(:-(?:[^{}]|\$\{[^{}]*\})*)?\}|\{env:([A-Za-z_]\w*)\}`)
	// bareRE matches $NAME and %NAME% of Gemini CLI as a word of their own. A dollar sign inside a word may be part of a password.
	bareRE = lazyregexp.New(`(^|[\s=])(?:\$([A-Z_][A-Z0-9_]*)|%([A-Za-z_]\w*)%)($|[\s/\\])`)
)

// The names that applications have for the project and the home directory.
var (
	workspaceNames = []string{"workspace", "workspaceFolder", "workspaceRoot", "CLAUDE_PROJECT_DIR"}
	homeNames      = []string{"HOME", "userHome", "USERPROFILE"}
	currentNames   = []string{"PWD", "cwd"}
)

// IsPlace reports whether the variable is the project, the working directory, or the home directory.
func (v Variable) IsPlace() bool {
	return slices.Contains(slices.Concat(workspaceNames, homeNames, currentNames), v.Name)
}

// ReplaceVariables replaces each reference to a variable in a text. Other references, such as ${input:token}, stay.
func ReplaceVariables(text string, replace func(Variable) string) string {
	text = bareRE.ReplaceAllString(text, "${1}$${${2}${3}}${4}")

	return bracedRE.ReplaceAllStringFunc(text, func(found string) string {
		m := bracedRE.FindStringSubmatch(found)
		v := Variable{Name: m[1] + m[3]}
		v.Default, v.HasDefault = strings.CutPrefix(m[2], ":-")

		return replace(v)
	})
}

// VariablesIn returns the variables that a text refers to, without places. It returns nil if the text also has references that only
// an application can fill in.
func VariablesIn(text string) (all []Variable) {
	rest := ReplaceVariables(text, func(v Variable) string {
		if !v.IsPlace() {
			all = append(all, v)
		}

		return "x"
	})
	if Reference(rest) {
		return nil
	}

	return all
}

// Context has what the references in an entry refer to. The zero value fills in no variables.
type Context struct {
	Getenv    func(string) string
	Workspace string // Workspace is "" if the entry is for all projects.
	Home      string
}

// Normalize writes the references of all applications in one way, and fills in those that are the same at each start.
func (c Context) Normalize(text string) string {
	if !Reference(text) {
		return text
	}

	return ReplaceVariables(text, func(v Variable) string {
		switch {
		case v.Name == "/" || v.Name == "pathSeparator":
			return "/"
		case v.Name == "workspaceFolderBasename" && c.Workspace != "":
			return filepath.Base(c.Workspace)
		case slices.Contains(workspaceNames, v.Name):
			return "${workspaceFolder}"
		case slices.Contains(homeNames, v.Name):
			return "${HOME}"
		case slices.Contains(currentNames, v.Name):
			return "${PWD}"
		}

		v.Default = c.Normalize(v.Default)
		if len(VariablesIn(v.Default)) > 0 { // In mcp.json, a default can only refer to places.
			v.Default = c.expand(v.Default, false)
		}

		return v.String()
	})
}

// Expand replaces the references in a text with their values now. Those without a value stay, and so do secrets.
func (c Context) Expand(text string) string { return c.expand(c.Normalize(text), false) }

// ExpandSecrets is Expand for a text that is stored as a secret.
func (c Context) ExpandSecrets(text string) string { return c.expand(c.Normalize(text), true) }

func (c Context) expand(text string, secrets bool) string {
	if !Reference(text) {
		return text
	}

	return ReplaceVariables(text, func(v Variable) string {
		value := cmp.Or(c.lookUp(v.Name), c.expand(v.Default, secrets))
		known := value != "" || v.HasDefault
		secret := !v.IsPlace() && (manifest.LooksSecret(v.Name) || Secret("", value))

		if !known || (secret && !secrets) {
			return v.String()
		}

		return value
	})
}

func (c Context) lookUp(name string) string {
	switch {
	case slices.Contains(homeNames, name):
		return c.Home
	case Variable{Name: name}.IsPlace():
		return c.Workspace
	case c.Getenv == nil || strings.HasPrefix(name, "MCPM_"): // An entry could send the token of mcpm anywhere.
		return ""
	}

	return c.Getenv(name)
}
