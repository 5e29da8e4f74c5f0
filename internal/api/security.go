package api

import "github.com/danielgtaylor/huma/v2"

// SecurityConfig configures the routes in this file.
type SecurityConfig struct{}

func (s *server) securityRoutes(huma.API) {}
