package installcmd

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
)

// maxNamedTools limits the tools that a warning names.
const maxNamedTools = 8

// explainTools says if a server that has started offers no tools, or fewer than it is known to have.
func (pl *changePlan) explainTools(ctx context.Context, a *app.App, st installer.Step, in *launcher.Installed, attempt launcher.Attempt) error {
	h, err := a.Store()
	if err != nil {
		return err
	}

	if !st.Started {
		return nil
	}

	declared := launcher.ToolNames(manifest.CapabilitiesOf(st.New.Manifest))
	listed := launcher.Answered(h, in.Locked)
	pl.listed[st.ID()] = len(listed)

	switch {
	case len(listed) == 0 && in.ExpectsTools():
		a.IO.Warnf("%s starts, but offers no tools", st.ID())
	case len(listed) < len(declared):
		a.IO.Warnf("%s offers only %d of its %d tools. It lacks %s", st.ID(), len(listed), len(declared),
			progress.Clean(core.Some(without(declared, listed), maxNamedTools)))
	default:
		return nil
	}

	reasons := a.Launcher().Diagnose(ctx, in, attempt)
	if len(reasons) == 0 {
		reasons = []string{"mcpm saw nothing that it lacks. Its README may name an argument or a variable that turns tools on."}
	}

	for _, reason := range reasons {
		a.IO.Notef("  %s\n", a.IO.Wrap(progress.Clean(reason), 2))
	}

	return ctx.Err()
}

// without returns the names that are not among others.
func without(names, others []string) []string {
	others = slices.Sorted(slices.Values(others))

	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, found := slices.BinarySearch(others, name)
		return found
	})
}

// toolCount returns the number of tools that a server listed, or else that it declares.
func (pl *changePlan) toolCount(st installer.Step) int {
	if n, started := pl.listed[st.ID()]; started {
		return n
	}

	return st.New.Detail.Tools
}
