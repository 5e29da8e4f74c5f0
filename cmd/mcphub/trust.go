package main

import (
	"context"

	"github.com/mcphub/mcphub/internal/api"
	"github.com/mcphub/mcphub/internal/notary"
	"github.com/mcphub/mcphub/internal/web"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

type trustSettings struct{}

func addTrustFlags(*pflag.FlagSet) {}

func addTrustCommands(_, _ *cobra.Command) {}

func (p *hubProgram) openTrust(ctx context.Context, _ *web.Config, apis *api.Config) error {
	service, err := notary.New(ctx, notary.Config{Store: p.store, Log: p.log, Now: now})
	if err != nil {
		return err
	}

	p.signer, apis.Notary = service, service

	return nil
}
