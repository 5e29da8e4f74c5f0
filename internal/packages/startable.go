package packages

import (
	"context"
	"net/http"
	"runtime"

	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/manifest"
	"github.com/mcphub/mcphub/internal/packages/archives"
)

// Archives returns the manager of this machine's archives.
func (pm *Manager) Archives(ctx context.Context) (archives.Keeper, error) {
	h, err := pm.Home()
	if err != nil {
		return archives.Keeper{}, err
	}

	s, err := pm.Settings()

	return archives.Keeper{
		Home: h, Platform: install.Platform, OS: runtime.GOOS, UserHome: pm.UserHome, Offline: pm.Offline,
		Project: func() string { return install.FindProject(pm.Dir).Owner().Dir },
		Client:  func() *http.Client { return archives.NewClient(pm.UserAgent, err == nil && s.PrivateDownloads) },
		Begin:   func(label string) func() { return pm.Report.Progress(label, 0).Done }, Warnf: pm.Report.Warnf,
		Engine: func(name string) string { return pm.Engines.Version(ctx, name) },
	}, err
}

// Ready returns a server's manifest with the commands of its archives, see archives.Keeper.Ready.
func (pm *Manager) Ready(m *manifest.Manifest, e *install.Locked) (*manifest.Manifest, error) {
	k, err := pm.Archives(context.Background())
	if err != nil {
		return nil, err
	}

	m, err = k.Ready(m, e)

	return m, install.AsRefused(err)
}

// Startable returns an error of install.RefusedKind if an entry of a server cannot start here, because its package type
// is not supported in general or on this machine. It returns nil if it can start, as far as that is known before the
// download.
func Startable(spec manifest.ServerSpec, e *install.Locked) error {
	return install.AsRefused(archives.Startable(spec, e, runtime.GOOS))
}

// StartableIn returns why no entry of an uninstalled server can start here, or nil.
func StartableIn(m *manifest.Manifest) error {
	return install.AsRefused(archives.StartableIn(m, runtime.GOOS))
}

func (pm *Manager) fetchArchive(ctx context.Context, art *install.Artifact) error {
	k, err := pm.Archives(ctx)
	if err != nil {
		return err
	}

	return install.AsRefused(k.Fetch(ctx, art))
}
