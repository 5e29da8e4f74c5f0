package app

import (
	"cmp"
	"context"
	"net/url"
	"strings"

	"github.com/mcphub/mcphub/internal/hub/registry/enrichment"
)

func (h *Hub) openProfiles(context.Context) error {
	c := h.Config

	// Enrichment has a separate package limit, so that an import does not use up the limit of visitors.
	h.Profiles = &enrichment.Service{Store: h.Store, Packages: packageFiles(c), Changed: h.Registry.Changed, Now: Now, Log: h.Log}

	if api := strings.TrimRight(c.Publishing.GitHubAPI, "/"); c.Trust.Repositories && (!c.Offline || c.IsSet("publisher-github-api")) {
		host := ""
		if u, err := url.Parse(api); err == nil && u.Path == "/api/v3" { // GitHub Enterprise Server has its API below its own address.
			host = u.Host
		}

		h.Profiles.GitHub = &enrichment.GitHub{
			API:   api,
			Host:  cmp.Or(host, "github.com"),
			Token: c.Trust.GitHubToken,
			HTTP:  defaultsClient(c),
		}
	}

	h.Registry.SetTools(h.Profiles.WithTools)
	h.Profiles.AddJobs(h.Jobs)

	return nil
}
