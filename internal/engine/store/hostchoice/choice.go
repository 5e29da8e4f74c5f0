// Package hostchoice reads the settings for AI applications in .mcpmrc: which ones get servers, and where their files
// are.
package hostchoice

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Others is the key in "hosts" of .mcpmrc for all other applications.
const Others = "*"

// Choices has the "hosts" and "hostPaths" of all relevant .mcpmrc files.
type Choices struct {
	HostPaths map[string]string // HostPaths maps an application to its file, if the user changed it.

	ByUser    map[string]bool  // ByUser says which applications get servers, according to the user's .mcpmrc.
	ByProject map[string]Place // ByProject says where applications get servers, according to the project's .mcpmrc.
}

// Place says where an application finds a project's servers, set in "hosts" of the project's .mcpmrc.
type Place string

// The user's .mcpmrc and "*" cannot use ProjectFile.
const (
	UserFile    Place = "true" // UserFile is the user's file of the application.
	NoFile      Place = "false"
	ProjectFile Place = "project" // ProjectFile is the application's file in the project, which is shared with others.
)

// placeOf parses a value of "hosts".
func placeOf(v any, project bool) (Place, bool) {
	switch {
	case v == true:
		return UserFile, true
	case v == false:
		return NoFile, true
	}

	return ProjectFile, project && v == string(ProjectFile)
}

// Note reads "hosts" and "hostPaths". Since project files may be untrusted, they can exclude applications, but not add
// any or change their paths.
func (c *Choices) Note(key string, value any, file string, project bool) error {
	members, ok := value.(map[string]any)
	if !ok {
		return core.Errorf(core.Invalid, "%s: %q must be an object", file, key).
			WithHint(`for example "hosts": {"cursor": false}, "hostPaths": {"cursor": "~/elsewhere/mcp.json"}`)
	}

	if key == "hostPaths" && project {
		return core.Errorf(core.Forbidden, "%s contains hostPaths, which is not allowed in projects", file).
			WithHint("remove it, and use mcpm hosts path HOST FILE instead")
	}

	for host, v := range members {
		if key == "hosts" {
			place, ok := placeOf(v, project && host != Others)
			if !ok {
				return core.Errorf(core.Invalid, "%s: hosts.%s must be true or false", file, host).
					WithHint("projects can also use \"project\", to keep servers in the application's file of the project")
			}

			if project {
				c.ByProject = noted(c.ByProject, host, place)
			} else {
				c.ByUser = noted(c.ByUser, host, place == UserFile)
			}

			continue
		}

		p, ok := v.(string)
		if !ok || (!filepath.IsAbs(p) && !strings.HasPrefix(p, "~/")) {
			return core.Errorf(core.Invalid, "%s: hostPaths.%s must be an absolute path or start with ~/", file, host)
		}

		c.HostPaths = noted(c.HostPaths, host, p)
	}

	return nil
}

func noted[T any](m map[string]T, host string, v T) map[string]T {
	if m == nil {
		m = map[string]T{}
	}

	m[host] = v

	return m
}

// TakesHost reports whether an application gets servers according to the user's .mcpmrc: by default if it is installed,
// and otherwise only if it is listed. A project's .mcpmrc only affects its own servers, see Registrar.
func (c *Choices) TakesHost(id string, found bool) bool {
	if on, named := c.ByUser[id]; named {
		return on
	}

	on, named := c.ByUser[Others]

	return found && (on || !named)
}

// LeavesOut reports whether the "hosts" of a project's .mcpmrc exclude an application.
func LeavesOut(choice map[string]Place, id string) bool {
	place, named := choice[id]
	if !named {
		place = choice[Others]
	}

	return place == NoFile
}

// HostChoice returns which file has a setting for an application, "user" or "project", and its value, or "".
func (c *Choices) HostChoice(id string) (from string, on bool) {
	if LeavesOut(c.ByProject, id) {
		return "project", false
	}

	if on, named := c.ByUser[id]; named {
		return "user", on
	}

	if on, named := c.ByUser[Others]; named && !on {
		return "user", false
	}

	return "", false
}

// NamedHosts returns the applications in "hosts" of the user's or the project's .mcpmrc.
func (c *Choices) NamedHosts(project bool) []string {
	if project {
		return slices.Sorted(maps.Keys(c.ByProject))
	}

	return slices.Sorted(maps.Keys(c.ByUser))
}
