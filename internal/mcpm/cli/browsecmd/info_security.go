package browsecmd

import (
	"cmp"
	"fmt"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/verify"
)

// showChecks prints what is known about the use and the safety of a server.
func (o *infoOptions) showChecks(s *wire.ServerDetail, registry string) {
	if s.Health != "" {
		o.IO.Fact("health", "%s", s.Health.Label())
	}

	if !store.IsHub(registry) {
		trust := verify.Result{
			Catalog:  registry,
			Untested: o.release != nil && o.release.Untested,
			Untried:  catalogs.Untried(s.Runtime),
		}
		o.showVerdict(s.Name)
		o.IO.Fact("trust", "%s", trust.Label())

		return
	}

	o.IO.Fact("installs", "%d", s.Installs)

	if s.Ratings > 0 {
		o.IO.Fact("rating", "%.1f out of 5, from %s", s.Rating, core.Plural(s.Ratings, "rating"))
	}

	if s.Stars > 0 {
		o.IO.Fact("stars", "%s", core.Thousands(s.Stars))
	}

	if o.IO.Verbosity > 0 {
		o.IO.Fact("description", "%d%% complete", s.Score)
	}

	o.showVerdict(s.Name)

	if o.security != nil {
		o.showProvenance(o.security.Provenance)
	}
}

// showVerdict prints the verdict, the worst findings, what the server can do, and what was not checked.
func (o *infoOptions) showVerdict(name string) {
	if o.security == nil {
		o.IO.Fact("security", "%s To scan it: mcpm scan %s", core.Unscanned(), name)
		return
	}

	label := "security"

	for _, line := range o.security.Scored().Brief() {
		o.IO.Fact(label, "%s", line)
		label = ""
	}
}

// showProvenance prints where a version comes from.
func (o *infoOptions) showProvenance(p wire.Provenance) {
	if by := cmp.Or(p.Builder, p.Publisher); by != "" && p.Log != nil {
		if o.IO.Verbosity > 0 {
			by += fmt.Sprintf(", log entry %d", p.Log.Index)
		}

		o.IO.Fact("signed", "published by %s", by)
	}

	for _, a := range p.Attestations {
		o.IO.Fact("attested", "%s: %s, %s", a.Source, a.Status, cmp.Or(a.Signer, a.Reason))
	}

	if p.Rebuild != nil {
		o.IO.Fact("rebuild", "%s", p.Rebuild.Status)
	}
}
