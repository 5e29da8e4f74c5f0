// Package runner starts and ends the gateways of hosted endpoints for a hub. It decides nothing about access.
package runner

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gofrs/flock"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/runner/seat"
)

// drainTime is how long open calls may take when the runner ends.
const drainTime = 20 * time.Second

// Runner serves one hub.
type Runner struct {
	Hub     hosted.Peer
	Dir     string
	Command func(context.Context) *exec.Cmd // Command returns a process that reads a seat.Start.
	Report  progress.Reporter

	id, secret string
	sockets    string // sockets is a directory with a short path, which Unix sockets need.
	spool      *spool
	settings   atomic.Pointer[hosted.Settings]
	registered chan struct{} // registered is closed once the hub has sent the settings.

	mu           sync.Mutex
	gateways     map[string]*process // gateways is indexed by seat.
	preparations map[string]*preparation
}

// Run serves the hub until ctx ends. The hub must be able to reach the address of l.
func (r *Runner) Run(ctx context.Context, l net.Listener) error {
	release, err := r.open()
	if err != nil {
		return err
	}
	defer release()

	srv := &http.Server{Handler: r, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 5 * time.Minute, MaxHeaderBytes: 64 << 10}
	failed := make(chan error, 1)

	go func() { failed <- srv.Serve(l) }()

	beating, stopBeating := context.WithCancel(context.WithoutCancel(ctx))
	defer stopBeating()

	heart := &heart{runner: r, address: "http://" + l.Addr().String(), answered: time.Now()}

	var wg sync.WaitGroup
	wg.Go(func() { heart.run(beating) })

	select {
	case err = <-failed:
	case <-ctx.Done():
	}

	_ = l.Close() // The hub now takes new requests to another runner.
	srv.SetKeepAlivesEnabled(false)

	r.drain()
	stopBeating()
	wg.Wait()

	return err
}

// open takes the directory for this runner alone.
func (r *Runner) open() (release func(), err error) {
	if err := os.MkdirAll(r.seatsDir(), 0o700); err != nil {
		return nil, err
	}

	lock := flock.New(filepath.Join(r.Dir, "lock"))

	locked, err := lock.TryLock()
	if err != nil {
		return nil, err
	}

	if !locked {
		return nil, core.Errorf(core.Conflict, "another runner uses %s", r.Dir).WithHint("set MCPM_HOME to another directory")
	}

	if err := r.identify(); err != nil {
		return nil, err
	}

	r.sockets, err = os.MkdirTemp("", "mcpm-runner-")
	if err != nil {
		return nil, err
	}

	r.secret = rand.Text()
	r.spool = &spool{dir: filepath.Join(r.Dir, "notes")}
	r.registered = make(chan struct{})
	r.gateways = map[string]*process{}
	r.preparations = map[string]*preparation{}

	return func() {
		_ = os.Remove(r.sockets)
		_ = lock.Close()
	}, nil
}

func (r *Runner) identify() error {
	file := filepath.Join(r.Dir, "id.json")
	if err := store.ReadJSON(file, &r.id); err != nil {
		return err
	}

	if r.id != "" {
		return nil
	}

	r.id = rand.Text()

	return store.WriteJSON(file, r.id, 0o600)
}

func (r *Runner) drain() {
	deadline := time.Now().Add(drainTime)

	for _, p := range r.running() {
		for p.idleFor() == 0 && time.Now().Before(deadline) {
			time.Sleep(50 * time.Millisecond)
		}

		p.stop()
	}

	for _, p := range r.running() {
		p.stop()
		<-p.done
	}
}

// ServeHTTP answers the hub, and the checks of a container engine.
func (r *Runner) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if req.URL.Path == "/healthz" {
		return
	}

	if req.URL.Path == "/readyz" {
		if r.settings.Load() == nil {
			http.Error(w, "no hub has accepted this runner yet", http.StatusServiceUnavailable)
		}

		return
	}

	if subtle.ConstantTimeCompare([]byte(req.Header.Get("Authorization")), []byte("Bearer "+r.secret)) != 1 {
		w.WriteHeader(http.StatusMisdirectedRequest) // The hub may mean an earlier runner at this address.
		return
	}

	select {
	case <-r.registered:
	case <-req.Context().Done():
		return
	}

	err := r.answer(w, req)
	if err == nil || req.Context().Err() != nil {
		return
	}

	if core.KindOf(err) == "" {
		r.Report.Warnf("a request failed: %v", err)
	}

	hosted.Fail(w, err)
}

func (r *Runner) answer(w http.ResponseWriter, req *http.Request) error {
	if req.URL.Path == hosted.PreparePath {
		return hosted.Answer(w, req, r.prepare)
	}

	var s hosted.Seat
	if err := hosted.Decode(strings.NewReader(req.Header.Get(hosted.SeatHeader)), &s); err != nil {
		return err
	}

	if !isSeatID(s.ID) {
		return core.Errorf(core.Malformed, "%.100q is not the ID of a seat", s.ID)
	}

	if req.URL.Path == hosted.FilesPath {
		return r.export(w, s)
	}

	return r.forward(w, req, s)
}

func isSeatID(id string) bool { return id != "" && !strings.ContainsAny(id, `./\`) }

func (r *Runner) seatsDir() string { return filepath.Join(r.Dir, "seats") }

func (r *Runner) dirOf(id string) seat.Dir { return seat.Dir(filepath.Join(r.seatsDir(), id)) }

func (r *Runner) startFor(ticket string, dir seat.Dir) seat.Start {
	return seat.Start{Settings: *r.settings.Load(), Hub: r.Hub.URL, Ticket: ticket, Root: r.Dir, Dir: dir}
}
