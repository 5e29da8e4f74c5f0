package doctor

import (
	"context"
	"net"
	"path/filepath"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
)

// proposals finds permissions that earlier releases proposed for a package, and that are too wide.
func (d *Doctor) proposals(context.Context) (out []Finding) {
	_ = d.eachLocked(func(p store.Project, name core.Name, e *store.Locked) { // The check of the store reports errors.
		at := learn.Place{Home: d.UserHome, Workspace: p.Dir, Server: string(e.Of(name))}
		if wide := tooWide(at, e); len(wide) > 0 {
			out = append(out, Finding{
				Name:   name.String(),
				Status: Notice,
				Text:   "it may use " + progress.Clean(core.List(wide)) + projectPhrase(p),
				Hint:   "for a new proposal: run " + strings.TrimSpace("mcpm install "+d.projectFlags(p)) + ", remove the server from " + p.Lock() + ", and run it again",
			})
		}
	})

	return out
}

// tooWide describes the permissions of a package that mcpm would not propose, and that the user did not name.
func tooWide(at learn.Place, e *store.Locked) (wide []string) {
	if len(e.Described) == 0 || e.Permissions == nil {
		return nil
	}

	named := at.Server + string(core.JSON(trial.Locked(e)))

	if network := e.Permissions.Network; network != nil {
		for _, rule := range network.Outbound {
			if host, _, _ := net.SplitHostPort(rule); !strings.Contains(named, host) && learn.SuspicionOf(host, at.Server) != "" {
				wide = append(wide, host+" ("+learn.SuspicionOf(host, at.Server)+")")
			}
		}
	}

	for _, f := range e.Permissions.Filesystem {
		rest, inHome := strings.CutPrefix(f.Path, "${HOME}/")
		path := store.Places{Workspace: at.Workspace, Home: at.Home}.Fill(f.Path)

		switch {
		case strings.Contains(named, rest) || !filepath.IsAbs(path):
		case inHome && at.Foreign(path):
			wide = append(wide, "~/"+rest+" (it has the secrets of another program)")
		case f.Access == "write" && at.RunLater(path):
			wide = append(wide, paths.Short(at.Home, path)+" (other programs run what it writes there)")
		}
	}

	return wide
}
