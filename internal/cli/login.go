package cli

import (
	"context"
	"net/url"
	"strings"

	"github.com/mcphub/mcphub/internal/cli/app"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/report"
	"github.com/mcphub/mcphub/internal/wire"
	"github.com/spf13/cobra"
)

type loginOptions struct {
	*app.App
	user          string
	passwordStdin bool
	tokenStdin    bool
	token         string
	flagged       bool // --registry was used
}

func newLogin(a *app.App) *cobra.Command {
	o := &loginOptions{App: a}
	c := &cobra.Command{
		Use:   "login",
		Short: "Sign in to the hub",
		Long: "Signs in to the hub and stores the credential in credentials.json under MCPM_HOME (default ~/.mcpm),\n" +
			"which only you can read. MCPM_TOKEN takes precedence over it.",
		Example: "  mcpm login\n  mcpm login --user acme --password-stdin < password.txt\n  mcpm login --token-stdin < key.txt",
		Args:    app.Args(0, 0, "no argument"),
		RunE: func(c *cobra.Command, _ []string) error {
			o.flagged = c.Flags().Changed("registry")
			return o.run(c.Context())
		},
	}
	f := c.Flags()
	f.StringVarP(&o.user, "user", "u", "", "account name or email address")
	f.BoolVar(&o.passwordStdin, "password-stdin", false, "read the password from stdin")
	f.BoolVar(&o.tokenStdin, "token-stdin", false, "read an API key from stdin")
	f.StringVar(&o.token, "token", "", "use an API `KEY`; other users of this machine may see it")
	c.MarkFlagsMutuallyExclusive("token", "token-stdin", "password-stdin")

	return c
}

func (o *loginOptions) run(ctx context.Context) error {
	s, err := o.Settings()
	if err != nil {
		return err
	}

	h, err := o.Store()
	if err != nil {
		return err
	}

	if u, err := url.Parse(s.Registry); err == nil && u.Scheme == "http" && !hub.Loopback(u.Hostname()) {
		o.IO.Warnf("%s does not use https: others may read your credential", s.Registry)
	}

	cred, account, err := o.credential(ctx, s.Registry)
	if err != nil {
		return err
	}

	if err := h.SetCredential(s.Registry, cred); err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, map[string]any{"registry": s.Registry, "account": account})
		return nil
	}

	o.IO.Notef("Signed in to %s as %s.\n", s.Registry, o.IO.Accent(report.Clean(account.Name)))

	if o.Getenv("MCPM_TOKEN") != "" {
		o.IO.Warnf("MCPM_TOKEN is set and takes precedence over this sign-in")
	}

	return o.remember(ctx, s.Registry)
}

// remember offers to keep the hub of --registry, which the next command would not know.
func (o *loginOptions) remember(ctx context.Context, registry string) error {
	usual, err := install.LoadSettings(o.Env.UserHome, "", o.Getenv)
	if err != nil || usual.Registry == registry || !o.flagged {
		return err
	}

	if o.IO.Interactive() && o.Getenv("MCPM_REGISTRY") == "" {
		answer, err := o.IO.Choose(ctx, "Use this hub for all commands? [Y/n]", "yn")
		if err != nil {
			return err
		}

		if answer == 'y' {
			return install.SetRegistry(o.Env.UserHome, registry)
		}
	}

	o.IO.Notef("Other commands use %s unless you add --registry. To change that: export MCPM_REGISTRY=%s\n", usual.Registry, report.Quote(registry))

	return nil
}

func (o *loginOptions) credential(ctx context.Context, registry string) (install.Credential, *wire.Account, error) {
	var none install.Credential

	token := o.token
	if o.tokenStdin {
		var err error
		if token, err = o.IO.ReadSecret(64 << 10); err != nil {
			return none, nil, err
		}

		if token = strings.TrimSpace(token); token == "" { // keys contain no spaces
			return none, nil, app.Usage("stdin contains no API key")
		}
	}

	if token != "" {
		c, err := wire.NewClient(registry, wire.ClientOptions{HTTP: o.HTTP, UserAgent: "mcpm/" + app.Version,
			Token: func(context.Context, string) (string, error) { return token, nil }})
		if err != nil {
			return none, nil, err
		}

		account, err := c.Me(ctx)
		if hub.KindOf(err) == hub.Unauthenticated {
			return none, nil, hub.Errorf(hub.Unauthenticated, "%s rejected this key", registry).WithHint("check that you copied the whole key, or create a new one on the hub")
		}

		if err != nil {
			return none, nil, err
		}

		return install.Credential{Account: account.Name, Token: token}, account, nil
	}

	user, password, err := o.ask(ctx, registry)
	if err != nil {
		return none, nil, err
	}

	c, err := o.ClientAt(registry)
	if err != nil {
		return none, nil, err
	}

	session, err := c.Login(ctx, wire.Login{User: user, Password: password})
	if err != nil {
		return none, nil, err
	}

	return app.CredentialOf(session), &session.Account, nil
}

func (o *loginOptions) ask(ctx context.Context, registry string) (user, password string, err error) {
	user = o.user
	if o.passwordStdin {
		if user == "" {
			return "", "", app.Usage("--password-stdin requires --user NAME")
		}

		password, err = o.IO.ReadSecret(64 << 10)

		password = strings.TrimRight(password, "\r\n") // passwords don't end with a line break
		if err == nil && password == "" {
			err = app.Usage("stdin contains no password")
		}

		return user, password, err
	}

	if !o.IO.Interactive() {
		return "", "", app.Usage("cannot ask for a password without a terminal").
			WithHint("use mcpm login --user NAME --password-stdin, or mcpm login --token-stdin")
	}

	if user == "" {
		o.IO.Notef("No account yet? Ask the administrator of this hub for one.\n")

		if user, err = o.IO.Line(ctx, "Account on "+registry, ""); err != nil {
			return "", "", err
		}
	}

	if password, err = o.IO.Secret(ctx, "Password"); err != nil {
		return "", "", err
	}

	if user == "" || password == "" {
		return "", "", app.Usage("enter a name and a password")
	}

	return user, password, nil
}
