package main

import (
	"context"

	"github.com/mcphub/mcphub/internal/api"
	"github.com/mcphub/mcphub/internal/web"
	"github.com/spf13/pflag"
)

type signInSettings struct{}

func addSignInFlags(*pflag.FlagSet) {}

func (p *hubProgram) openSignIn(context.Context, *web.Config, *api.Config) error { return nil }
