package main

import (
	"context"

	"github.com/mcphub/mcphub/internal/api"
	"github.com/mcphub/mcphub/internal/web"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

type securitySettings struct{}

func addSecurityFlags(*pflag.FlagSet) {}

func addSecurityCommands(_, _ *cobra.Command) {}

func (p *hubProgram) openSecurity(context.Context, *web.Config, *api.Config) error { return nil }
