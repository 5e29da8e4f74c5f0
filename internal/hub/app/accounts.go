package app

import (
	"cmp"
	"context"
	"net"
	"net/mail"
	"net/url"
	"path/filepath"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/notify/email"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/web/brand"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// openAuth opens accounts and email.
func (h *Hub) openAuth(ctx context.Context) (err error) {
	c := h.Config
	s := h.Config.Accounts

	if s.LeakedURL != "" && !config.IsHTTP(s.LeakedURL) {
		return core.Errorf(core.Invalid, "leaked-passwords-url %q is not an http or https URL", redact.Address(s.LeakedURL)).
			WithHint("example: https://api.pwnedpasswords.com/range")
	}

	host := "localhost"
	if u, err := url.Parse(c.BaseURL); err == nil && net.ParseIP(u.Hostname()) == nil {
		host = cmp.Or(u.Hostname(), host)
	}

	h.brand, err = brand.Load(brand.Settings{
		Name:    s.HubName,
		Logo:    s.HubLogo,
		Contact: s.HubContact,
		Terms:   s.Terms,
		Privacy: s.Privacy,
	})
	if err != nil {
		return err
	}

	sender := mail.Address{Name: h.brand.Name(), Address: "noreply@" + host}

	outbox, err := email.Open(email.Config{
		URL:       s.SMTP,
		Dir:       filepath.Join(c.Data, "mail"),
		From:      cmp.Or(s.MailFrom, sender.String()),
		Signature: h.brand.Signature(c.BaseURL),
		Store:     h.Store,
		Log:       h.Log,
		Now:       Now,
		Count:     h.counts.Email(email.Results),
	})
	if err != nil {
		return err
	}

	h.closers = append(h.closers, outbox)
	outbox.AddJobs(h.Jobs)

	if h.Auth, err = auth.New(ctx, h.regional(), Now); err != nil {
		return err
	}

	h.Ownership.Auth = h.Auth

	return h.Auth.Configure(auth.Options{
		BaseURL:          c.BaseURL,
		HubName:          h.brand.Name(),
		Mailer:           outbox,
		Log:              h.Log,
		Count:            h.counts.SignIns(auth.SignInResults),
		SignUp:           auth.SignUp(s.SignUp),
		Domains:          s.SignUpDomains,
		ProvidersOnly:    s.SSOOnly,
		RequireMFA:       s.RequireMFA,
		PasskeyThreshold: s.PasskeyThreshold,
		LeakedURL:        s.LeakedURL,
		LeakedClient:     OperatorClient(c, time.Minute),
	})
}

// openSignIn adds identity providers and the OAuth server, and connects accounts with the registry.
func (h *Hub) openSignIn(context.Context) (err error) {
	c := h.Config

	providers, err := sso.ParseProviders(c.Accounts.Providers)
	if err != nil {
		return err
	}

	h.SSO = sso.New(sso.Config{
		Providers: providers,
		Store:     h.Store,
		Auth:      h.Auth,
		BaseURL:   c.BaseURL,
		Now:       Now,
		Log:       h.Log,
		Affiliate: h.Ownership.Affiliate,
		HTTP:      OperatorClient(c, 15*time.Second),
	})

	// Client metadata documents must be public, whatever the operator allows for other addresses.
	public := *c
	public.AllowPrivate = false

	h.OAuth = oauth.New(oauth.Config{
		SSO:      h.SSO,
		Store:    h.Store,
		Auth:     h.Auth,
		Limiter:  h.limiter,
		Failures: h.failures,
		BaseURL:  c.BaseURL,
		Now:      Now,
		HTTP:     userClient(&public, 5*time.Second),
	})

	h.Registry.AddCondition(h.Auth.Policy.Condition(h.Store))
	h.Registry.SetNotifier(h.Auth)
	h.Registry.SetPeople(h.Auth)
	h.Ownership.People = h.Auth
	h.Ownership.Notifier = h.Auth
	h.Auth.SetRights(rights{names: h.Registry.Names, ownership: h.Ownership})

	if c.Accounts.SMTP != "" && c.Accounts.CheckDomains && !c.Offline {
		h.Jobs.AddTask(jobs.Task{Name: "email-domains", Every: 24 * time.Hour, Delay: time.Hour, Run: func(ctx context.Context) error {
			// Users choose the domains, so a failed lookup does not fail the task.
			if err := h.Auth.Accounts.CheckEmailDomains(ctx, net.DefaultResolver); err != nil && ctx.Err() == nil { //nolint:forbidigo // It only checks email domains, and not on an offline hub.
				h.Log.Warn("cannot check all email domains; will retry tomorrow", "error", err)
			}

			return ctx.Err()
		}})
	}

	return nil
}

// rights implements auth.Rights with the two services that decide about names and invitations.
type rights struct {
	names     *registry.Names
	ownership *ownership.Service
}

func (r rights) CheckName(ctx context.Context, actor core.Actor, name string) error {
	return r.names.CheckAccount(ctx, actor, name)
}

func (r rights) Invited(ctx context.Context, address string) (bool, error) {
	return r.ownership.Invited(ctx, address)
}
