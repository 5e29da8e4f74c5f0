package main

import (
	"context"

	"github.com/mcphub/mcphub/internal/api"
	"github.com/mcphub/mcphub/internal/web"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

type trustSettings struct{}

func addTrustFlags(*pflag.FlagSet) {}

func addTrustCommands(_, _ *cobra.Command) {}

func (p *hubProgram) openTrust(context.Context, *web.Config, *api.Config) error { return nil }
