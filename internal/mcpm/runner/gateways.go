package runner

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/runner/seat"
)

// stopTime is how long a gateway may take to end its servers.
const stopTime = 5 * time.Second

// process is the gateway of a seat.
type process struct {
	seat   hosted.Seat
	client *http.Transport
	ctx    context.Context
	stop   context.CancelFunc
	done   chan struct{} // done is closed when it has ended, and its files are encrypted.

	mu    sync.Mutex
	open  int // open counts the requests that wait for an answer.
	used  time.Time
	stamp string // stamp is the last one from a heartbeat that it has followed.
}

// count notes that a request begins or ends.
func (p *process) count(change int) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.open += change
	p.used = time.Now()
}

func (p *process) idleFor() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.open > 0 {
		return 0
	}

	return time.Since(p.used)
}

func (r *Runner) running() map[string]*process {
	r.mu.Lock()
	defer r.mu.Unlock()

	return maps.Clone(r.gateways)
}

// forward passes a request to the gateway of a seat. A connection that only listens neither starts one nor keeps it running.
func (r *Runner) forward(w http.ResponseWriter, req *http.Request, s hosted.Seat) error {
	if req.Method != http.MethodPost && r.running()[s.ID] == nil {
		w.Header().Set("Allow", http.MethodPost)
		w.WriteHeader(http.StatusMethodNotAllowed)

		return nil
	}

	if err := r.spool.failure(); err != nil {
		return core.Errorf(core.Unavailable, "the runner cannot write its log of calls").WithHint("tell the operator of the hub").WithCause(err)
	}

	p, err := r.gatewayOf(req.Context(), s)
	if err != nil {
		return err
	}

	if req.Method == http.MethodPost && req.Header.Get("Mcp-Method") != "subscriptions/listen" {
		p.count(1)
		defer p.count(-1)
	}

	body, err := io.ReadAll(io.LimitReader(req.Body, hosted.MaxMessage))
	if err != nil {
		return err
	}

	out, err := http.NewRequestWithContext(req.Context(), req.Method, "http://localhost"+req.URL.Path, bytes.NewReader(body))
	if err != nil {
		return err
	}

	out.Header = req.Header
	out.Header.Del("Authorization")
	out.Header.Del(hosted.SeatHeader)

	resp, err := p.client.RoundTrip(out)
	if err != nil {
		return core.Errorf(core.Unavailable, "your gateway ended; the request may have taken effect").WithHint("the next request starts it again")
	}

	if hosted.Relay(w, resp) != nil {
		panic(http.ErrAbortHandler) // The client must not take a part of the answer for all of it.
	}

	return nil
}

// gatewayOf returns the gateway of a seat. It waits for one that is ending, and starts one if necessary.
func (r *Runner) gatewayOf(ctx context.Context, s hosted.Seat) (*process, error) {
	for {
		p, err := r.findOrStart(s)
		if err != nil {
			return nil, err
		}

		if p.ctx.Err() == nil {
			return p, nil
		}

		select {
		case <-p.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (r *Runner) findOrStart(s hosted.Seat) (*process, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if p := r.gateways[s.ID]; p != nil {
		return p, nil
	}

	if err := r.checkRoom(s); err != nil {
		return nil, err
	}

	// The socket exists before the process does, so requests simply wait in its queue.
	socket := &net.UnixAddr{Net: "unix", Name: filepath.Join(r.sockets, store.ShortHash(rand.Text()))}

	l, err := net.ListenUnix("unix", socket)
	if err != nil {
		return nil, err
	}

	p := &process{seat: s, used: time.Now(), done: make(chan struct{})}
	p.ctx, p.stop = context.WithCancel(context.Background())
	p.client = &http.Transport{
		DialContext:         func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket.Name) },
		MaxIdleConnsPerHost: 32,
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
	}
	r.gateways[s.ID] = p

	go r.keep(p, l)

	return p, nil
}

// checkRoom fails if another gateway would exceed a limit. The caller holds r.mu.
func (r *Runner) checkRoom(s hosted.Seat) error {
	limits := r.settings.Load().Limits

	var members, endpoints int

	for _, p := range r.gateways {
		if p.seat.Endpoint == s.Endpoint {
			members++
		}

		if p.seat.Member == s.Member {
			endpoints++
		}
	}

	const hint = "a place is free after %s without a request; the operator of the hub can raise %s in the setting hosting-limits"

	switch {
	case members >= limits.Members:
		return core.Errorf(core.RateLimited, "this endpoint has reached its limit of %s at once", core.Plural(members, "member")).WithHint(hint, limits.Idle, "members")
	case endpoints >= limits.Endpoints:
		return core.Errorf(core.RateLimited, "you have reached your limit of %s at once", core.Plural(endpoints, "endpoint")).WithHint(hint, limits.Idle, "endpoints")
	}

	return nil
}

// keep runs a gateway until it ends, and cleans up after it.
func (r *Runner) keep(p *process, l *net.UnixListener) {
	err := r.runGateway(p, l)
	if err != nil && p.ctx.Err() == nil {
		r.Report.Warnf("the gateway of the seat %s failed: %v", p.seat.ID, err)
	}

	p.stop()
	_ = l.Close()
	p.client.CloseIdleConnections()
	r.encrypt(p.seat.ID)

	r.mu.Lock()
	delete(r.gateways, p.seat.ID)
	r.mu.Unlock()

	close(p.done)
}

func (r *Runner) runGateway(p *process, l *net.UnixListener) error {
	dir := r.dirOf(p.seat.ID)
	if err := decrypt(dir, p.seat.FilesKey); err != nil {
		return err
	}

	socket, err := l.File()
	if err != nil {
		return err
	}
	defer socket.Close()

	cmd := r.Command(p.ctx)
	cmd.ExtraFiles = []*os.File{socket}

	return converse(cmd, r.startFor(p.seat.Ticket, dir), func(out io.Reader) error { return r.spool.addAll(p.seat, out) })
}

// converse runs a process for a seat. It ends when its input does, so it cannot outlive the runner.
func converse(cmd *exec.Cmd, start seat.Start, read func(io.Reader) error) error {
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}

	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}

	cmd.Cancel = in.Close
	cmd.WaitDelay = stopTime

	if err := cmd.Start(); err != nil {
		return err
	}

	_, _ = in.Write(core.JSON(start)) // Wait reports a process that has already ended.

	err = read(out)

	_ = in.Close()
	_ = out.Close()

	return errors.Join(err, cmd.Wait())
}

// refresh makes a gateway follow a new plan without a request of its member. One that cannot is ended, since the plan may have a recall.
func (p *process) refresh(stamp string) {
	p.mu.Lock()
	known := p.stamp == stamp
	p.stamp = stamp
	p.mu.Unlock()

	if known {
		return
	}

	peer := hosted.Peer{HTTP: &http.Client{Transport: p.client}, URL: "http://localhost", Header: http.Header{hosted.StampHeader: {stamp}}}

	body, err := peer.Open(p.ctx, seat.RefreshPath, nil)
	if err != nil {
		p.stop()
		return
	}

	_ = body.Close()
}
