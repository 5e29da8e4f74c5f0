package web

// SecurityConfig configures the pages in this file.
type SecurityConfig struct{}

func (s *site) centerRoutes(router) {}
