package seat

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// install returns the server with its files. The first seat on a runner downloads them, and compares the lockfile with the hub.
func (sv *server) install(ctx context.Context) (*launcher.Installed, error) {
	s := sv.seat
	mark := s.Shared().Path("hosted", strings.TrimPrefix(digest.SHA256(core.JSON([]any{sv.Name, sv.locked})), "sha256:"))

	if _, err := os.Stat(mark); err == nil && s.Shared().Complete(sv.locked, store.Platform) {
		return s.Launcher.Open(s.Dir.Project(), sv.Name, sv.locked)
	}

	cleared, err := sv.clear()
	if err != nil {
		return nil, err
	}

	s.installing.Lock()
	defer s.installing.Unlock()

	if err := s.Installer().Restore(ctx, cleared); err != nil {
		return nil, err
	}

	if err := s.Shared().AcceptOptions(&store.Lockfile{Servers: map[core.Name]*store.Locked{sv.Name: sv.locked}}); err != nil {
		return nil, err
	}

	if err := store.WriteFile(mark, nil, 0o600); err != nil {
		return nil, err
	}

	return s.Launcher.Open(s.Dir.Project(), sv.Name, sv.locked)
}

// launch prepares a start with the member's values, and refuses what a hosted server may not do.
func (sv *server) launch(ctx context.Context, in *launcher.Installed) (*launcher.Launched, error) {
	s := sv.seat

	cleared, err := launcher.Clear(s.Launcher.Recalls, in)
	if err != nil {
		return nil, err
	}

	given, err := sv.folders(in)
	if err != nil {
		return nil, err
	}

	maps.Copy(given, sv.setup.Values)

	l, err := s.Launcher.Launch(ctx, cleared, launcher.Options{
		Bundle:    in.Bundle,
		Confined:  true,
		AllowHTTP: true, // checkRemote only allows that inside of the company.
		Grants:    sv.grants,
		Values:    given,
		InArgs:    slices.Collect(maps.Keys(given)), // No other member can see its process.
		Tenant:    &sandboxpolicy.Tenant{Store: s.Shared().Path("store"), Saved: s.Dir.Saved(), CheckFilled: sv.checkFilled},
	})
	if err != nil {
		return nil, in.Wrap(err)
	}

	if len(l.Missing) > 0 {
		return nil, core.Errorf(core.Invalid, "%s needs a value for %s", sv.Name, l.Missing[0].Name).WithHint("enter it at %s", sv.page)
	}

	if l.Server.Command == "" {
		return l, sv.checkRemote(l.Server.URL)
	}

	return l, sv.checkSandbox(l.Server.Sandbox)
}

// folders returns the member's project as the value of each setting for a working directory that the owner has left open.
func (sv *server) folders(in *launcher.Installed) (map[string]string, error) {
	unset, err := sv.seat.Launcher.Unset(in.Project, in.Name, in.Manifest)
	if err != nil {
		return nil, err
	}

	folders := map[string]string{}

	for _, setting := range unset {
		if setting.Proposal != "" && !sv.isFixed(setting.Name) {
			folders[setting.Name] = setting.Proposal
		}
	}

	return folders, nil
}

// isFixed reports whether mcp.json gives a setting the same value for everyone.
func (sv *server) isFixed(setting string) bool {
	text, found := sv.locked.Options.Settings()[setting]
	return found && !manifest.Personal(text)
}

func (sv *server) checkFilled(rule string, hosts []string) error {
	personal := false

	manifest.Expand(rule, func(name string) string {
		personal = personal || sv.setup.Values[name] != ""
		return ""
	})

	if !personal {
		return nil
	}

	for _, host := range hosts {
		if err := sv.checkHost(host); err != nil {
			return err
		}
	}

	return nil
}

func (sv *server) checkRemote(address string) error {
	u, err := url.Parse(address)
	if err != nil {
		return core.Errorf(core.Invalid, "its address is not a URL")
	}

	if u.Host != sv.Host {
		if err := sv.checkHost(net.JoinHostPort(u.Hostname(), safehttp.PortOf(u))); err != nil {
			return err
		}
	}

	if u.Scheme != "https" && !remoteauth.IsPrivate(u.Hostname()) {
		return core.Errorf(core.Forbidden, "%s does not use https", u.Host)
	}

	return sv.seat.Settings.Networks.CheckRule(net.JoinHostPort(u.Hostname(), safehttp.PortOf(u)))
}

func (sv *server) checkSandbox(spec *sandbox.Spec) error {
	settings := sv.seat.Settings

	if spec.Listens != 0 {
		return core.Errorf(core.Forbidden, "a hosted server cannot listen on a port, which all members would share").WithHint("start it with the transport stdio")
	}

	for _, rule := range spec.Network {
		if err := settings.Networks.CheckRule(rule); err != nil {
			return err
		}
	}

	if spec.Limits.Memory > settings.Limits.Memory {
		return core.Errorf(core.Forbidden, "it asks for %s of memory; the limit is %s", human.Bytes(spec.Limits.Memory), human.Bytes(settings.Limits.Memory)).
			WithHint("the operator of the hub can raise memory in the setting hosting-limits")
	}

	spec.Limits.Memory = cmp.Or(spec.Limits.Memory, settings.Limits.Memory)
	spec.Limits.Pids = min(spec.Limits.Pids, maxThreads)
	spec.Limits.FileSize = settings.Limits.Files

	return nil
}

// maxThreads limits the processes and threads that a manifest can ask for. A browser needs several hundred.
const maxThreads = 1024
