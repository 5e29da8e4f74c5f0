package store_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/store"
)

func archive(t *testing.T, files map[string]string) []byte {
	t.Helper()

	var b bytes.Buffer

	gz := gzip.NewWriter(&b)

	tw := tar.NewWriter(gz)
	for name, text := range files {
		if err := tw.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(text)), Typeflag: tar.TypeReg}); err != nil {
			t.Fatal(err)
		}

		if _, err := io.WriteString(tw, text); err != nil {
			t.Fatal(err)
		}
	}

	if err := errors.Join(tw.Close(), gz.Close()); err != nil {
		t.Fatal(err)
	}

	return b.Bytes()
}

// from serves data from an offset.
func from(data []byte) store.Download {
	return func(n int64) (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(data[min(n, int64(len(data))):])), nil
	}
}

// TestDownloadGoesOn: an interrupted download continues where it stopped. If the hub does not support that, or the
// partial file is damaged, it starts again. If the server does not respond, the partial file stays.
func TestDownloadGoesOn(t *testing.T) {
	data := archive(t, map[string]string{"index.js": "run()"})
	a := store.Artifact{Type: "bundle", Integrity: digest.SRI512(data), Size: int64(len(data))}
	breaks := func(data []byte) store.Download {
		return func(n int64) (io.ReadCloser, error) {
			return io.NopCloser(io.MultiReader(bytes.NewReader(data[n:n+9]), broken{})), nil
		}
	}
	down := core.Errorf(core.Unavailable, "nothing answers")

	for what, then := range map[string]struct {
		begin []byte
		open  func(asked *[]int64) store.Download
		asked []int64
	}{
		"goes on": {data, func(asked *[]int64) store.Download {
			return func(n int64) (io.ReadCloser, error) { *asked = append(*asked, n); return from(data)(n) }
		}, []int64{18}},
		"starts again": {data, func(asked *[]int64) store.Download {
			return func(n int64) (io.ReadCloser, error) {
				*asked = append(*asked, n)

				if n > 0 {
					return nil, core.Errorf(core.Unavailable, "it does not support resuming downloads")
				}

				return from(data)(n)
			}
		}, []int64{18, 0}},
		"is replaced": {bytes.Repeat([]byte("x"), 100), func(asked *[]int64) store.Download {
			return func(n int64) (io.ReadCloser, error) { *asked = append(*asked, n); return from(data)(n) }
		}, []int64{18, 0}},
	} {
		h := store.Home{Dir: t.TempDir()}
		for range 2 {
			if err := h.SaveBundle(a, breaks(then.begin)); core.KindOf(err) != core.Unavailable {
				t.Errorf("%s: a broken download: %v", what, err)
			}
		}

		if err := h.SaveBundle(a, func(int64) (io.ReadCloser, error) { return nil, down }); !errors.Is(err, down) {
			t.Errorf("%s: %v", what, err)
		}

		var asked []int64
		if err := h.SaveBundle(a, then.open(&asked)); err != nil || !h.HasBundle(a) || cmp.Diff(then.asked, asked) != "" {
			t.Errorf("%s: %v, asked from %v", what, err, asked)
		}

		if left, _ := filepath.Glob(filepath.Join(h.Dir, "store", "sha512", ".*")); len(left) > 0 {
			t.Errorf("%s leaves %v", what, left)
		}
	}
}

