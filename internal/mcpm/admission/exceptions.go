package admission

import (
	"fmt"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/verify"
)

func exceptionsIgnoredWarning(err error) string {
	return fmt.Sprintf("your exceptions do not apply: %v", err)
}

// overruledIn returns the accepted findings that would otherwise stop a server.
func overruledIn(accepted []recalls.Finding) []recalls.Finding {
	return slices.DeleteFunc(slices.Clone(accepted), func(f recalls.Finding) bool { return !f.Recalls() })
}

func overruledSentence(f *recalls.Finding) string {
	return fmt.Sprintf("%s %s contains %s, which %s lists as malware. %s", f.Server, f.Locked.Version, f.Label(), f.ID, f.Exception)
}

// howToOverrule returns the lines that say how to accept the first of some recalls, or nil if one of them cannot be accepted.
func (c *Checker) howToOverrule(p store.Project, found []recalls.Finding) []string {
	if slices.ContainsFunc(found, func(f recalls.Finding) bool { return !f.Acceptable() }) {
		return nil
	}

	h, err := c.Home()
	if err != nil {
		return nil
	}

	return recalls.HowToAccept(h, p, &found[0], c.Now())
}

// LogAccepted logs that findings were accepted.
func (c *Checker) LogAccepted(accepted []recalls.Finding) error {
	for i := range accepted {
		f := &accepted[i]
		if err := c.LogException(f.Server.String(), f.Locked.Version, f.Label(), f.Exception); err != nil {
			return err
		}
	}

	return nil
}

// LogException logs that an exception accepted a finding. The log is shared with the exceptions to policies.
func (c *Checker) LogException(server, version, where string, e *findings.Exception) error {
	h, err := c.Home()
	if err != nil {
		return err
	}

	return verify.LogException(h, map[string]string{
		"time": c.Now().UTC().Format(time.RFC3339), "server": server, "version": version, "rule": e.ID, "policy": string(e.Source), "finding": where,
		"reason": e.Reason, "until": e.Until, "project": c.Dir,
	})
}
