package main

import (
	"context"

	"github.com/mcphub/mcphub/internal/api"
	"github.com/mcphub/mcphub/internal/web"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

type advisorySettings struct{}

func addAdvisoryFlags(*pflag.FlagSet) {}

func addAdvisoryCommands(_, _ *cobra.Command) {}

func (p *hubProgram) openAdvisories(context.Context, *web.Config, *api.Config) error { return nil }