func TestBundleStore(t *testing.T) {
	h := store.Home{Dir: t.TempDir()}
	data := archive(t, map[string]string{"index.js": "run()", "lib/a.js": "a"})

	a := store.Artifact{Type: "bundle", Integrity: digest.SRI512(data), Size: int64(len(data))}
	if _, _, err := h.OpenBundle(a); core.KindOf(err) != core.NotFound {
		t.Errorf("before: %v", err)
	}

	if err := h.SaveBundle(a, from(data[:len(data)-5])); core.KindOf(err) != core.Integrity {
		t.Errorf("a cut download: %v", err)
	}

	if left, _ := filepath.Glob(filepath.Join(h.Dir, "store", "sha512", "*")); len(left) > 0 || h.HasBundle(a) {
		t.Errorf("something is left: %v", left)
	}

	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			if err := h.SaveBundle(a, from(data)); err != nil {
				t.Error(err)
			}
		})
	}

	wg.Wait()

	dir, added, err := h.OpenBundle(a)
	if err != nil || len(added) > 0 {
		t.Fatalf("%v %v", added, err)
	}

	write(t, filepath.Join(dir, "cache.txt"), "x")

	if _, added, err = h.OpenBundle(a); err != nil || cmp.Diff([]string{"cache.txt"}, added) != "" {
		t.Errorf("an added file: %v %v", added, err)
	}

	write(t, filepath.Join(dir, "lib", "a.js"), "b")

	_, _, err = h.OpenBundle(a)
	if core.KindOf(err) != core.Integrity || !strings.Contains(err.(*core.Error).Issues[0].Message, filepath.Join("lib", "a.js")) {
		t.Errorf("a changed file: %v", err)
	}

	if err := os.Remove(filepath.Join(dir, "lib", "a.js")); err != nil {
		t.Fatal(err)
	}

	if _, _, err := h.OpenBundle(a); core.KindOf(err) != core.Integrity {
		t.Errorf("a removed file: %v", err)
	}
}

type broken struct{}

func (broken) Read([]byte) (int, error) { return 0, errors.New("connection reset") }

func TestManifestStore(t *testing.T) {
	h := store.Home{Dir: t.TempDir()}
	text := []byte(`{"name":"@acme/db","version":"1.0.0"}`)

	d := digest.SHA256(text)
	if err := h.SaveManifest(manifestDigest, text); core.KindOf(err) != core.Integrity {
		t.Errorf("another digest: %v", err)
	}

	if err := h.SaveManifest(d, text); err != nil {
		t.Fatal(err)
	}

	if m, err := h.Manifest(d); err != nil || m.Name != "@acme/db" {
		t.Errorf("%v %v", m, err)
	}

	write(t, filepath.Join(h.Dir, "store", "sha256", strings.TrimPrefix(d, "sha256:")+".json"), "{}")

	if _, err := h.Manifest(d); core.KindOf(err) != core.Integrity {
		t.Errorf("a changed manifest: %v", err)
	}

	if _, err := h.Manifest("sha256:../../etc/passwd"); core.KindOf(err) != core.Invalid {
		t.Errorf("a path for a digest: %v", err)
	}
}

// TestAccessTokenRenewsOnce: many processes with an expired session renew it only once, because a refresh token works
// only once.
func TestAccessTokenRenewsOnce(t *testing.T) {
	h := store.Home{Dir: t.TempDir()}

	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	if err := h.SetCredential("https://x", store.Credential{AccessToken: "old", RefreshToken: "r1", ExpiresAt: now}); err != nil {
		t.Fatal(err)
	}

	var mu sync.Mutex

	renewed := 0
	renew := func(_ context.Context, refresh, _ string) (store.Credential, error) {
		mu.Lock()
		defer mu.Unlock()

		renewed++

		if refresh != "r1" {
			return store.Credential{}, core.Errorf(core.Unauthenticated, "spent")
		}

		return store.Credential{AccessToken: "new", RefreshToken: "r2", ExpiresAt: now.Add(time.Hour)}, nil
	}

	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			if got, err := h.AccessToken(t.Context(), "https://x", "", now, renew); err != nil || got != "new" {
				t.Errorf("%q %v", got, err)
			}
		})
	}

	wg.Wait()

	if renewed != 1 {
		t.Errorf("renewed %d times", renewed)
	}

	if _, err := h.AccessToken(t.Context(), "https://x", "new", now, renew); core.KindOf(err) != core.Unauthenticated {
		t.Errorf("a rejected token that cannot be renewed: %v", err)
	}

	if got, err := h.AccessToken(t.Context(), "https://other", "", now, renew); err != nil || got != "" {
		t.Errorf("another hub got %q %v", got, err)
	}
}
