package main

import (
	"context"

	"github.com/mcphub/mcphub/internal/api"
	"github.com/mcphub/mcphub/internal/web"
	"github.com/spf13/pflag"
)

type accountSettings struct{}

func addAccountFlags(*pflag.FlagSet) {}

func (p *hubProgram) openAccounts(context.Context, *web.Config, *api.Config) error { return nil }
