package setupcmd

import (
	"fmt"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store/hostchoice"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/spf13/cobra"
)

type listOptions struct {
	*app.App
	found bool
}

func newList(a *app.App) *cobra.Command {
	o := &listOptions{App: a}
	c := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List supported AI applications",
		Long: "Lists the AI applications that mcpm supports: whether they are on this machine, whether they get the\n" +
			"servers that you install, how many servers they have, and their configuration files. This includes files\n" +
			"in the current project.",
		Example: "  mcpm hosts list\n  mcpm hosts list --found\n  mcpm hosts list --json",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    func(*cobra.Command, []string) error { return o.run() },
	}
	c.Flags().BoolVar(&o.found, "found", false, "show only applications on this machine")

	return c
}

// row is one configuration file in the output.
type row struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Scope   string `json:"scope"` // Scope is user or project.
	Found   bool   `json:"found"`
	Takes   bool   `json:"takes"`             // Takes means that the application gets the installed servers.
	LeftOut string `json:"leftOut,omitempty"` // LeftOut says whose .mcpmrc excludes the application: "user" or "project".
	File    string `json:"file,omitempty"`
	Moved   bool   `json:"moved,omitempty"` // Moved means that the user set the path.
	Project int    `json:"projectServers"`
	User    int    `json:"userServers"`
	Beyond  int    `json:"otherProjects"` // Beyond counts servers of other projects.
	Others  int    `json:"others"`        // Others counts entries that are not mcpm's.
	Error   string `json:"error,omitempty"`
}

func (o *listOptions) run() error {
	rows, err := o.rows()
	if err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, map[string]any{"hosts": rows})
		return nil
	}

	t := term.Table{
		Head:   []string{"host", "application", "found", "servers", "file"},
		Flex:   []int{4},
		Drop:   []int{1, 4},
		Colors: []func(string) string{o.IO.Accent, nil, o.state, nil, o.IO.Dim},
	}
	found := map[string]bool{}
	takes := 0

	for _, r := range rows {
		t.Row(r.ID, r.Name, r.statusText(), r.servers(), shortPath(o.App, r.File))

		if r.Found {
			found[r.ID] = true
		}

		if r.Scope == string(hosts.User) && r.Takes {
			takes++
		}
	}

	t.Print(o.IO)

	for _, r := range rows {
		if r.Error != "" {
			o.IO.Warnf("%s: %s", r.Name, r.Error)
		}
	}

	o.warnUnknown()

	if len(found) == 0 && takes == 0 {
		o.IO.Notef("No supported AI application found. To use one anyway, run mcpm hosts add HOST.\n")
		return nil
	}

	o.IO.Notef("Found %s; %d %s the servers that you install. To change this, run mcpm hosts add or remove.\n",
		core.Plural(len(found), "application"), takes, getOrGets(takes))

	return nil
}

// warnUnknown warns about unknown applications in .mcpmrc, which have no effect.
func (o *listOptions) warnUnknown() {
	s, err := o.Settings()
	if err != nil {
		return
	}

	for _, id := range append(s.NamedHosts(false), s.NamedHosts(true)...) {
		if _, known := hosts.ByID(id); known || id == hostchoice.Others {
			continue
		}

		h, err := hostconfig.FindHost(id)
		if err != nil {
			o.IO.Warnf(".mcpmrc: %s", errorLine(err))
		} else {
			o.IO.Warnf(".mcpmrc: %q has no effect; write %q", id, h.ID)
		}
	}
}

func getOrGets(n int) string {
	if n == 1 {
		return "gets"
	}

	return "get"
}

func (o *listOptions) rows() ([]row, error) {
	s, err := o.Settings()
	if err != nil {
		return nil, err
	}

	sc, err := readScopes(o.App, false)
	if err != nil {
		return nil, err
	}

	reg, err := o.Registrar(true)
	if err != nil {
		return nil, err
	}

	reg.Env.Project = o.FindProject().Dir

	files, err := reg.Files(sc.projects()...)
	if err != nil {
		return nil, err
	}

	var rows []row

	for _, f := range files {
		if o.found && !f.Found && !f.Takes {
			continue
		}

		r := row{
			ID:     f.Host.ID,
			Name:   f.Host.Name,
			Scope:  string(f.Scope),
			Found:  f.Found,
			Takes:  f.Takes,
			File:   f.Path,
			Moved:  f.Moved,
			Beyond: f.Beyond,
			Others: f.Others,
		}
		for i, p := range sc.projects() {
			if i >= len(f.Servers) {
				break
			}

			if p.Global {
				r.User = len(f.Servers[i])
			} else {
				r.Project = len(f.Servers[i])
			}
		}

		if from, on := s.HostChoice(f.Host.ID); from != "" && !on && f.Scope == hosts.User {
			r.LeftOut = from
			r.Takes = false
		}

		if f.Err != nil {
			r.Error = errorLine(f.Err)
		}

		rows = append(rows, r)
	}

	return rows, nil
}

// statusText returns the status of the application in a few words.
func (r row) statusText() string {
	switch {
	case r.Scope == string(hosts.Project):
		return "project"
	case r.LeftOut == "project":
		return "disabled here"
	case r.LeftOut != "":
		return "disabled"
	case r.Error != "":
		return "unreadable"
	case r.Found && r.Moved:
		return "yes, moved"
	case r.Found:
		return "yes"
	case r.Takes:
		return "added"
	}

	return "no"
}

func (o *listOptions) state(s string) string {
	word := strings.TrimSpace(s)
	switch word {
	case "yes", "yes, moved", "added":
		return o.IO.Green(s)
	case "unreadable":
		return o.IO.Red(s)
	case "disabled", "disabled here":
		return o.IO.Yellow(s)
	}

	return o.IO.Dim(s)
}

// servers returns the number of servers in the file: "2 here, 1 global, 3 other".
func (r row) servers() string {
	var parts []string

	for _, c := range []struct {
		n    int
		what string
	}{{r.Project, "here"}, {r.User, "global"}, {r.Beyond, "in other projects"}, {r.Others, "other"}} {
		if c.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", c.n, c.what))
		}
	}

	return strings.Join(parts, ", ")
}
