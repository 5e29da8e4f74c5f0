package api

import "github.com/danielgtaylor/huma/v2"

// AdvisoryConfig configures the routes in this file.
type AdvisoryConfig struct{}

func (s *server) advisoryRoutes(huma.API) {}
