package blobstore

import (
	"errors"
	"io"
	"net/http"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/hub/platform/limiter"
)

// slowBucket answers a request when it gets a value.
type slowBucket struct{ asked, answer chan bool }

func (b slowBucket) Do(r *http.Request) (*http.Response, error) {
	b.asked <- true

	select {
	case <-b.answer:
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func TestFrozenBucketGetsOneRequestAtATime(t *testing.T) {
	t.Parallel()

	bucket := slowBucket{make(chan bool, 10), make(chan bool, 10)}
	b := newBreaker(bucket)
	slots := limiter.New(1)

	send := func(method string) error {
		ctx, release, err := slots.Acquire(t.Context()) // This would never return if a waiting request kept its slot.
		if err != nil {
			return err
		}
		defer release()

		r, err := http.NewRequestWithContext(ctx, method, "http://127.0.0.1/bucket", nil)
		if err != nil {
			return err
		}

		resp, err := b.Do(r)
		if err != nil {
			return err
		}

		return resp.Body.Close()
	}

	b.readTime = time.Millisecond

	if err := send("GET"); !errors.Is(err, noAnswer{}) {
		t.Fatalf("got %v, want a timeout", err)
	}

	<-bucket.asked

	b.readTime = time.Hour
	trial := make(chan error)

	go func() { trial <- send("GET") }()

	<-bucket.asked

	for _, method := range []string{"GET", "PUT"} {
		if err := send(method); !errors.Is(err, noAnswer{}) || len(bucket.asked) > 0 {
			t.Errorf("%s during the trial: got %v, want a refusal without a request", method, err)
		}
	}

	bucket.answer <- true

	if err := <-trial; err != nil {
		t.Fatal(err)
	}

	bucket.answer <- true

	if err := send("PUT"); err != nil {
		t.Errorf("after the bucket has answered: %v", err)
	}
}

func TestUploadHasNoFileToLeaveBehind(t *testing.T) {
	t.Parallel()

	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot remove an open file")
	}

	s, err := Open(t.Context(), "mem://")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	s.stage = t.TempDir()
	upload, sender := io.Pipe()

	go func() {
		_, _ = io.Copy(sender, strings.NewReader("half of a bundle"))

		if files, err := os.ReadDir(s.stage); len(files) > 0 {
			t.Errorf("a killed hub would leave %v (%v)", files, err)
		}

		sender.Close()
	}()

	if _, size, err := s.Write(t.Context(), upload, 100); size != 16 {
		t.Errorf("stored %d bytes: %v", size, err)
	}
}
