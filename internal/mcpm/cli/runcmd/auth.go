package runcmd

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/signin"
	"github.com/mcphub/mcphub/internal/mcpm/valuestore"
	"github.com/spf13/cobra"
)

type authOptions struct {
	*app.App
	global    bool
	remove    bool
	noBrowser bool
	clientID  string
	fromStdin bool
	scopes    []string
	port      int
}

// NewAuth makes mcpm auth.
func NewAuth(a *app.App) *cobra.Command {
	o := &authOptions{App: a}
	c := &cobra.Command{
		Use:   "auth NAME",
		Short: "Sign in to a remote server",
		Long: "Opens the sign-in page of a remote server in your browser and stores the token with your other secrets.\n" +
			"mcpm run and mcpm gateway then use and renew it. mcpm only sends the token to that server.\n\n" +
			"If the authorization server does not register applications automatically, register one with the address\n" +
			"http://127.0.0.1:PORT/callback, and pass its ID with --client-id, and --port.",
		Example: "  mcpm auth @acme/tickets\n  mcpm auth -g @acme/tickets --no-browser\n  mcpm auth " +
			"@acme/tickets --scope tickets:write\n  mcpm auth @acme/tickets --remove",
		Args: app.Args(1, 1, "the name of a server"),
		RunE: func(c *cobra.Command, args []string) error { return o.run(c.Context(), args[0]) },
	}
	c.Flags().BoolVarP(&o.global, "global", "g", false, "use the server installed for all projects")
	c.Flags().BoolVar(&o.remove, "remove", false, "delete the stored token")
	c.Flags().BoolVar(&o.noBrowser, "no-browser", false, "print the address instead of opening a browser")
	c.Flags().StringVar(&o.clientID, "client-id", "", "the `ID` of an application that you registered")
	c.Flags().BoolVar(&o.fromStdin, "client-secret-stdin", false, "read the client secret from stdin")
	c.Flags().StringArrayVar(&o.scopes, "scope", nil, "request this `SCOPE`; repeatable")
	c.Flags().IntVar(&o.port, "port", 0, "receive the browser's response on this `PORT` (default any)")

	return c
}

func (o *authOptions) run(ctx context.Context, name string) error {
	r, err := app.InstalledRef(o.App, name, o.global)
	if err != nil {
		return err
	}

	in, err := o.Launcher().Find(r.Name, o.global)
	if err != nil {
		return err
	}

	k := o.SignIn(in.Project, in.Name)

	was, err := k.Read(ctx)
	if err != nil && !o.remove {
		o.IO.Warnf("%v; signing in again", err)
	}

	if o.remove {
		if err := k.Remove(ctx); err != nil {
			return err
		}

		return o.printState(in.Name, "signedOut", fmt.Sprintf("Signed out of %s. The server may accept the old token until it expires.", in.Name))
	}

	gate := o.Admission().NewGate(ctx)
	defer gate.Close()

	cleared, err := launcher.Clear(gate, in) // A recalled server must not get a token.
	if err != nil {
		return err
	}

	l, err := o.Launcher().Launch(ctx, cleared, launcher.Options{Bundle: in.Bundle})
	if err != nil {
		return in.Wrap(err)
	}

	if len(l.Missing) > 0 {
		return in.Needs(l.Missing, l.Spec)
	}

	if !l.Server.Remote() || l.Server.Command != "" {
		return core.Errorf(core.Invalid, "%s is not a remote server and needs no sign-in", in.Name).WithHint("mcpm config %s", in.Name)
	}

	flow := &signin.Flow{
		HTTP:      o.HTTP,
		UserAgent: "mcpm/" + app.Version,
		Port:      o.port,
		Scopes:    o.scopes,
		ClientID:  o.clientID,
		Visit:     o.visit,
	}
	if o.fromStdin {
		flow.ClientSecret = o.readSecret
	}

	s, err := flow.SignIn(ctx, l.Server, was)
	if err != nil {
		return err
	}

	if s == nil {
		return o.printState(in.Name, "open", fmt.Sprintf("%s does not require a sign-in.", in.Name))
	}

	stored, err := k.Write(ctx, s)
	if err != nil {
		return err
	}

	return o.printState(in.Name, "signedIn",
		fmt.Sprintf("Signed in to %s. The token is stored in %s.", in.Name, valuestore.PlaceName(stored.Placements[signin.ValueName].Place)))
}

func (o *authOptions) printState(name core.Name, state, text string) error {
	if o.JSON {
		app.PrintJSON(o.IO, map[string]string{"name": name.String(), "state": state})
		return nil
	}

	o.IO.Notef("%s\n", text)

	return nil
}

func (o *authOptions) readSecret() (string, error) {
	if o.clientID == "" {
		return "", app.Usage("--client-secret-stdin requires --client-id")
	}

	text, err := o.IO.ReadSecret(remoteauth.MaxResponse)
	if err != nil {
		return "", err
	}

	text = strings.TrimSpace(text)
	if text == "" {
		return "", core.Errorf(core.Invalid, "stdin contains no secret")
	}

	return text, nil
}

func (o *authOptions) visit(page *url.URL, back *signin.Callback) {
	o.IO.Notef("Sign in at %s:\n  %s\n", page.Host, page.String())

	if !o.noBrowser {
		if err := o.Browse(page.String()); err != nil {
			o.IO.Notef("Could not open a browser. Open the address yourself.\n")
		}
	}

	if !o.fromStdin && (o.noBrowser || o.IO.Interactive()) {
		o.IO.Notef("%s\n", o.IO.Wrap("If your browser is on another machine, it ends at a page that does not load. Paste the address of that page here.", 0))

		go back.ReadPasted(o.IO.In, func(text string) { o.IO.Notef("%s Paste the whole address.\n", text) })
	}
}
