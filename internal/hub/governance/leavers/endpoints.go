package leavers

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// endpoints returns where a person has secrets or saved files. It does not say what they are.
func (s *Service) endpoints(ctx context.Context, p *person, a notary.Authority) (all []holding, _ error) {
	if s.Hosting == nil || !s.Hosting.On() {
		return nil, nil
	}

	stored, err := s.Hosting.StoredFor(ctx, core.Actor{AccountID: p.ID})
	if err != nil {
		return nil, err
	}

	for _, at := range stored {
		own := a.Namespace == "" && at.Endpoint.Scope() == p.Name
		if !own && at.Endpoint.Scope() != a.Namespace {
			continue
		}

		all = append(all, holding{Holding: wire.Holding{
			ID:     "endpoint." + at.Endpoint.Scope() + "." + at.Endpoint.Base(),
			Kind:   "endpoint",
			Name:   "Accounts and files at " + at.Endpoint.String(),
			Detail: "They stop working at once, and are deleted after 30 days.",
			Path:   hosting.PathOf(at.Endpoint),
		}})
	}

	return all, nil
}
