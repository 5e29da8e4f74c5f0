package publishcmd

import (
	"cmp"
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// packageOf reads the value of --npm, --pypi, or --oci: a package with or without a version, or the URL of its page.
func packageOf(kind, value, transport string) (*model.Package, error) {
	value = strings.TrimSpace(value)

	arg := value
	if !strings.Contains(value, "://") {
		arg = kind + ":" + value
	}

	found, err := snippet.Parse([]string{arg})
	if err != nil || len(found) != 1 || found[0].Type != kind {
		example := map[string]string{
			model.RegistryTypeNPM: "@acme/weather@1.2.0", model.RegistryTypePyPI: "acme-weather==1.2.0", model.RegistryTypeOCI: "oci.example.com/acme/weather:1.2.0",
		}[kind]

		return nil, app.Usage("--%s %q is not a package", kind, progress.Clean(value)).WithHint("use its name and version, such as --%s %s", kind, example)
	}

	p := &model.Package{
		RegistryType: kind, Identifier: found[0].ID + found[0].Extras, Version: found[0].Version,
		Transport: model.Transport{Type: cmp.Or(transport, model.TransportTypeStdio)},
	}
	if kind != model.RegistryTypeOCI {
		return p, nil
	}

	switch {
	case strings.HasPrefix(p.Version, "sha256:"):
		p.Identifier += "@" + p.Version
	case p.Version != "":
		p.Identifier += ":" + p.Version
	}

	p.Version = ""
	if arg != value {
		p.Identifier = value
	}

	return p, nil
}

// useLatest gives an npm or PyPI package without a version the latest one. p may be nil.
func (o *initOptions) useLatest(ctx context.Context, p *model.Package) error {
	if p == nil || o.npm+o.pypi == "" || (p.Version != "" && p.Version != "latest") {
		return nil
	}

	offer, err := o.Packages().Offer(ctx, core.Name(p.RegistryType+":"+p.Identifier), p.RegistryBaseURL)
	if err == nil {
		p.Version = offer.DistTags["latest"]
	}

	return err
}
