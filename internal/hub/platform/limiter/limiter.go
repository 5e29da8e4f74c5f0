// Package limiter bounds how many CPU-bound requests run at once. Without a limit, concurrent requests share the CPU, and all
// finish as late as the last one.
//
// It is a semaphore with two additions that golang.org/x/sync/semaphore lacks. A request that holds a slot can call code
// that acquires one again. And a request that gets a slot first lets the runtime read the network (see poller): in
// BenchmarkWhileBusy, small requests then take 0.1 ms instead of 50 ms.
package limiter

import (
	"context"
	"runtime"
	"sync/atomic"
)

// Limiter bounds how many requests run at once. A nil Limiter has no limit.
type Limiter struct {
	slots chan *poller
	max   int
}

// New returns a limiter for n requests at once, or nil, which has no limit, if n is 0 or less.
func New(n int) *Limiter {
	if n <= 0 {
		return nil
	}

	l := &Limiter{make(chan *poller, n), n}
	for range n {
		l.slots <- newPoller()
	}

	return l
}

type key struct{}

// slot is what a request holds.
type slot struct {
	limiter  *Limiter
	poller   *poller
	released atomic.Bool
}

func (s *slot) release() {
	if s.released.CompareAndSwap(false, true) {
		s.limiter.slots <- s.poller
	}
}

// Leave gives up the slot of a request, if it has one, before it waits for something that may not answer, such as a bucket. The rest
// of the request runs without a slot.
func Leave(ctx context.Context) {
	if s, ok := ctx.Value(key{}).(*slot); ok {
		s.release()
	}
}

// Acquire waits for a free slot, or returns ctx's error when ctx is done. Calls with the returned context share the slot instead
// of waiting for another one. The caller must call release.
func (l *Limiter) Acquire(ctx context.Context) (out context.Context, release func(), err error) {
	held, _ := ctx.Value(key{}).(*slot)
	if l == nil || (held != nil && held.limiter == l) {
		return ctx, func() {}, nil
	}

	select {
	case p := <-l.slots:
		p.poll()

		s := &slot{limiter: l, poller: p}

		return context.WithValue(ctx, key{}, s), s.release, nil
	case <-ctx.Done():
		return ctx, nil, ctx.Err()
	}
}

// Busy reports whether other requests run besides the caller's.
func (l *Limiter) Busy() bool { return l != nil && l.max-len(l.slots) > 1 }

// yield lets other goroutines run.
func yield() { runtime.Gosched() }
