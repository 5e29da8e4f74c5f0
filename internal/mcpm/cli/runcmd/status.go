package runcmd

import (
	"context"
	"errors"
	"maps"
	"runtime"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/securitycmd"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/doctor"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
)

// mcpm status shows one of these states for each server.
const (
	working   = "working"
	ready     = "ready" // A ready server has all that it needs, and was not started.
	off       = "off"
	attention = "attention" // A server that needs attention works in part.
	failing   = "failing"
)

// serverStatus is one server in the output of mcpm status.
type serverStatus struct {
	Name    string       `json:"name"`
	Version string       `json:"version,omitempty"`
	Global  bool         `json:"global"`
	State   string       `json:"state"`
	Tools   *int         `json:"tools,omitempty"` // Tools is missing if the server was not started.
	Hosts   []string     `json:"hosts"`
	Problem string       `json:"problem,omitempty"`
	Hint    string       `json:"hint,omitempty"`
	Verdict core.Verdict `json:"verdict,omitzero"`
	launcher.Marks

	project store.Project
	id      core.Name
	locked  *store.Locked // locked is nil unless the server is installed from a registry.
}

// NewStatus makes mcpm status.
func NewStatus(a *app.App) *cobra.Command {
	noStart := false
	global := false
	c := &cobra.Command{
		Use:   "status",
		Short: "Check that your servers work",
		Long: "Starts the servers of the project and those for all projects, and shows for each whether it works, how many\n" +
			"tools it offers, which AI applications have it, and its verdict. It also checks their entries in the applications, and\n" +
			"offers to repair them. The exit code is 1 if one does not work. To check this machine instead, use mcpm doctor.",
		Example: "  mcpm status\n  mcpm status --no-start --json",
		Args:    app.Args(0, 0, "no argument"),
		RunE: func(c *cobra.Command, _ []string) error {
			entries, err := checkEntries(c.Context(), a, global)
			if err != nil {
				return err
			}

			servers, err := listServers(a, global)
			if err != nil {
				return err
			}

			if err := checkAll(c.Context(), a, servers, noStart); err != nil {
				return err
			}

			addVerdicts(c.Context(), a, servers)

			return showStatus(a, servers, entries)
		},
	}
	c.Flags().BoolVarP(&global, "global", "g", false, "check only the servers installed for all projects")
	c.Flags().BoolVar(&noStart, "no-start", false, "check only what is known without starting the servers")

	return c
}

// listServers returns the servers that the project and the user ask for, with the applications whose files have them now.
func listServers(a *app.App, global bool) ([]*serverStatus, error) {
	r, err := a.Registrar(true)
	if err != nil {
		return nil, err
	}

	projects, err := a.Machine().Scopes(global)
	if err != nil {
		return nil, err
	}

	r.Env.Project = projects[0].Dir

	files, err := r.Files(projects...)
	if err != nil {
		return nil, err
	}

	servers := []*serverStatus{}

	for i, p := range projects {
		names, err := wantedServers(r.Home, p)
		if err != nil {
			return nil, err
		}

		for _, name := range names {
			s := &serverStatus{Name: name.String(), Global: p.Global, Hosts: []string{}, project: p, id: name}

			for _, f := range files {
				if slices.Contains(f.Servers[i], name) && !slices.Contains(s.Hosts, f.Host.ID) {
					s.Hosts = append(s.Hosts, f.Host.ID)
				}
			}

			servers = append(servers, s)
		}
	}

	for _, f := range files {
		if f.Err != nil && f.Takes {
			a.IO.Warnf("%s cannot use its servers: %s", f.Host.Name, progress.Clean(f.Err.Error()))
		}
	}

	return servers, nil
}

// wantedServers returns the dependencies and the linked servers of a project.
func wantedServers(h store.Home, p store.Project) ([]core.Name, error) {
	links, err := h.Links(p)
	if err != nil {
		return nil, err
	}

	m, _, err := store.ReadManifest(p)
	if err != nil || m == nil {
		return slices.Sorted(maps.Keys(links)), err
	}

	specs, err := core.ParseSpecs(m.DevDependencies, m.Dependencies)

	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(specs)), maps.Keys(links))))), err
}

// checkAll fills in the states. Servers are prepared one at a time, since that may use the keychain, and start in parallel.
func checkAll(ctx context.Context, a *app.App, servers []*serverStatus, noStart bool) error {
	defer a.IO.Progress("checking "+core.Plural(len(servers), "server"), 0).Done()

	var group errgroup.Group
	group.SetLimit(2 * runtime.GOMAXPROCS(0))

	for _, s := range servers {
		o := &target{App: a, global: s.Global}

		in, client, err := s.prepare(ctx, o)
		if err != nil || client == nil {
			s.fail(err)
			continue
		}

		group.Go(func() error {
			defer client.Close()

			s.State = ready
			if !noStart {
				s.fail(s.start(ctx, o, in, client))
			}

			s.noteBlocked(a, in)

			return ctx.Err()
		})
	}

	return group.Wait()
}

