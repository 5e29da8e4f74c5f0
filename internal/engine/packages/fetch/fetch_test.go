package fetch_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
)

// client returns a client of a registry that does not really wait.
func client(t *testing.T, h http.HandlerFunc) (*fetch.Client, string) {
	t.Helper()

	web := httptest.NewServer(h)
	t.Cleanup(web.Close)

	return &fetch.Client{HTTP: web.Client(), Dir: t.TempDir(), Sleep: func(context.Context, time.Duration) error { return nil }}, web.URL
}

func TestGetCaches(t *testing.T) {
	var asked, sent atomic.Int32

	text, age := "one", ""
	c, base := client(t, func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		w.Header().Set("ETag", `"`+text+`"`)
		w.Header().Set("Cache-Control", "public, max-age=300")
		w.Header().Set("Age", age)

		if r.Header.Get("If-None-Match") == `"`+text+`"` {
			w.WriteHeader(http.StatusNotModified)
			return
		}

		sent.Add(1)
		fmt.Fprint(w, text)
	})

	get := func(want string, wantAsked, wantSent int32) {
		t.Helper()

		got, err := c.Get(t.Context(), fetch.Request{URL: base + "/x"})
		if err != nil || string(got) != want || asked.Load() != wantAsked || sent.Load() != wantSent {
			t.Errorf("got %q %v after %d requests and %d documents, want %q, %d, and %d", got, err, asked.Load(), sent.Load(), want, wantAsked, wantSent)
		}
	}

	age = "300"

	get("one", 1, 1)
	get("one", 2, 1)

	text, age = "two", ""

	get("two", 3, 2)
	get("two", 3, 2)

	c.Offline = true

	get("two", 3, 2)

	if _, err := c.Get(t.Context(), fetch.Request{URL: base + "/other"}); core.KindOf(err) != core.Unavailable {
		t.Errorf("a document that is not here, with --offline: %v", err)
	}
}

// TestCredentialsApart: a document for one token is not shown to a user without it.
func TestCredentialsApart(t *testing.T) {
	c, base := client(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}

		w.Header().Set("Cache-Control", "max-age=300")
		fmt.Fprint(w, "private")
	})

	if _, err := c.Get(t.Context(), fetch.Request{URL: base, Header: http.Header{"Authorization": {"Bearer x"}}}); err != nil {
		t.Error(err)
	}

	if _, err := c.Get(t.Context(), fetch.Request{URL: base}); core.KindOf(err) != core.Unauthenticated {
		t.Errorf("without a token: %v", err)
	}
}

func TestStatus(t *testing.T) {
	for status, want := range map[int]struct {
		kind  core.Kind
		asked int32
	}{
		http.StatusNotFound: {core.NotFound, 1}, http.StatusUnauthorized: {core.Unauthenticated, 1}, http.StatusForbidden: {core.Forbidden, 1},
		http.StatusTeapot: {core.Unavailable, 1}, http.StatusTooManyRequests: {core.Unavailable, 9}, http.StatusInternalServerError: {core.Unavailable, 4},
	} {
		var asked atomic.Int32

		c, base := client(t, func(w http.ResponseWriter, _ *http.Request) { asked.Add(1); w.WriteHeader(status) })

		_, err := c.Get(t.Context(), fetch.Request{URL: base})
		if core.KindOf(err) != want.kind || asked.Load() != want.asked {
			t.Errorf("status %d: %v after %d requests", status, err, asked.Load())
		}
	}
}

// TestOpenContinues: a connection that breaks in the middle of a file continues there, with and without support for
// ranges.
func TestOpenContinues(t *testing.T) {
	data := bytes.Repeat([]byte("0123456789abcdef"), 20_000)

	for name, ranges := range map[string]bool{"ranges": true, "whole files": false} {
		t.Run(name, func(t *testing.T) {
			var asked atomic.Int32

			c, base := client(t, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("ETag", `"data"`)

				if !ranges {
					r.Header.Del("Range")
				}

				if asked.Add(1) == 4 {
					http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
					return
				}

				http.ServeContent(&broken{ResponseWriter: w, left: 100_000}, r, "", time.Time{}, bytes.NewReader(data))
			})

			f, err := c.Open(t.Context(), fetch.Request{URL: base})
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()

			got, err := io.ReadAll(f)
			if err != nil || sha256.Sum256(got) != sha256.Sum256(data) {
				t.Errorf("%d bytes, %v", len(got), err)
			}

			if asked.Load() != 4 {
				t.Errorf("%d requests", asked.Load())
			}
		})
	}
}

// broken is a response that ends too early.
type broken struct {
	http.ResponseWriter
	left int
}

func (b *broken) Write(p []byte) (int, error) {
	if b.left -= len(p); b.left < 0 {
		panic(http.ErrAbortHandler)
	}

	return b.ResponseWriter.Write(p)
}
