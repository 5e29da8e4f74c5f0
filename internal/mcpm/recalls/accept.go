package recalls

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
)

// Acceptable reports whether a user's exception can accept a finding. None accepts a recall of the server itself.
func (f *Finding) Acceptable() bool { return !f.Recalls() || f.Package != nil }

// HowToAccept returns two lines: where an exception for a finding belongs, and its text. It returns nil if there can be none.
func HowToAccept(h store.Home, p store.Project, f *Finding, now time.Time) []string {
	if !f.Acceptable() || !osv.IsID(f.ID) {
		return nil
	}

	e := findings.ExceptionFor(findings.Finding{Advisory: f.ID}, now)
	if f.Package != nil {
		e.Package = f.Label()
	} else {
		e.Server = f.Server.String()
	}

	file := ExceptionsFileOf(h, p)

	condition := f.ID + " does not matter to you"
	if f.Recalls() {
		condition = f.Package.Name + " is a private package that only has the name of the malware"
	}

	return []string{fmt.Sprintf("if %s, add an exception to %s:", condition, file), e.ToPaste(file)}
}

// ExceptionsFileOf returns the file for the exceptions of a project. That of the servers for all projects also applies to each project.
func ExceptionsFileOf(h store.Home, p store.Project) string {
	if p.Global || p.Dir == "" {
		return filepath.Join(h.Dir, findings.ExceptionsFile)
	}

	return filepath.Join(p.Owner().Dir, findings.ExceptionsFile)
}
