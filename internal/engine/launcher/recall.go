package launcher

import "github.com/mcphub/mcphub/internal/engine/recalls"

// Recalls returns why a server must not run, as far as this machine knows. It uses no network.
func (ln *Launcher) Recalls(in *Installed) []recalls.Finding {
	s, err := ln.Settings()
	if err != nil || in.Locked == nil {
		return nil
	}

	h, err := ln.Home()
	if err != nil || !recalls.Any(h) {
		return nil
	}

	auditor := &recalls.Auditor{Home: h, Settings: s}
	defer auditor.Close()

	result, _ := auditor.Check(in.Name, in.Locked) // mcpm run reports and replaces damaged files

	return result.Recalls()
}
