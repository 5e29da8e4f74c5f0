package app

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/auth/federation"
)

func (h *Hub) openFederation(context.Context) error {
	c := h.Config.Publishing

	issuers, err := trustedIssuers(c)
	if err != nil {
		return err
	}

	lookup, err := lookupTXT(h.Config)
	if err != nil {
		return err
	}

	h.Federation = federation.New(federation.Config{
		Store:          h.Store,
		Auth:           h.Auth,
		Registry:       h.Registry,
		Now:            Now,
		BaseURL:        h.Config.BaseURL,
		Issuers:        issuers,
		OpenLogins:     c.OpenLogins,
		GitHubAPI:      strings.TrimSuffix(c.GitHubAPI, "/"),
		GitHubIssuer:   c.GitHubIssuer,
		GitHubClientID: c.GitHubClientID,
		ScannerKeys:    c.ScannerKeys,
		OperatorHTTP:   defaultsClient(h.Config),
		UserHTTP:       userClient(h.Config, time.Minute),
		LookupTXT:      lookup,
		CheckAddress:   h.checkUserAddress,
	})

	return nil
}

// trustedIssuers returns the issuers that all namespaces can use.
func trustedIssuers(c config.Publishing) ([]federation.Issuer, error) {
	var all []federation.Issuer

	for _, text := range append([]string{"github=" + c.GitHubIssuer, "gitlab=https://gitlab.com"}, c.Issuers...) {
		kind, url, _ := strings.Cut(text, "=")

		issuer := federation.Issuer{Kind: federation.Kind(kind), URL: url}
		if err := issuer.Validate(); err != nil {
			return nil, core.Errorf(core.Invalid, "trusted-issuers: %v", err).WithHint("use KIND=URL, such as gitlab=https://gitlab.example.com")
		}

		if !slices.Contains(all, issuer) {
			all = append(all, issuer)
		}
	}

	return all, nil
}
