package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/coalesce"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

const (
	// acceptedGrace is how long a stopping hub waits for the requests of connections that it has just accepted.
	acceptedGrace = 100 * time.Millisecond

	// finishTime is how long a stopping hub waits for open requests.
	finishTime = 20 * time.Second
)

// endpoint is an address of the hub with its server.
type endpoint struct {
	listener net.Listener
	server   *http.Server
}

// listen opens the addresses of the hub. The first one is addr.
func (h *Hub) listen() (all []endpoint, err error) {
	c := h.Config

	for _, wanted := range []struct {
		setting, addr string
		handler       http.Handler
	}{
		{"addr", c.Addr, h.closingWhenStopping(h.Handler)},
		{"metrics-addr", c.Operation.MetricsAddr, h.monitoringHandler()},
		{"http-addr", c.TLS.HTTPAddr, h.httpsRedirectHandler()},
	} {
		if wanted.addr == "" {
			continue
		}

		listener, err := net.Listen("tcp", wanted.addr)
		if err != nil {
			closeAll(all)

			return nil, core.Errorf(core.Unavailable, "cannot listen on %s: %v", wanted.addr, err).
				WithHint("choose another address with --%s HOST:PORT", wanted.setting)
		}

		all = append(all, endpoint{listener, &http.Server{
			Handler: wanted.handler, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute,
			ReadTimeout: 15 * time.Minute, WriteTimeout: 15 * time.Minute, // Large bundles need this on slow connections.
			MaxHeaderBytes: 32 << 10, ErrorLog: slog.NewLogLogger(h.Log.Handler(), slog.LevelDebug),
		}})
	}

	// Cloud Run limits requests and responses to 32 MiB, unless it can use HTTP/2 without TLS.
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	all[0].server.Protocols = protocols

	if h.certificate != nil {
		all[0].server.TLSConfig = h.certificate.TLSConfig()
	}

	return all, nil
}

func (e endpoint) serve() error {
	if e.server.TLSConfig != nil {
		return e.server.ServeTLS(e.listener, "", "")
	}

	return coalesce.Serve(e.server, e.listener)
}

func closeAll(all []endpoint) {
	for _, e := range all {
		e.listener.Close()
		e.server.Close()
	}
}

// monitoringHandler returns the handler for metrics-addr.
func (h *Hub) monitoringHandler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(h.Metrics, promhttp.HandlerOpts{}))
	mux.Handle("GET /healthz", h.Handler)
	mux.Handle("GET /readyz", h.Handler)

	return mux
}

// closingWhenStopping ends each connection after its answer during shutdown-delay, so that clients move to other hubs.
func (h *Hub) closingWhenStopping(next http.Handler) http.Handler {
	if h.Config.Operation.ShutdownDelay == 0 {
		return next
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if h.stopping.Load() {
			w.Header().Set("Connection", "close")
		}

		next.ServeHTTP(w, r)
	})
}

// serveUntilDone serves requests until ctx ends, and then for shutdown-delay.
func (h *Hub) serveUntilDone(ctx context.Context, all []endpoint) error {
	failed := make(chan error, len(all))
	for _, e := range all {
		go func() { failed <- e.serve() }()
	}

	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
	}

	if delay := h.Config.Operation.ShutdownDelay; delay > 0 {
		h.stopping.Store(true)
		h.Log.Info("shutting down; serving until load balancers have noticed", "delay", delay)
		time.Sleep(delay) //nolint:forbidigo // A shutdown waits for the load balancer.
	}

	h.Log.Info("shutting down; finishing open requests")

	// Close the listeners and wait briefly first. Shutdown drops connections whose request is still unread, and a proxy cannot retry a
	// request that writes.
	for _, e := range all {
		e.listener.Close()
		<-failed
	}

	time.Sleep(acceptedGrace) //nolint:forbidigo // A shutdown waits for accepted connections.

	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), finishTime)
	defer cancel()

	for _, e := range all {
		if err := e.server.Shutdown(end); err != nil && !errors.Is(err, net.ErrClosed) {
			return fmt.Errorf("some requests were interrupted: %w", err)
		}
	}

	return nil
}
