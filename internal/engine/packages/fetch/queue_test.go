package fetch

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
)

// TestQueue: many callers share one run of a task, and a failed one runs again.
func TestQueue(t *testing.T) {
	var runs atomic.Int32

	var last [2]int

	q := NewQueue[int](func(done, total int) { last = [2]int{done, total} })
	failed := errors.New("no connection")

	if _, err := q.Get(t.Context(), "a", func(context.Context) (int, error) { return 0, failed }); !errors.Is(err, failed) {
		t.Fatalf("got %v", err)
	}

	var group sync.WaitGroup
	for range 50 {
		group.Go(func() {
			got, err := q.Get(t.Context(), "a", func(context.Context) (int, error) { return int(runs.Add(1)), nil })
			if got != 1 || err != nil {
				t.Errorf("got %d, %v", got, err)
			}
		})
	}

	group.Wait()
	q.Close()

	if last != [2]int{1, 1} {
		t.Errorf("reported %v", last)
	}
}

// TestQueueGivenUp: a caller who gives up does not take the result from another one.
func TestQueueGivenUp(t *testing.T) {
	q := NewQueue[string](nil)
	defer q.Close()

	first, giveUp := context.WithCancel(t.Context())
	begun := make(chan struct{})

	q.Start(first, "a", func(ctx context.Context) (string, error) {
		close(begun)
		<-ctx.Done()

		return "", ctx.Err()
	})

	<-begun

	result := make(chan string)

	go func() {
		got, _ := q.Get(t.Context(), "a", func(context.Context) (string, error) { return "done", nil })
		result <- got
	}()

	giveUp()

	if got := <-result; got != "done" {
		t.Errorf("got %q", got)
	}
}

// TestQueueClosed: Close ends what runs, and what would follow.
func TestQueueClosed(t *testing.T) {
	q := NewQueue[int](nil)
	begun := make(chan struct{})

	q.Start(t.Context(), "a", func(ctx context.Context) (int, error) {
		close(begun)
		<-ctx.Done()

		return 0, ctx.Err()
	})
	<-begun
	q.Close()

	if _, err := q.Get(t.Context(), "b", func(ctx context.Context) (int, error) { return 1, ctx.Err() }); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
