package sandbox

import (
	"os"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/executables"
	"github.com/mcphub/mcphub/internal/engine/sandbox/seatbelt"
)

// runStep runs this program as a step of a sandbox, if it was started as one.
func runStep() {
	if os.Args[0] == groupKeeperName {
		runGroupKeeper()
	}
	seatbelt.Init()
}

// startHere starts a process with Seatbelt.
func startHere(s *Spec, in, out, errs *os.File) (running, error) {
	spec, err := s.validateOutsideLinux("darwin", "macOS has no API for that")
	if err != nil {
		return nil, err
	}
	rules, err := egress.ParseRules(spec.Network)
	if err != nil {
		return nil, err
	}
	if err := spec.resolveLinks(); err != nil {
		return nil, err
	}
	box := &seatbelt.Box{
		Command: seatbelt.Command{
			Profile: seatbelt.Profile{
				Programs: executables.Of(spec.Command, spec.Env),
				Any:      spec.Subprocess,
				Hidden:   spec.Hidden,
				Listens:  spec.Inside,
			},
			Path:     spec.Command,
			Args:     spec.Args,
			Dir:      spec.Dir,
			Env:      spec.Env,
			FileSize: spec.Limits.FileSize,
		},
		Home:        spec.Home,
		Rules:       rules,
		Denied:      spec.Denied,
		Unreachable: spec.Unreachable,
		Permits:     spec.Permits,
		Opens:       spec.Opens,
	}
	if spec.Keep != "" {
		box.Kept = spec.Keep + "/" + KeptHome
	}

	for _, link := range spec.Links {
		box.Named = append(box.Named, link.At)
	}

	for _, m := range spec.Mounts {
		if m.Write {
			box.Profile.Write = append(box.Profile.Write, m.Path)
		} else {
			box.Profile.Read = append(box.Profile.Read, m.Path)
		}
	}

	return box.Run(in, out, errs)
}
