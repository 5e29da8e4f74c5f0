package launcher

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// Recalls knows the servers that must not run.
type Recalls interface {
	// Admit returns an error if a server was recalled.
	Admit(in *Installed) error
}

// Cleared is a server that may be installed and started. Launch takes nothing else, so a command that forgets the check for
// recalls does not compile. Clear makes the check, and the other constructors in this file are all exemptions from it.
type Cleared struct {
	server *Installed
}

// Server returns the server that was cleared.
func (c Cleared) Server() *Installed { return c.server }

// Clear checks a server for recalls.
func Clear(recalls Recalls, in *Installed) (Cleared, error) {
	if err := recalls.Admit(in); err != nil {
		return Cleared{}, err
	}

	return Cleared{server: in}, nil
}

// OwnDirectory clears the project that an author works on. It has no locked version that a recall could name.
func OwnDirectory(p store.Project, name core.Name, m *manifest.Manifest) Cleared {
	return Cleared{server: &Installed{Name: name, Project: p, Manifest: m, Bundle: p.Dir}}
}

// AmongDecoys clears a server for a security scan, which must also examine recalled versions. The caller confines it to decoy
// files and values, without a network.
func AmongDecoys(p store.Project, name core.Name, m *manifest.Manifest) Cleared {
	return Cleared{server: &Installed{Name: name, Project: p, Manifest: m}}
}

// DespiteRecall clears a recalled server that the user starts with --allow-recalled.
func DespiteRecall(in *Installed) Cleared {
	return Cleared{server: in}
}
