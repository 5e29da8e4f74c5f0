package relay

import (
	"path/filepath"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/packages/images"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
)

// PinsDir returns the directory under MCPM_HOME in which the guard keeps the definitions of tools.
func PinsDir(home string) string { return filepath.Join(home, "guard") }

// AcceptCommand returns the command with which the user decides about what the guard holds back.
func AcceptCommand(in *launcher.Installed) string { return acceptCommand(in.Project, in.Name) }

func acceptCommand(p store.Project, name core.Name) string {
	return "mcpm accept" + p.Flag() + " " + name.String()
}

// Pins returns the store with the tools of one entry of a locked server. It is nil if the guard is off.
func (gs *Guards) Pins(in *launcher.Installed, entry string) (*pins.Store, error) {
	h, err := gs.Home()
	if err != nil {
		return nil, err
	}

	source := gs.RulesOf(h, in.Project, in.Name, in.Locked)

	rules, err := source.Current()
	if err != nil {
		return nil, err
	}

	if rules.Policy.Off {
		return nil, nil
	}

	spec := in.Manifest.Servers[entry]
	session := pins.Session{Locked: runsLockedCode(spec, in.Locked), Strict: rules.Policy.Strict}

	return pins.Open(PinsDir(h.Dir), source.pinsKey(entry), declaredTools(in, entry, spec)).In(session), nil
}

// Held returns what the guard holds back of a server.
func (gs *Guards) Held(in *launcher.Installed) ([]review.Held, error) {
	if in.Locked == nil {
		return nil, nil
	}

	h, err := gs.Home()
	if err != nil {
		return nil, err
	}

	stores, err := pins.Of(PinsDir(h.Dir), in.Name.String(), in.Project.Dir, in.Locked.Manifest)
	if err != nil {
		return nil, err
	}

	var all []review.Held

	for _, s := range stores {
		key := s.Key()

		list, err := review.Waiting(pins.Open(PinsDir(h.Dir), key, declaredTools(in, key.Entry, in.Manifest.Servers[key.Entry])))
		if err != nil {
			return nil, err
		}

		all = append(all, list...)
	}

	return all, nil
}

// bridges are packages that only forward to a remote server.
var bridges = []string{"mcp-remote", "mcp-proxy", "supergateway", "@smithery/cli", "smithery"}

// runsLockedCode reports whether the texts of a server come from files that the lockfile has digests of. That is not so for a remote
// server, or for a program that is found on PATH.
func runsLockedCode(spec manifest.ServerSpec, locked *store.Locked) bool {
	isBridge := slices.ContainsFunc(locked.Artifacts, func(a store.Artifact) bool { return slices.Contains(bridges, a.Identifier) })
	if isBridge || spec.URL != "" || spec.Remote != nil {
		return false
	}

	_, isPackage, _ := manifest.RunnerOf(spec.Command, spec.Args) // An invalid command does not start.
	_, isImage := images.In(spec.Command, spec.Args)

	return spec.Package != nil || spec.NeedsBundle() || isPackage || isImage
}

// declaredTools returns the tools in the manifest, with their definitions if there are any. Those of mirrored servers and of packages
// without a hub were only observed.
func declaredTools(in *launcher.Installed, key string, spec manifest.ServerSpec) map[string]pins.Declared {
	observed := in.Locked.Publisher == store.Copied || in.Locked.Of(in.Name).Unlisted()
	out := map[string]pins.Declared{}

	for _, c := range manifest.CapabilitiesOf(&manifest.Manifest{Servers: map[string]manifest.ServerSpec{key: spec}}) {
		if c.Type == core.Tool {
			out[c.Name] = pins.Declared{Title: c.Title, Description: c.Description, Schema: c.Schema, Observed: observed}
		}
	}

	return out
}

// Accept trusts definitions as they were shown, and logs that. With varying, the parts that changed may change again.
func (gs *Guards) Accept(in *launcher.Installed, list []review.Held, varying bool, now time.Time) error {
	h, err := gs.Home()
	if err != nil {
		return err
	}

	changed, err := review.Accept(list, varying, now)
	if err != nil {
		return err
	}

	if len(changed) > 0 {
		return core.Errorf(core.Conflict, "%s changed again while you reviewed it", review.Escape(changed[0], true)).WithHint("%s", AcceptCommand(in))
	}

	log := &audit.Log{Dir: audit.DirIn(h.Dir)}
	defer log.Close()

	for _, held := range list {
		err := log.Write(audit.Entry{
			Time:      now,
			Server:    in.Name.String(),
			Version:   in.Version(),
			Tool:      review.LogName(held.Kind, held.Name),
			Decision:  audit.Accepted,
			Reason:    held.Reason,
			Direction: "list",
		})
		if err != nil {
			gs.warn("cannot write the log: %v", err)
		}
	}

	return nil
}
