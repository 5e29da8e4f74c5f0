package app

import (
	"errors"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig/hostrecord"
)

// PrintHostChanges prints what changed in the AI applications: a line for added servers, one for removed ones, and a warning for
// each file that could not be changed.
func (a *App) PrintHostChanges(changes []hostconfig.Change, dryRun bool) {
	by := map[string][]string{}
	after := map[string][]string{}

	type renamed struct {
		server core.Name
		key    string
		twice  string
	}

	others := map[renamed][]string{}
	order := []renamed{}

	for _, c := range changes {
		switch c.Action {
		case "failed":
			why := c.Err.Error()
			if e := (*core.Error)(nil); errors.As(c.Err, &e) && e.Hint != "" {
				why += "; " + e.Hint
			}

			a.IO.Warnf("%s was not changed: %s", c.Host.Name, progress.Clean(why))

			continue
		case "kept":
			a.IO.Warnf("%s: the entry %q was edited by hand and not changed", c.Host.Name, c.Key)
			continue
		case "added":
			if c.Key != c.Server.Base() {
				as := renamed{c.Server, c.Key, c.Twice}
				if others[as] == nil {
					order = append(order, as)
				}

				others[as] = append(others[as], c.Host.Name)
			}
		}

		if !slices.Contains(by[c.Action], c.Host.Name) {
			by[c.Action] = append(by[c.Action], c.Host.Name)
			if c.Host.AfterEdit != "" {
				after[c.Action] = append(after[c.Action], c.Host.AfterEdit)
			}
		}
	}

	for _, as := range order {
		call := "call"
		have := "have"
		if len(others[as]) == 1 {
			call = "calls"
			have = "has"
		}

		text := fmt.Sprintf("%s %s %s %q, because the name %q is already used", core.List(others[as]), call, as.server, as.key, as.server.Base())
		if as.twice != "" {
			text = fmt.Sprintf("%s %s it %q, and already %s the same server for %s: its tools appear twice. %s",
				core.List(others[as]), call, as.key, have, as.twice, duplicateAdvice(as.server, as.twice))
		}

		a.IO.Notef("  %s\n", a.IO.Wrap(text, 2))
	}

	would := ""
	if dryRun {
		would = "would be "
	}

	for _, say := range []struct{ action, text string }{
		{"removed", "removed from"}, {"given back", "restored in"}, {"added", "added to"}, {"updated", "updated in"},
	} {
		if len(by[say.action]) == 0 {
			continue
		}

		hint := ""
		if len(after[say.action]) > 0 && !dryRun {
			hint = " (" + core.List(after[say.action]) + ")"
		}

		a.IO.Notef("  %s\n", a.IO.Wrap(fmt.Sprintf("%s%s %s%s", would, say.text, core.List(by[say.action]), hint), 2))
	}
}

// duplicateAdvice returns the command that avoids having a server twice.
func duplicateAdvice(name core.Name, twice string) string {
	if twice == hostrecord.AllProjects {
		return fmt.Sprintf("To keep only that one, run mcpm uninstall %s", name)
	}

	return fmt.Sprintf("To use one server for all projects, run mcpm install -g %s", name)
}

// RefuseDisabled returns an error for a server that the user has switched off.
func (a *App) RefuseDisabled(in *launcher.Installed) error {
	h, err := a.Store()
	if err != nil {
		return err
	}

	disabled, err := hostconfig.ReadDisabled(h)
	if err != nil {
		return err
	}

	return disabled.Refuse(in.Project, in.Name)
}
