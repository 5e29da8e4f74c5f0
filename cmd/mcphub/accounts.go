package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"path/filepath"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/hub/api"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/email"
	"github.com/mcphub/mcphub/internal/hub/web"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

type accountSettings struct {
	SignUp           string   `koanf:"signup"`
	SignUpDomains    []string `koanf:"signup-domains"`
	SSOOnly          bool     `koanf:"sso-only"`
	SMTP             string   `koanf:"smtp-url" secret:"true"`
	MailFrom         string   `koanf:"mail-from"`
	CheckDomains     bool     `koanf:"check-email-domains"`
	RequireMFA       bool     `koanf:"require-mfa"`
	PasskeyThreshold int64    `koanf:"passkey-threshold"`
	LeakedURL        string   `koanf:"leaked-passwords-url"`
}

func addAccountFlags(f *pflag.FlagSet) {
	f.String("signup", string(auth.SignUpClosed), "who can create an account: closed, invite, domain, or open")
	f.StringSlice("signup-domains", nil, "email domains for --signup domain, such as example.com")
	f.Bool("sso-only", false, "sign in only with identity providers: no passwords, sign-up form, or resets")
	f.String("smtp-url", "", "smtp://USER:PASSWORD@HOST:587 or smtps://...; better in MCPHUB_SMTP_URL (default files in DATA/mail)")
	f.String("mail-from", "", "sender of email (default noreply at the host of base-url)")
	f.Bool("check-email-domains", true, "with smtp-url: check DNS daily, and stop trusting addresses at abandoned domains")
	f.Bool("require-mfa", false, "require a second factor for publishers and administrators")
	f.Int64("passkey-threshold", 0, "require a passkey to change servers with this many installs or yearly downloads, 0 for never")
	f.String("leaked-passwords-url", "", "range API for leaked passwords, such as https://api.pwnedpasswords.com/range (default only the built-in list)")
}

// configureAccounts applies the settings to a. Close the outbox to send what is still waiting.
func configureAccounts(c *config, a *auth.Service, log *slog.Logger) (*email.Outbox, error) {
	s := c.Accounts

	if u, err := url.Parse(s.LeakedURL); s.LeakedURL != "" && (err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http")) {
		return nil, core.Errorf(core.Invalid, "leaked-passwords-url %s is not an http or https URL", shown(s.LeakedURL)).
			WithHint("example: https://api.pwnedpasswords.com/range")
	}

	host := "localhost"
	if u, err := url.Parse(c.BaseURL); err == nil && net.ParseIP(u.Hostname()) == nil {
		host = cmp.Or(u.Hostname(), host)
	}

	outbox, err := email.Open(email.Config{URL: s.SMTP, Dir: filepath.Join(c.Data, "mail"), From: cmp.Or(s.MailFrom, "mcphub <noreply@"+host+">"), Log: log})
	if err != nil {
		return nil, err
	}

	return outbox, a.Configure(auth.Options{
		BaseURL: c.BaseURL, Mailer: outbox, Log: log,
		SignUp: auth.SignUp(s.SignUp), Domains: s.SignUpDomains, ProvidersOnly: s.SSOOnly,
		RequireMFA: s.RequireMFA, PasskeyThreshold: s.PasskeyThreshold,
		LeakedURL: s.LeakedURL, LeakedClient: safehttp.NewClient(safehttp.Options{AllowPrivate: true}), // the operator named it
	})
}

func (p *hubProgram) openAccounts(context.Context, *web.Config, *api.Config) error {
	outbox, err := configureAccounts(p.config, p.auth, p.log)
	if err != nil {
		return err
	}

	p.closers = append(p.closers, outbox)
	p.registry.AddCondition(p.auth.Condition(p.store))

	if s := p.config.Accounts; s.SMTP != "" && s.CheckDomains && p.config.Role != "web" {
		p.tasks = append(p.tasks, p.checkEmailDomains)
	}

	return nil
}

// checkEmailDomains asks every hour; auth decides whether a day has passed.
func (p *hubProgram) checkEmailDomains(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Hour):
		}

		if err := p.auth.CheckEmailDomains(ctx, net.DefaultResolver); err != nil && ctx.Err() == nil {
			p.log.Warn("cannot check all email domains; will retry tomorrow", "error", err)
		}
	}
}

func newAdminInvite() *cobra.Command {
	return &cobra.Command{Use: "invite ADDRESS", Short: "Email an invitation to sign up, and print its link", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin invite dev@acme.example --base-url https://hub.example.com",
		RunE: func(cmd *cobra.Command, args []string) error {
			return atDesk(cmd, func(ctx context.Context, d *desk) error {
				link, err := d.auth.Invite(ctx, d.actor, args[0], "")
				if err != nil {
					return err
				}

				fmt.Fprintf(cmd.OutOrStdout(), "Invited %s. This link works once, for 7 days:\n%s\n", args[0], link)

				return nil
			})
		}}
}

func newUserResetMFA() *cobra.Command {
	return &cobra.Command{Use: "reset-mfa NAME", Short: "Remove the second factors of an account and end its sessions", Args: cobra.ExactArgs(1),
		Example: "  mcphub admin user reset-mfa acme",
		RunE: func(cmd *cobra.Command, args []string) error {
			return atDesk(cmd, func(ctx context.Context, d *desk) error {
				a, err := d.store.Account(ctx, args[0])
				if err != nil {
					return err
				}

				if err := d.auth.ResetMFA(ctx, d.actor, a); err != nil {
					return err
				}

				fmt.Fprintf(cmd.OutOrStdout(), "Removed the passkeys, authenticator app, and recovery codes of %s.\n", a.Name)

				return nil
			})
		}}
}
