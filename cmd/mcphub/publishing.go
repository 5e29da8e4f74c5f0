package main

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/hub/api"
	"github.com/mcphub/mcphub/internal/hub/auth/federation"
	"github.com/mcphub/mcphub/internal/hub/web"
	"github.com/spf13/pflag"
)

type publishingSettings struct {
	Issuers        []string `koanf:"trusted-issuers"`
	OpenLogins     bool     `koanf:"publisher-logins"`
	GitHubAPI      string   `koanf:"publisher-github-api"`
	GitHubIssuer   string   `koanf:"publisher-github-issuer"`
	GitHubClientID string   `koanf:"publisher-github-client-id"`
	Resolver       string   `koanf:"publisher-dns-resolver"`
	ScannerKeys    string   `koanf:"secret-scanning-keys"`
}

func addPublishingFlags(f *pflag.FlagSet) {
	f.StringSlice("trusted-issuers", nil, "further issuers for trusted publishing, as KIND=URL; KIND is github, gitlab or oidc")
	f.Bool("publisher-logins", false, "let mcp-publisher users without an account publish to free namespaces that they control")
	f.String("publisher-github-api", "https://api.github.com", "GitHub API for verifying namespaces and looking up repositories")
	f.String("publisher-github-issuer", "https://token.actions.githubusercontent.com", "issuer of the Actions of that GitHub")
	f.String("publisher-github-client-id", "", "client ID of a GitHub OAuth app with device flow, for mcp-publisher login github")
	f.String("publisher-dns-resolver", "", "DNS server for verifying namespaces, as HOST:PORT (default: the system's)")
	f.String("secret-scanning-keys", "https://api.github.com/meta/public_keys/secret_scanning", "URL of the keys that sign reports of leaked API keys; empty to refuse reports")
}

func (p *hubProgram) openPublishing(_ context.Context, pages *web.Config, apis *api.Config) error {
	c := p.config.Publishing

	issuers, err := c.issuers()
	if err != nil {
		return err
	}

	resolver, err := c.resolver()
	if err != nil {
		return err
	}

	agent := "mcphub/" + programVersion()
	service := federation.New(federation.Config{
		Store: p.store, Auth: p.auth, Registry: p.registry, Now: now, BaseURL: p.config.BaseURL, Issuers: issuers, OpenLogins: c.OpenLogins,
		GitHubAPI: strings.TrimSuffix(c.GitHubAPI, "/"), GitHubIssuer: c.GitHubIssuer, GitHubClientID: c.GitHubClientID, ScannerKeys: c.ScannerKeys,
		OperatorHTTP: safehttp.NewClient(safehttp.Options{AllowPrivate: true, Proxy: http.ProxyFromEnvironment, UserAgent: agent}),
		UserHTTP:     safehttp.NewClient(safehttp.Options{AllowPrivate: p.config.AllowPrivate, UserAgent: agent}),
		LookupTXT:    resolver.LookupTXT,
	})

	pages.Trusted, apis.Trusted = service, service

	p.reviews = append(p.reviews, func(ctx context.Context) error { return service.WarnOfPublishers(ctx, p.log) })

	return nil
}

// issuers returns the issuers that all namespaces can use.
func (c publishingSettings) issuers() ([]federation.Issuer, error) {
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

func (c publishingSettings) resolver() (*net.Resolver, error) {
	if c.Resolver == "" {
		return net.DefaultResolver, nil
	}

	if _, _, err := net.SplitHostPort(c.Resolver); err != nil {
		return nil, core.Errorf(core.Invalid, "publisher-dns-resolver: %q is not HOST:PORT", c.Resolver).WithHint("for example 192.0.2.53:53")
	}

	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, c.Resolver)
	}}, nil
}
