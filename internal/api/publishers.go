package api

import "github.com/danielgtaylor/huma/v2"

// PublishingConfig configures publishing from CI.
type PublishingConfig struct{}

func (s *server) publisherRoutes(huma.API) {}
