package launcher

import "github.com/mcphub/mcphub/internal/advisory/local"

// Recalls returns why a server must not run, as far as this machine knows. It uses no network.
func (ln *Launcher) Recalls(in *Installed) []local.Finding {
	s, err := ln.Settings()
	if err != nil || in.Locked == nil {
		return nil
	}

	h, err := ln.Home()
	if err != nil || !local.Any(h) {
		return nil
	}

	auditor := &local.Auditor{Home: h, Settings: s}
	defer auditor.Close()

	result, _ := auditor.Check(in.Name, in.Locked) // mcpm run reports and replaces damaged files

	return result.Recalls()
}
