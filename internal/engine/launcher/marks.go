package launcher

import (
	"strings"

	"github.com/mcphub/mcphub/internal/engine/store"
)

// Marks are the choices of the user that make a server start differently than usual, for lists of servers.
type Marks struct {
	Profile   string `json:"profile,omitempty"`   // Profile is the profile in use. It is "" for the default values.
	NoSandbox bool   `json:"noSandbox,omitempty"` // The server runs on this machine with full access to the user's account.
}

// MarksOf returns the marks of a server. It skips what cannot be read, which the start of the server reports.
func (ln *Launcher) MarksOf(in *Installed) (marks Marks) {
	h, err := ln.Home()
	if err != nil {
		return marks
	}

	stored, _ := h.DefaultValues(in.Project, in.Name)
	if profile := stored[store.SelectedProfile].Text; profile != store.DefaultProfile {
		marks.Profile = profile
	}

	c, err := ln.Confinement(in, Asked{})
	if err != nil {
		return marks
	}

	marks.NoSandbox = !c.On && !ln.isRemote(h, in)

	return marks
}

func (ln *Launcher) isRemote(h store.Home, in *Installed) bool {
	m := in.Manifest
	if m == nil && in.Locked != nil {
		m, _ = h.Manifest(in.Locked.Manifest)
	}

	if m == nil {
		return false
	}

	_, spec, err := ln.Packages.Entry(m, "")

	return err == nil && isRemoteSpec(spec) && spec.Command == ""
}

// Note returns the marks as an addition to a cell of a table, such as " (profile staging, no sandbox)", or "".
func (m Marks) Note() string {
	var parts []string
	if m.Profile != "" {
		parts = append(parts, "profile "+m.Profile)
	}

	if m.NoSandbox {
		parts = append(parts, "no sandbox")
	}

	if len(parts) == 0 {
		return ""
	}

	return " (" + strings.Join(parts, ", ") + ")"
}
