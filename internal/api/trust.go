package api

import (
	"github.com/danielgtaylor/huma/v2"
	"github.com/gin-gonic/gin"
)

// TrustConfig configures the routes in this file.
type TrustConfig struct{}

func (s *server) trustRoutes(huma.API) {}

// logRoutes serves the files of the transparency log.
func (s *server) logRoutes(*gin.RouterGroup) {}
