package registry

import (
	"context"
	"encoding/json"

	"github.com/mcphub/mcphub/internal/hub"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// ImageUse is a container image that a version uses.
type ImageUse struct {
	Name      hub.Name
	Version   string
	State     hub.State // a visible one
	Reference string    // as written by the publisher: "hub.example.com/acme/db:1.2.0"
}

// ImagesOf returns the images used by the visible versions of a namespace's servers. It excludes unpublished versions,
// since their images may be deleted, and imported versions, which do not use images of this hub.
func (s *Service) ImagesOf(ctx context.Context, namespace string) ([]ImageUse, error) {
	here := false
	q := hub.ServerQuery{Sort: hub.SortName, Limit: 100, Scope: namespace, Mirrored: &here}

	var uses []ImageUse

	for {
		page, err := s.store.List(ctx, q)
		if err != nil {
			return nil, err
		}

		for _, srv := range page {
			versions, err := s.store.Versions(ctx, srv.ID)
			if err != nil {
				return nil, err
			}

			for _, v := range versions {
				uses = append(uses, ImagesOfVersion(v)...)
			}
		}

		if len(page) < q.Limit {
			return uses, nil
		}

		q.After = &hub.ServerAfter{Name: page[len(page)-1].Name}
	}
}

// ImagesOfVersion returns the images that a version uses, or nil if it was unpublished.
func ImagesOfVersion(v *hub.Version) []ImageUse {
	if v.State == hub.Unpublished {
		return nil
	}

	var official struct {
		Packages []struct {
			RegistryType string `json:"registryType"`
			Identifier   string `json:"identifier"`
		} `json:"packages"`
	}
	if json.Unmarshal(v.ServerJSON, &official) != nil {
		return nil // rendered by this hub, so it is valid JSON
	}

	var uses []ImageUse

	for _, p := range official.Packages {
		if p.RegistryType == model.RegistryTypeOCI {
			uses = append(uses, ImageUse{Name: v.Name, Version: v.Version, State: v.State, Reference: p.Identifier})
		}
	}

	return uses
}

// MayPushImages returns an error unless the actor may publish to a namespace and therefore push images to it. It fails
// with Unauthenticated, or with Forbidden and the actor's namespaces.
func (s *Service) MayPushImages(actor hub.Actor, namespace string) error {
	return permitted(actor, hub.MayPublish, namespace)
}
