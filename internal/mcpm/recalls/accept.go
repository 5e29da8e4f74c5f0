package recalls

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
)

// suggestedDays is how long a suggested exception lasts.
const suggestedDays = 90

// Acceptable reports whether a user's exception can accept a finding. None accepts a recall of the server itself.
func (f *Finding) Acceptable() bool { return !f.Recalls() || f.Package != nil }

// HowToAccept returns two lines: where an exception for a finding belongs, and its text. It returns nil if there can be none.
func HowToAccept(h store.Home, p store.Project, f *Finding, now time.Time) []string {
	if !f.Acceptable() || !osv.IsID(f.ID) {
		return nil
	}

	limit := fmt.Sprintf(`"server": %q`, f.Server.String())
	if f.Package != nil {
		limit = fmt.Sprintf(`"package": %q`, f.Label())
	}

	until := now.UTC().AddDate(0, 0, suggestedDays).Format(time.DateOnly)
	text := fmt.Sprintf(`{"id": %q, %s, "reason": "WHY", "until": %q}`, f.ID, limit, until)

	file := ExceptionsFileOf(h, p)
	if _, err := os.Stat(file); err != nil {
		text = `{"exceptions": [` + text + `]}`
	}

	condition := f.ID + " does not matter to you"
	if f.Recalls() {
		condition = f.Package.Name + " is a private package that only has the name of the malware"
	}

	return []string{fmt.Sprintf("if %s, add an exception to %s:", condition, file), text}
}

// ExceptionsFileOf returns the file for the exceptions of a project. That of the servers for all projects also applies to each project.
func ExceptionsFileOf(h store.Home, p store.Project) string {
	if p.Global || p.Dir == "" {
		return filepath.Join(h.Dir, findings.ExceptionsFile)
	}

	return filepath.Join(p.Owner().Dir, findings.ExceptionsFile)
}
