package main

import (
	"context"
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/hub/api"
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/web"
	"github.com/mcphub/mcphub/internal/lib/certs"
	"github.com/spf13/pflag"
)

type signInSettings struct {
	Providers []string `koanf:"sso-providers" secret:"true"`
}

func addSignInFlags(f *pflag.FlagSet) {
	f.StringSlice("sso-providers", nil, "identity providers to sign in with, such as 'id=github client-id=ID client-secret=SECRET'; better in MCPHUB_SSO_PROVIDERS")
}

func (p *hubProgram) openSignIn(_ context.Context, pages *web.Config, apis *api.Config) error {
	c := p.config

	providers, err := sso.ParseProviders(c.SignIn.Providers)
	if err != nil {
		return err
	}

	for _, provider := range providers {
		pages.Providers = append(pages.Providers, web.Provider{ID: provider.ID, Name: provider.Name})
	}

	pages.SSO = sso.New(sso.Config{
		Providers: providers, Store: p.store, Auth: p.auth, BaseURL: c.BaseURL, Now: now, Log: p.log, Affiliate: p.registry.Affiliate,
		HTTP: &http.Client{Timeout: 15 * time.Second, Transport: certs.Use(&http.Transport{Proxy: http.ProxyFromEnvironment, IdleConnTimeout: time.Minute})},
	})

	p.reviews = append(p.reviews, pages.SSO.WarnOfAccounts)
	pages.OAuth = oauth.New(oauth.Config{
		Store: p.store, Auth: p.auth, Limiter: apis.Limiter, BaseURL: c.BaseURL, Now: now,
		HTTP: safehttp.NewClient(safehttp.Options{Timeout: 5 * time.Second, UserAgent: "mcphub/" + programVersion()}),
	})
	apis.OAuth = pages.OAuth

	return nil
}
