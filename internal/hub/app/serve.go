package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// Serve runs a hub until ctx ends, and then finishes its open requests. It writes the address of the hub to out.
func Serve(ctx context.Context, c *config.Config, log *slog.Logger, out io.Writer) error {
	defer limitMemory()()

	h, err := New(ctx, c, log)
	if err != nil {
		return err
	}
	defer h.Close()

	defer markRunning(c.Data, log)()

	endpoints, err := h.listen()
	if err != nil {
		return err
	}
	defer closeAll(endpoints)

	work, stopWork := context.WithCancel(context.WithoutCancel(ctx))

	var wg sync.WaitGroup
	wg.Go(func() { h.Jobs.Run(work) })
	wg.Go(func() { h.keepRunner(work) })

	for _, e := range endpoints {
		e.server.RegisterOnShutdown(h.Hosting.EndStreaming)
	}

	defer wg.Wait()
	defer stopWork()

	// The greeting comes first, so that a script can read it as soon as the hub is ready.
	if err := h.greet(ctx, out, endpoints[0].listener.Addr()); err != nil && ctx.Err() == nil {
		return err
	}

	return h.serveUntilDone(ctx, endpoints)
}

// greet prints the address of the hub, and the link for its first administrator.
func (h *Hub) greet(ctx context.Context, out io.Writer, addr net.Addr) error {
	base := h.Config.BaseURL
	if strings.HasSuffix(base, ":0") { // The system chose the port.
		base = h.Config.Scheme() + addr.String() + h.Config.Prefix
	}

	servers, versions, err := h.Store.CountServers(ctx)
	if err != nil {
		return err
	}

	var b strings.Builder
	fmt.Fprintf(&b, "mcphub %s is running at %s\n", h.Config.Version, base)

	plain := func(count string) string { return strings.ReplaceAll(count, ",", "") } // Scripts read these numbers.
	fmt.Fprintf(&b, "  catalog     %s, %s, in %s\n", plain(core.Plural(servers, "server")),
		plain(core.Plural(versions, "version")), cmp.Or(redact.Address(h.Config.Database), h.Config.Data))
	fmt.Fprintf(&b, "  API         %s/docs/api\n", base)

	setup, err := h.setupLine(ctx, base)
	if err != nil {
		return err
	}

	b.WriteString(setup)

	_, err = io.WriteString(out, b.String()) // With one write, readers see all lines together.

	return err
}

// setupLine returns the line of the greeting about the first administrator, or "" if the hub has one.
func (h *Hub) setupLine(ctx context.Context, base string) (string, error) {
	if h.OnReplica() {
		return "", nil
	}

	needed, err := h.Auth.Accounts.NeedsAdmin(ctx)
	if err != nil {
		return "", err
	}

	if !needed {
		return "", nil
	}

	link, err := h.SetupLink(ctx, base)
	if errors.Is(err, config.ErrSecretsOff) {
		return "  first admin run mcphub admin setup for a link\n", nil
	}

	if err != nil {
		return "", err
	}

	if link == "" {
		return "", nil // Another hub has just created one.
	}

	return "  first admin " + link + "   (works once, for 24 hours)\n", nil
}

// SetupLink returns a new link that creates the first administrator, in the form of secret-output. It is "" if the hub has one.
func (h *Hub) SetupLink(ctx context.Context, base string) (string, error) {
	printable, err := h.Config.SecretOutput()
	if err != nil {
		return "", err
	}

	secret, err := h.Auth.Accounts.SetupToken(ctx)
	if err != nil {
		return "", err
	}

	if secret == "" {
		return "", nil
	}

	return printable(base + "/setup?token=" + secret)
}
