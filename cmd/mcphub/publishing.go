package main

import (
	"context"

	"github.com/mcphub/mcphub/internal/api"
	"github.com/mcphub/mcphub/internal/web"
	"github.com/spf13/pflag"
)

type publishingSettings struct{}

func addPublishingFlags(*pflag.FlagSet) {}

func (p *hubProgram) openPublishing(context.Context, *web.Config, *api.Config) error { return nil }
