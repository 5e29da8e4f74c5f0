package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/notary"
	"github.com/mcphub/mcphub/internal/trust"
	"github.com/mcphub/mcphub/internal/wire"
)

// TrustConfig configures the routes in this file.
type TrustConfig struct {
	Notary *notary.Service // nil for a hub that signs nothing
}

func (s *server) trustRoutes(api huma.API) {
	register(s, api, operation("security", "getTrustRoots", "GET /api/v1/trust", "Get the keys of the hub",
		"Returns all versions of the trust root, with which clients verify checkpoints, statements, and advisories.", http.StatusNotFound), s.getTrustRoots)
}

// logRoutes serves the files of the transparency log.
func (s *server) logRoutes(*gin.RouterGroup) {}

func noNotary() error { return hub.Errorf(hub.NotFound, "this hub has no transparency log") }

func (s *server) getTrustRoots(ctx context.Context, _ *struct{}) (*jsonOut[wire.TrustRoots], error) {
	if s.Notary == nil {
		return nil, noNotary()
	}

	root, all, err := s.Notary.Roots(ctx)
	if err != nil {
		return nil, err
	}

	key := root.Current()

	return &jsonOut[wire.TrustRoots]{Body: wire.TrustRoots{Origin: root.Origin, Roots: all, PublicKey: key.PEM(), LogKey: trust.LogKey(root.Origin, key.Public)}}, nil
}
