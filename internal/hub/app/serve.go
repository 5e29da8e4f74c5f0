package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/config"
)

// acceptedGrace is how long a stopping hub waits for the requests of connections that it has just accepted.
const acceptedGrace = 100 * time.Millisecond

// Serve runs a hub until ctx ends, and then finishes its open requests. It writes the address of the hub to out.
func Serve(ctx context.Context, c *config.Config, log *slog.Logger, out io.Writer) error {
	defer limitMemory()()

	h, err := New(ctx, c, log)
	if err != nil {
		return err
	}
	defer h.Close()

	defer markRunning(c.Data, log)()

	listener, err := net.Listen("tcp", c.Addr)
	if err != nil {
		return core.Errorf(core.Unavailable, "cannot listen on %s: %v", c.Addr, err).WithHint("choose another address with --addr HOST:PORT")
	}

	work, stopWork := context.WithCancel(context.WithoutCancel(ctx))

	var wg sync.WaitGroup
	wg.Go(func() { h.Jobs.Run(work) })

	defer wg.Wait()
	defer stopWork()

	// The greeting comes first, so that a script can read it as soon as the hub is ready.
	if err := h.greet(ctx, out, listener.Addr()); err != nil && ctx.Err() == nil {
		return errors.Join(err, listener.Close())
	}

	return h.answer(ctx, listener)
}

// answer serves requests until ctx ends.
func (h *Hub) answer(ctx context.Context, listener net.Listener) error {
	server := &http.Server{
		Handler: h.Handler, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute,
		ReadTimeout: 15 * time.Minute, WriteTimeout: 15 * time.Minute, // Large bundles need this on slow connections.
		MaxHeaderBytes: 32 << 10, ErrorLog: slog.NewLogLogger(h.Log.Handler(), slog.LevelDebug),
	}
	defer server.Close()

	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()

	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
	}

	h.Log.Info("shutting down; finishing open requests")

	// Shutdown drops connections whose request it has not read yet, and a proxy cannot repeat those that write.
	listener.Close()
	<-failed
	time.Sleep(acceptedGrace)

	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
	defer cancel()

	if err := server.Shutdown(end); err != nil {
		return fmt.Errorf("some requests were interrupted: %w", err)
	}

	return nil
}

// greet prints the address of the hub, and the link for its first administrator.
func (h *Hub) greet(ctx context.Context, out io.Writer, addr net.Addr) error {
	base := h.Config.BaseURL
	if strings.HasSuffix(base, ":0") { // The system chose the port.
		base = "http://" + addr.String() + h.Config.Prefix
	}

	servers, versions, err := h.Store.CountServers(ctx)
	if err != nil {
		return err
	}

	var b strings.Builder
	fmt.Fprintf(&b, "mcphub %s is running at %s\n", h.Config.Version, base)

	plain := func(count string) string { return strings.ReplaceAll(count, ",", "") } // Scripts read these numbers.
	fmt.Fprintf(&b, "  catalog     %s, %s, in %s\n", plain(core.Plural(servers, "server")),
		plain(core.Plural(versions, "version")), cmp.Or(config.Masked(h.Config.Database), h.Config.Data))
	fmt.Fprintf(&b, "  API         %s/docs/api\n", base)

	secret, err := h.Auth.SetupToken(ctx)
	if err != nil {
		return err
	}

	if secret != "" {
		fmt.Fprintf(&b, "  first admin %s/setup?token=%s   (works once, for 24 hours)\n", base, secret)
	}

	_, err = io.WriteString(out, b.String()) // With one write, readers see all lines together.

	return err
}
