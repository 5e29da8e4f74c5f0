package seat

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
)

// RefreshPath only makes a gateway follow the stamp of the request.
const RefreshPath = "/refresh"

const (
	maxApplications = 32
	measureEvery    = 10 * time.Second
)

// Serve answers the runner's requests until ctx ends, and then stops all servers.
func (s *Seat) Serve(ctx context.Context, l net.Listener) error {
	unlock, err := s.Dir.Lock()
	if err != nil {
		return err
	}
	defer unlock()

	srv := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := s.answer(ctx, w, r); err != nil {
			hosted.Fail(w, err)
		}
	})}
	context.AfterFunc(ctx, func() { _ = srv.Close() })

	go s.limitFiles(ctx)

	err = srv.Serve(l)

	s.mu.Lock()
	handlers := maps.Clone(s.handlers)
	s.mu.Unlock()

	for _, h := range handlers {
		h.Close()
	}

	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}

	return err
}

func (s *Seat) answer(ctx context.Context, w http.ResponseWriter, r *http.Request) error {
	if err := s.follow(ctx, r.Header.Get(hosted.StampHeader)); err != nil {
		return err
	}

	switch r.URL.Path {
	case RefreshPath:
		return nil
	case hosted.TestPath:
		return hosted.Answer(w, r, s.test)
	}

	h, err := s.handlerFor(ctx, r.Header.Get(hosted.ApplicationHeader))
	if err != nil {
		return err
	}

	r.Header.Set("Authorization", "Bearer "+h.Token) // Only the runner can open the socket.
	h.ServeHTTP(w, r)

	return nil
}

type applicationKey struct{}

// handlerFor returns the handler with the sessions of an application. Their contexts have its name, for the log.
func (s *Seat) handlerFor(ctx context.Context, escaped string) (*gateway.Handler, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if h := s.handlers[escaped]; h != nil {
		return h, nil
	}

	if len(s.handlers) >= maxApplications {
		return nil, core.Errorf(core.RateLimited, "you use this endpoint with %d applications, which is the limit", maxApplications).
			WithHint("close them, and try again in %s", s.Settings.Limits.Idle)
	}

	name, err := url.QueryUnescape(escaped)
	if err != nil {
		return nil, err
	}

	h := gateway.NewHandler(context.WithValue(ctx, applicationKey{}, name), s.gateway, s.plan.Load().Secret+escaped)
	h.Resumable = true
	s.handlers[escaped] = h

	return h, nil
}

// test starts a server or connects to it, and returns the number of its tools.
func (s *Seat) test(ctx context.Context, name core.Name) (int, error) {
	s.mu.Lock()
	sv := s.find(name)
	s.mu.Unlock()

	if sv == nil {
		return 0, core.Errorf(core.Conflict, "%s may not run", name)
	}

	client := gateway.Dial(ctx, gateway.Member{Name: name.String(), Open: sv.open}, s.Version, nil)
	defer client.Close()

	tools, err := client.Tools(ctx)
	if err != nil {
		return 0, core.Errorf(core.Conflict, "%s does not work: %v", name, err)
	}

	return len(tools), nil
}

// limitFiles stops the local servers once they have saved too much. It deletes nothing.
func (s *Seat) limitFiles(ctx context.Context) {
	limit := s.Settings.Limits.Files

	for s.Dir.Size(limit) <= limit {
		if core.Sleep(ctx, measureEvery) != nil {
			return
		}
	}

	s.mu.Lock()
	s.full = true
	s.mu.Unlock()

	s.publish()
}
