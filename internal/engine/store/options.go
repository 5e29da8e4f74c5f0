package store

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func (h Home) optionsMark(e *Locked) string {
	return h.Path("options", strings.TrimPrefix(digest.SHA256(append([]byte(e.Manifest), e.Options.JSON()...)), "sha256:"))
}

// AcceptOptions records that the user installed the servers of a lockfile with their options.
func (h Home) AcceptOptions(l *Lockfile) error {
	for _, e := range l.Servers {
		if h.Accepted(e) {
			continue
		}

		if err := WriteFile(h.optionsMark(e), nil, 0o600); err != nil {
			return err
		}
	}

	return nil
}

// Accepted reports whether the options of a server were installed on this machine. Otherwise, the lockfile of a cloned
// repository could send a key that the user stored for all projects to another address.
func (h Home) Accepted(e *Locked) bool {
	if e == nil || e.Options.Empty() {
		return true
	}

	_, err := os.Stat(h.optionsMark(e))

	return err == nil
}

// Places are the directories that options refer to.
type Places struct{ Workspace, Home string }

// Fill replaces ${workspace} and ${HOME} in a text of the options.
func (at Places) Fill(text string) string {
	return manifest.Expand(text, func(name string) string {
		if dir, ok := map[string]string{"workspace": at.Workspace, "HOME": at.Home}[name]; ok {
			return filepath.Clean(dir)
		}

		return "${" + name + "}"
	})
}

// WithOptions adds the values in the options of a server to the stored ones. They take precedence over values for all
// projects, but not over those that the user set for this one.
func (at Places) WithOptions(stored map[string]Value, o *manifest.Options) map[string]Value {
	if stored == nil {
		stored = map[string]Value{}
	}

	for name, text := range o.Settings() {
		if v := stored[name]; !manifest.Personal(text) && (!v.Set() || v.Global) {
			stored[name] = Value{Text: at.Fill(text), Plain: true, InArgs: v.InArgs, Entry: true, Shared: true}
		}
	}

	return stored
}

// NotAccepted returns the error for a server whose options were not installed on this machine.
func NotAccepted(p Project) error {
	return core.Errorf(core.NotFound, "its options in mcp.json are not installed on this machine").WithHint("mcpm install%s", p.Flag())
}
