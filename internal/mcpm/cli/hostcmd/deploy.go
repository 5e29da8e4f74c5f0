// Package hostcmd has the commands for hosted endpoints.
package hostcmd

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/workspaces"
	"github.com/spf13/cobra"
)

type deployOptions struct {
	*app.App
	change   wire.Deployment
	rollback bool
	remove   bool
	yes      bool
}

// NewDeploy makes mcpm deploy.
func NewDeploy(a *app.App) *cobra.Command {
	o := &deployOptions{App: a}
	c := &cobra.Command{
		Use:   "deploy [NAME]",
		Short: "Serve this project at one URL of the hub",
		Long: "Stores mcp.json, the lockfile, and your permissions from mcpm allow on the hub, which serves them as one MCP\n" +
			"server. Each member signs in and connects their own accounts; your values from mcpm config stay here.\n\n" +
			"Deploying again makes a new revision, and keeps the teams and hosts. Without a name, it lists your endpoints.",
		Example: "  mcpm deploy @acme/office --team backend\n  mcpm deploy @acme/office --rollback\n  mcpm deploy",
		Args:    app.Args(0, 1, "at most one name"),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return o.list(c.Context())
			}

			return o.run(c.Context(), args[0])
		},
	}
	c.Flags().StringSliceVar(&o.change.Teams, "team", nil, "only owners and the team `NAME` may use it; \"\" for all members")
	c.Flags().StringSliceVar(&o.change.Hosts, "allow-host", nil, "values of members may name `HOST:PORT`, which can have *")
	c.Flags().BoolVar(&o.rollback, "rollback", false, "return to the revision before the current one")
	c.Flags().BoolVar(&o.remove, "remove", false, "delete it, with the secrets and files of its members")
	c.Flags().BoolVarP(&o.yes, "yes", "y", false, "delete without asking")
	c.MarkFlagsMutuallyExclusive("rollback", "remove")

	return c
}

func (o *deployOptions) run(ctx context.Context, text string) error {
	name, err := core.ParseName(text)
	if err != nil {
		return err
	}

	client, err := o.ClientFor(name)
	if err != nil {
		return err
	}

	switch {
	case o.remove:
		return o.delete(ctx, client, name)
	case o.rollback:
		o.change.Revision, err = previousRevision(ctx, client, name)
	default:
		o.change.Project, err = readProject(o.App)
	}

	if err != nil {
		return err
	}

	for {
		endpoint, err := client.Deploy(ctx, name, o.change)
		if err != nil {
			return err
		}

		if endpoint != nil {
			o.print(endpoint)
			return nil
		}

		o.IO.Notef("The hub is still installing the servers.\n")
	}
}

func previousRevision(ctx context.Context, client *wire.Client, name core.Name) (int, error) {
	endpoint, err := client.Endpoint(ctx, name)
	if err != nil {
		return 0, err
	}

	if endpoint.Revision == 1 {
		return 0, core.Errorf(core.Conflict, "%s is at its first revision", name).WithHint("to choose a later one, open %s", endpoint.Page)
	}

	return endpoint.Revision - 1, nil
}

// readProject returns the files of the current project, with the permissions that the user has added.
func readProject(a *app.App) (*wire.EndpointProject, error) {
	scope, err := new(app.MemberFlags).Select(a, false, workspaces.Whole)
	if err != nil {
		return nil, err
	}

	if scope.All[0].Text == nil {
		return nil, core.Errorf(core.NotFound, "no mcp.json found in %s or its parent directories", scope.Owner.Dir).WithHint("mcpm install NAME creates one")
	}

	lock, err := scope.Lock()
	if err != nil {
		return nil, err
	}

	if drift := installer.Drift(scope, lock); len(drift) > 0 {
		return nil, core.Errorf(core.Conflict, "mcpm-lock.json does not match mcp.json").WithIssues(drift).WithHint("mcpm install")
	}

	text, err := lock.Bytes()
	if err != nil {
		return nil, err
	}

	home, err := a.Store()
	if err != nil {
		return nil, err
	}

	project := &wire.EndpointProject{Manifest: string(scope.All[0].Text), Lockfile: string(text), Permissions: map[string][]string{}}

	for name, locked := range lock.Servers {
		in := &launcher.Installed{Name: name, Locked: locked}

		decision, err := grants.Of(home, scope.Owner, name, in.Identity())
		if err != nil {
			return nil, err
		}

		if len(decision.Allow) > 0 {
			project.Permissions[name.String()] = relativeTo(scope.Owner.Dir, decision.Allow)
		}
	}

	return project, nil
}

// relativeTo rewrites the permissions for paths in a project, which is somewhere else for each member.
func relativeTo(dir string, permissions []string) []string {
	for i, permission := range permissions {
		kind, path, _ := strings.Cut(permission, "=")
		if rest, inside := paths.Below(dir, path); inside {
			permissions[i] = kind + "=./" + filepath.ToSlash(rest)
		}
	}

	return permissions
}

func (o *deployOptions) print(e *wire.Endpoint) {
	if o.JSON {
		app.PrintJSON(o.IO, e)
		return
	}

	o.IO.Printf("%s serves revision %d at %s\n", progress.Clean(e.Name), e.Revision, o.IO.Accent(progress.Clean(e.URL)))
	o.IO.Fact("servers", "%s", progress.Clean(strings.Join(e.Servers, ", ")))
	o.IO.Fact("for", "%s", progress.Clean(e.Audience()))

	if o.change.Project == nil {
		return
	}

	for _, name := range slices.Sorted(maps.Keys(o.change.Project.Permissions)) {
		o.IO.Fact("allowed", "%s: %s", name, strings.Join(o.change.Project.Permissions[name], ", "))
	}
}

func (o *deployOptions) delete(ctx context.Context, client *wire.Client, name core.Name) error {
	warning := "This deletes " + name.String() + " with the secrets and saved files of all its members."

	if !o.yes && !o.IO.Interactive() {
		return app.Usage("%s", warning).WithHint("to confirm, run it again with --yes")
	}

	if !o.yes {
		confirmed, err := o.Confirm(ctx, warning, "Delete?")
		if err != nil {
			return err
		}

		if !confirmed {
			return app.ErrDeclined
		}
	}

	if err := client.DeleteEndpoint(ctx, name); err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, map[string]string{"deleted": name.String()})
		return nil
	}

	o.IO.Notef("Deleted %s.\n", name)

	return nil
}

func (o *deployOptions) list(ctx context.Context) error {
	if o.rollback || o.remove || o.change.Teams != nil || o.change.Hosts != nil {
		return app.Usage("the name of the endpoint is missing").WithHint("mcpm deploy lists them")
	}

	client, err := o.Client()
	if err != nil {
		return err
	}

	all, err := client.Endpoints(ctx)
	if err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, all)
		return nil
	}

	if len(all.Endpoints) == 0 {
		o.IO.Notef("No endpoints. To serve this project: mcpm deploy @SCOPE/NAME\n")
	}

	for _, e := range all.Endpoints {
		o.print(&e)
	}

	return nil
}
