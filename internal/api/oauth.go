package api

import "github.com/gin-gonic/gin"

// OAuthConfig configures the hub as an OAuth provider.
type OAuthConfig struct{}

func (s *server) oauthRoutes(*gin.RouterGroup) {}

func (s *server) authorizeMCP(*gin.Context) {}
