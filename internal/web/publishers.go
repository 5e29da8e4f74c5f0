package web

// PublishingConfig configures publishing from CI.
type PublishingConfig struct{}

func (s *site) publisherRoutes(router) {}
