package auth

import (
	"context"

	"github.com/mcphub/mcphub/internal/hub"
)

// Notify implements hub.Notifier.
func (s *Service) Notify(context.Context, string, hub.Notice) {}

// Mail implements hub.Notifier.
func (s *Service) Mail(context.Context, string, hub.Notice) {}
