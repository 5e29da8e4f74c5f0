package doctor

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// store checks stored files as mcpm run does: the content of manifests and bundles, but only the size and time of
// package files. mcpm cache verify reads those.
func (d *Doctor) store(ctx context.Context) []Finding {
	h, err := d.Home()
	if err != nil {
		return []Finding{{Name: "home", Status: Problem, Text: err.Error(), Hint: "set MCPM_HOME to a directory"}}
	}

	var out []Finding

	servers := 0
	seen := map[string]bool{}

	err = d.eachLocked(func(p store.Project, name core.Name, e *store.Locked) {
		servers++

		if ctx.Err() != nil {
			return
		}

		if f, bad := d.checkStoredFiles(h, p, name, e); bad && !seen[f.Text] {
			seen[f.Text] = true
			out = append(out, f)
		}
	})
	if err != nil {
		f := Finding{Name: "lockfile", Status: Problem, Text: err.Error()}
		if e := (*core.Error)(nil); errors.As(err, &e) {
			f.Hint = e.Hint
		}

		return append(out, f)
	}

	trees, err := h.Trees().List()
	if err != nil {
		return append(out, Finding{Name: "packages", Status: Problem, Text: err.Error()})
	}

	var size int64
	for _, t := range trees {
		size += t.Bytes
	}

	text := fmt.Sprintf("%s, %s (%s)", core.Plural(servers, "server"), core.Plural(len(trees), "package"), human.Bytes(size))
	if len(out) == 0 && servers > 0 {
		text += ", all files match the lockfiles"
	}

	text += ", in " + h.Dir
	out = append([]Finding{{Name: "kept", Status: Fine, Text: text}}, out...)

	return append(out, d.damagedValues(ctx, h)...)
}

// checkStoredFiles compares the stored files of a server with the lockfile.
func (d *Doctor) checkStoredFiles(h store.Home, p store.Project, name core.Name, e *store.Locked) (Finding, bool) {
	_, err := h.Manifest(e.Manifest)
	if b := e.Bundle(); err == nil && b != nil {
		_, _, err = h.OpenBundle(*b)
	}

	if err == nil {
		err = d.Installer.Packages.Check(e)
	}

	if err == nil {
		return Finding{}, false
	}

	f := Finding{Name: name.String(), Status: Problem, Text: fmt.Sprintf("%s%s: %v", e.Version, projectPhrase(p), err)}
	he := (*core.Error)(nil)
	switch {
	case !errors.As(err, &he):
	case errors.Is(err, packages.ErrRuntimeChanged):
		f.Fix = fixStore
		f.Hint = he.Hint
	case he.Kind == core.NotFound:
		f.Status = Notice
		f.Fix = fixStore
		f.Hint = "mcpm doctor --fix"
	case he.Kind == core.Integrity:
		f.Fix = fixStore
		f.Hint = "mcpm doctor --fix downloads it again; if the problem persists, contact the publisher"
		if len(he.Issues) > 0 {
			f.Text += " (" + strings.Join(strings.Fields(he.Issues[0].Message), " ") + ")"
		}
	default:
		f.Hint = he.Hint
	}

	return f, true
}