// prepare returns the client of a server, or nil if it is switched off.
func (s *serverStatus) prepare(ctx context.Context, o *target) (*launcher.Installed, *gateway.Client, error) {
	in, err := o.Launcher().Locate(s.id, s.Global)
	if core.KindOf(err) == core.NotFound || (err == nil && in.Project.Global != s.Global) {
		return nil, nil, core.Errorf(core.NotFound, "it is in mcp.json, but not installed").WithHint("mcpm install%s", s.project.Flag())
	}

	if err != nil {
		return nil, nil, err
	}

	s.Version = in.Version()
	s.locked = in.Locked
	s.Marks = o.Launcher().MarksOf(in)

	if err := o.RefuseDisabled(in); core.KindOf(err) == store.RefusedKind {
		s.State = off
		return nil, nil, nil
	}

	cleared, err := o.admit(ctx, s.id)
	if err != nil {
		return nil, nil, err
	}

	client, err := o.connect(ctx, cleared, nil)

	return cleared.Server(), client, err
}

func (s *serverStatus) start(ctx context.Context, o *target, in *launcher.Installed, client *gateway.Client) error {
	tools, err := o.toolsOf(ctx, in, client)
	if err != nil {
		return err
	}

	n := len(tools)
	s.State = working
	s.Tools = &n

	if n == 0 && in.ExpectsTools() {
		s.State = attention
		s.Problem = "it offers no tools"
		s.Hint = "check its values and its choice of tools: mcpm config" + s.project.Flag() + " " + s.Name
	}

	return nil
}

// noteBlocked names the tools that wait for the user.
func (s *serverStatus) noteBlocked(a *app.App, in *launcher.Installed) {
	if held := undecided(a, in); len(held) > 0 && s.State != failing {
		s.State = attention
		s.Problem = "the guard blocks " + review.Count(held, "new or changed")
		s.Hint = "mcpm accept" + s.project.Flag() + " " + s.Name
	}
}

// fail records an error, unless it is nil.
func (s *serverStatus) fail(err error) {
	if err == nil {
		return
	}

	s.State = failing
	s.Problem = strings.TrimPrefix(err.Error(), s.Name+" does not work: ")
	if e, ok := errors.AsType[*core.Error](err); ok {
		s.Hint = e.Hint
	}
}

func showStatus(a *app.App, servers []*serverStatus, entries []doctor.Finding) error {
	for _, s := range servers {
		s.noteEntries(entries)
	}

	troubled := slices.DeleteFunc(slices.Clone(servers), func(s *serverStatus) bool { return s.Problem == "" })

	rules, err := a.Managed().Status(a.FindProject())
	if err != nil {
		return err
	}

	brokenEntries, _, _ := doctor.Count(entries)
	ok := len(troubled) == 0 && brokenEntries == 0 && rules.OK()

	if a.JSON {
		out := map[string]any{"ok": ok, "servers": servers}
		if len(rules.Enrollments) > 0 {
			out["managed"] = rules
		}

		if len(entries) > 0 {
			out["entries"] = entries
		}

		app.PrintJSON(a.IO, out)
	} else {
		printStatus(a, servers, troubled, entries)
		securitycmd.PrintManaged(a, rules)
	}

	if !ok {
		return app.Silent(app.ExitNo)
	}

	return nil
}

func printStatus(a *app.App, servers, troubled []*serverStatus, entries []doctor.Finding) {
	colors := map[string]func(string) string{working: a.IO.Green, ready: a.IO.Green, off: a.IO.Dim, attention: a.IO.Yellow, failing: a.IO.Red}
	paint := func(cell string) string {
		state, _, _ := strings.Cut(cell, " ")
		return colors[state](state) + cell[len(state):]
	}
	table := &term.Table{
		Names:  []int{0},
		Flex:   []int{4},
		Drop:   []int{1},
		Colors: []func(string) string{a.IO.Accent, a.IO.Dim, paint},
	}

	for i, s := range servers {
		if s.Global && (i == 0 || !servers[i-1].Global) {
			table.Heading(a.IO.Bold("All projects"))
		}

		tools := ""
		hosts := hostconfig.HostNames(s.Hosts)
		if s.Tools != nil {
			tools = core.Plural(*s.Tools, "tool")
		}

		if hosts == "" && s.State != off {
			hosts = "in no AI application"
		}

		table.Row(s.Name, s.Version, s.State+s.Note(), tools, hosts)
	}

	table.Print(a.IO)
	printVerdicts(a, servers)

	for _, s := range troubled {
		a.IO.Printf("\n%s\n", a.IO.Wrap(a.IO.Accent(a.IO.Shortener()(s.Name))+": "+progress.Clean(s.Problem), 2))

		if s.Hint != "" {
			a.IO.Printf("  %s\n", a.IO.Wrap("hint: "+progress.Clean(a.IO.Advice(s.Hint)), 8))
		}
	}

	printEntries(a, entries)

	switch {
	case len(servers) == 0:
		a.IO.Notef("No servers are installed. To find some, run mcpm search WORDS.\n")
	case len(troubled) > 0:
		a.IO.Notef("\n%s attention.\n", core.Count(len(troubled), "server needs", "servers need"))
	case len(entries) > 0:
		a.IO.Notef("\n%s attention.\n", core.Count(len(entries), "entry needs", "entries need"))
	case slices.ContainsFunc(servers, func(s *serverStatus) bool { return s.State == ready }):
		a.IO.Notef("The servers have all that they need, but were not started.\n")
	case slices.ContainsFunc(servers, func(s *serverStatus) bool { return s.State == working }):
		a.IO.Notef("All servers that are switched on start and answer.\n")
	}
}
