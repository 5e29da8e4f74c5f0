package notary

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Facts returns what mcpm learns from the proof of a version, so that the hub judges it as mcpm does.
func (s *Service) Facts(ctx context.Context, v *core.Version) (*proof.Facts, error) {
	sent, err := s.Prove(ctx, v, wire.ProofQuery{})
	if err != nil {
		return nil, err
	}

	root, _, err := s.Roots(ctx)
	if err != nil {
		return nil, err
	}

	_, logged, err := sent.Open(root)
	if err != nil {
		return nil, err
	}

	return &proof.Facts{Name: v.Name.String(), Version: v.Version, Logged: logged, Now: s.Now()}, nil
}

// ServerOf returns a version in the form that rules judge, with the names of its packages.
func ServerOf(v *core.Version) proof.Server {
	out := proof.Server{Name: v.Name.String(), Version: v.Version}

	m, _, err := manifest.Parse(v.Manifest)
	if err != nil {
		return out
	}

	for _, spec := range m.Servers {
		if spec.Package != nil {
			out.Also = append(out.Also, spec.Package.RegistryType+":"+spec.Package.Identifier)
		}
	}

	return out
}
