package web

// AdvisoryConfig configures the pages in this file.
type AdvisoryConfig struct{}

func (s *site) advisoryRoutes(router) {}
