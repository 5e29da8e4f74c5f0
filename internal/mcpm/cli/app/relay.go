package app

import (
	"context"

	"github.com/mcphub/mcphub/internal/mcpm/relay"
)

// Guards returns a new set of guards, which share their secrets.
func (a *App) Guards() *relay.Guards {
	return &relay.Guards{
		Machine: a.Machine(),
		Managed: a.Managed,
		SignIn:  a.SignIn,
		Version: Version,
		Report:  a.IO,
		Output:  a.IO.Err,
	}
}

// StartMeters returns the meters of a command, which must close them after its servers have ended.
func (a *App) StartMeters(ctx context.Context) (*relay.Meters, error) {
	return relay.StartMeters(ctx, a.MeterConfig())
}

// MeterConfig returns what meters need of this process.
func (a *App) MeterConfig() relay.MeterConfig {
	return relay.MeterConfig{
		Machine: a.Machine(), Version: Version, Files: a.Files, Now: a.Now, Report: a.IO, Client: a.ClientAt,
		Collectors: a.Managed().Collectors(),
	}
}
