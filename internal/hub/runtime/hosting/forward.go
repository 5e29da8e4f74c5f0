package hosting

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
)

// Request is a request of an application to an endpoint.
type Request struct {
	Method string
	Header http.Header
	Body   []byte
}

// Forward passes a request to the gateway of its member. The actor comes from Caller, and the caller closes the response.
func (s *Service) Forward(ctx context.Context, actor core.Actor, name core.Name, request Request) (*http.Response, error) {
	resp, err := s.forward(ctx, actor, name, request)
	if err != nil && ctx.Err() == nil {
		s.logRefusal(ctx, actor, name, request.Body, err)
	}

	return resp, err
}

func (s *Service) forward(ctx context.Context, actor core.Actor, name core.Name, request Request) (*http.Response, error) {
	p, err := s.passOf(ctx, actor, name)
	if err != nil {
		return nil, err
	}

	if err := s.checkRate(ctx, p); err != nil {
		return nil, err
	}

	application, known := p.applications.Load(actor.Login.Application + actor.KeyID)
	if !known {
		application = url.QueryEscape(s.applicationOf(ctx, actor))
		p.applications.Store(actor.Login.Application+actor.KeyID, application)
	}

	header := http.Header{hosted.ApplicationHeader: {application.(string)}}

	for name, value := range request.Header {
		if name == "Accept" || name == "Content-Type" || strings.HasPrefix(name, "Mcp-") {
			header[name] = value
		}
	}

	request.Header = header

	return s.send(ctx, p, hosted.MCPPath, request)
}

func (s *Service) applicationOf(ctx context.Context, actor core.Actor) string {
	switch {
	case actor.KeyID != "":
		return "API key"
	case actor.Login.Application == "":
		return "mcpm"
	}

	return s.OAuth.NameOf(ctx, actor.Login.Application)
}

func (s *Service) checkRate(ctx context.Context, p *pass) error {
	for _, limit := range []struct {
		key, who string
		calls    int
	}{
		{p.seat.Owner, "you have", s.Settings.Limits.Calls},
		{p.endpoint.Key, "this endpoint has", s.Settings.Limits.EndpointCalls},
	} {
		allowance := s.Limiter.Allow(ctx, "hosted "+limit.key, core.Rate{Limit: limit.calls, Window: time.Minute})
		if allowance.OK {
			continue
		}

		wait := allowance.Retry.Truncate(time.Second) + time.Second
		refusal := core.Errorf(core.RateLimited, "%s reached the limit of %d requests a minute", limit.who, limit.calls).WithHint("try again in %s", wait)
		refusal.RetryAfter = wait

		return refusal
	}

	return nil
}

// errNotDelivered means that a runner has certainly not acted on a request.
var errNotDelivered = errors.New("the runner is gone")

// send only tries another runner if the first one has not got the request, so that no call runs twice.
func (s *Service) send(ctx context.Context, p *pass, path string, request Request) (*http.Response, error) {
	var gone []runner

	for {
		r, err := s.place(ctx, p, gone)
		if err != nil {
			return nil, err
		}

		resp, err := s.deliver(ctx, p, r, path, request)
		if !errors.Is(err, errNotDelivered) {
			return resp, err
		}

		gone = append(gone, r)
	}
}

// place returns the runner of a seat, and leases the seat to another one if that is gone.
func (s *Service) place(ctx context.Context, p *pass, gone []runner) (runner, error) {
	all, err := s.knownRunners(ctx)
	if err != nil {
		return runner{}, err
	}

	chosen, alive := all[p.seat.Value.runnerAt(s.Now())]
	if alive && len(gone) == 0 {
		return chosen, nil
	}

	all, err = s.readRunners(ctx)
	if err != nil {
		return runner{}, err
	}

	all = maps.Clone(all)
	maps.DeleteFunc(all, func(_ string, r runner) bool { return slices.Contains(gone, r) })

	defer s.passes.Delete(p.key)

	err = retrying(func() (err error) {
		chosen, err = s.lease(ctx, p.seat.Key, all)
		return err
	})

	return chosen, err
}

func (s *Service) lease(ctx context.Context, key string, among runners) (runner, error) {
	row, err := seatTable(s).Get(ctx, key)
	if err != nil {
		return runner{}, err
	}

	record := &row.Value
	if current, alive := among[record.runnerAt(s.Now())]; alive { // Another request was first.
		return current, nil
	}

	fallback, err := among.choose(record.ID)
	if err != nil {
		return runner{}, err
	}

	chosen := cmp.Or(among[record.Home], among[record.Runner], fallback) // The first two have files of the seat.
	record.Home = cmp.Or(record.Home, chosen.ID)
	record.Runner = chosen.ID
	record.Until = s.Now().Add(hosted.Lease)

	return chosen, seatTable(s).Save(ctx, row, core.Event{})
}

func (s *Service) seatHeader(st *seat, r runner) string {
	return string(core.JSON(hosted.Seat{
		ID:       st.Value.ID,
		Endpoint: st.Value.Endpoint,
		Member:   st.Owner,
		Ticket:   s.ticketFor(r, st.Owner, st.Value.ID),
		FilesKey: st.FilesKey,
	}))
}

func (s *Service) deliver(ctx context.Context, p *pass, r runner, path string, request Request) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, request.Method, r.Address+path, bytes.NewReader(request.Body))
	if err != nil {
		return nil, err
	}

	described, known := p.headers.Load(r)
	if !known {
		described = s.seatHeader(p.seat, r)
		p.headers.Store(r, described)
	}

	maps.Copy(req.Header, request.Header)
	req.Header.Set("Authorization", "Bearer "+r.Secret)
	req.Header.Set(hosted.SeatHeader, described.(string))
	req.Header.Set(hosted.StampHeader, p.plan.Stamp)

	resp, err := s.Runners.Transport.RoundTrip(req)
	if hosted.NotSent(err) && ctx.Err() == nil {
		return nil, errNotDelivered
	}

	if err != nil {
		return nil, core.Errorf(core.Unavailable, "the runner ended; the request may have taken effect").WithHint("the next request goes to another runner")
	}

	if resp.StatusCode == http.StatusMisdirectedRequest {
		_ = resp.Body.Close()
		return nil, errNotDelivered
	}

	if resp.Header.Get("Content-Type") == hosted.ProblemType {
		return nil, runnerError(hosted.ErrorIn(resp))
	}

	return resp, nil
}

// runnerError keeps a problem between hub and runner from looking like one with the member's sign-in.
func runnerError(err error) error {
	if kind := core.KindOf(err); kind == core.Unauthenticated || kind == core.NotFound {
		return core.Errorf(core.Unavailable, "%v", err).WithHint("try again")
	}

	return err
}
