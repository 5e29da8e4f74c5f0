package web

// TrustConfig configures the pages in this file.
type TrustConfig struct{}

func (s *site) trustRoutes(router) {}
