package launcher

import (
	"context"

	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// SecretsOf returns the secrets that a server would get, by name. It opens none of the server's files.
func (ln *Launcher) SecretsOf(ctx context.Context, in *Installed) (map[string]string, error) {
	l, err := ln.launch(ctx, in.Project, in.Name, in.Manifest, Options{locked: in.Locked, secretsOnly: true})
	if err != nil {
		return nil, err
	}

	return l.Secrets, nil
}

// Variables returns the names of the environment variables that set values of a server, except for secrets.
func Variables(m *manifest.Manifest, spec manifest.ServerSpec) []string {
	var names []string

	for _, in := range values.InputsOf(m, spec) {
		if in.FromEnv && !in.Secret {
			names = append(names, in.Name)
		}
	}

	return names
}
