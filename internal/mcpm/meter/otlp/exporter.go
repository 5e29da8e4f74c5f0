package otlp

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/retry"
	"github.com/mcphub/mcphub/internal/lib/neterr"
	"github.com/mcphub/mcphub/internal/mcpm/meter"
)

const (
	maxQueue  = 2048 // Spans beyond maxQueue are dropped, so that a collector that is gone never delays a call.
	batchSize = 512
	closeTime = 2 * time.Second
)

// Peer describes one side of mcpm in a session with a server.
type Peer struct {
	Server, Version string
	Inbound         bool   // Inbound means that mcpm receives the requests. Otherwise it sends them to the server.
	HTTP            bool   // HTTP means that the transport is not a pipe.
	URL             string // URL is the address of a remote server. Only its host and port are exported.
}

// Exporter collects spans and metrics, and sends them in the background.
type Exporter struct {
	config   *Config
	instance string
	failed   func(error)
	failure  sync.Once

	mu         sync.Mutex
	queue      []finished
	histograms map[series]*histogram
	since      time.Time

	full, closing chan struct{}
	abort         context.CancelFunc
	loops         sync.WaitGroup
}

// finished is an operation whose span is not sent yet.
type finished struct {
	*meter.Operation

	peer *Peer
}

// Start starts to export. failed gets the first error.
func (c *Config) Start(failed func(error)) *Exporter {
	ctx, abort := context.WithCancel(context.Background())
	e := &Exporter{
		config: c, instance: core.NewID(), failed: failed, histograms: map[series]*histogram{}, since: time.Now(),
		full: make(chan struct{}, 1), closing: make(chan struct{}), abort: abort,
	}

	if c.traces != nil {
		e.loops.Go(func() { e.loop(ctx, c.traces, e.full, e.takeSpans) })
	}

	if c.metrics != nil {
		e.loops.Go(func() { e.loop(ctx, c.metrics, nil, e.takeMetrics) })
	}

	return e
}

// Close sends what is left, for a short time.
func (e *Exporter) Close() {
	close(e.closing)

	limit := time.AfterFunc(closeTime, e.abort)
	defer limit.Stop()

	e.loops.Wait()
	e.abort()
}

func (e *Exporter) loop(ctx context.Context, to *destination, early <-chan struct{}, take func() []object) {
	tick := time.NewTicker(to.every)
	defer tick.Stop()

	for last := false; !last; {
		select {
		case <-tick.C:
		case <-early:
		case <-e.closing:
			last = true
		}

		for _, request := range take() {
			if err := e.send(ctx, to, core.JSON(request)); err != nil {
				e.report(fmt.Errorf("%s: %w", to, err))
				break
			}
		}
	}
}

func (e *Exporter) report(err error) { e.failure.Do(func() { e.failed(err) }) }

func (e *Exporter) send(ctx context.Context, to *destination, body []byte) error {
	if to.gzip {
		var packed bytes.Buffer

		w := gzip.NewWriter(&packed)
		_, _ = w.Write(body) // Writing to memory does not fail.
		_ = w.Close()
		body = packed.Bytes()
	}

	pause := func(ctx context.Context, d time.Duration) error {
		select {
		case <-time.After(d):
			return nil
		case <-e.closing: // The application waits for mcpm to exit.
			return errors.New("the collector is not available")
		}
	}

	policy := retry.Policy{Attempts: 4, FirstPause: time.Second, MaxPause: 30 * time.Second, Sleep: pause}

	return policy.Do(ctx, func() error { return to.post(ctx, body) })
}

func (d *destination) post(ctx context.Context, body []byte) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, d.url, bytes.NewReader(body))
	if err != nil {
		return err
	}

	for name, value := range d.headers {
		req.Header.Set(name, value)
	}

	req.Header.Set("Content-Type", "application/json")

	if d.gzip {
		req.Header.Set("Content-Encoding", "gzip")
	}

	resp, err := d.client.Do(req)
	if failure, ok := errors.AsType[*url.Error](err); ok {
		return &retry.Temporary{Err: failure.Err} // The address may hold a key.
	} else if err != nil {
		return err
	}
	defer resp.Body.Close()

	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, 64<<10))

	switch code := resp.StatusCode; {
	case code < http.StatusMultipleChoices:
		return nil
	case code == http.StatusTooManyRequests || (code >= http.StatusBadGateway && code <= http.StatusGatewayTimeout):
		return retry.Busy(resp, errors.New(neterr.Describe(resp)))
	}

	return errors.New(neterr.Describe(resp))
}

// Observer returns the observer for one side of a session.
func (e *Exporter) Observer(p Peer) meter.Observer {
	return &observer{exporter: e, peer: &p, begun: time.Now()}
}

type observer struct {
	exporter *Exporter
	peer     *Peer
	begun    time.Time
	protocol string
}

func (o *observer) Begin(op *meter.Operation) {
	if c := o.exporter.config; c.traces != nil {
		op.Trace = string(c.child(parseTraceparent(op.Parent)))
	}
}

func (o *observer) End(op *meter.Operation) {
	e := o.exporter
	o.protocol = op.Protocol

	e.mu.Lock()
	defer e.mu.Unlock()

	e.measure(o.peer, op)

	if op.Trace == "" || !traceparent(op.Trace).sampled() || len(e.queue) >= maxQueue {
		return
	}

	if e.queue = append(e.queue, finished{op, o.peer}); len(e.queue) >= batchSize {
		select {
		case e.full <- struct{}{}:
		default:
		}
	}
}

func (o *observer) Close(failed bool) {
	s := series{instrument: clientSession, labels: labels{Peer: *o.peer, protocol: o.protocol}}
	if o.peer.Inbound {
		s.instrument = serverSession
	}

	if failed {
		s.failure = meter.Closed
	}

	o.exporter.mu.Lock()
	defer o.exporter.mu.Unlock()

	o.exporter.record(s, time.Since(o.begun).Seconds())
}
