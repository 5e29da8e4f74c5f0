package pictures_test

import (
	"bytes"
	"image"
	"image/png"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/mcphub/mcphub/internal/hub/web/pictures"
)

func pngOf(t *testing.T, w, h int) []byte {
	t.Helper()

	var b bytes.Buffer
	if err := png.Encode(&b, image.NewNRGBA(image.Rect(0, 0, w, h))); err != nil {
		t.Fatal(err)
	}

	return b.Bytes()
}

func TestPictures(t *testing.T) {
	var asked atomic.Int32

	files := map[string][]byte{"/icon.png": pngOf(t, 400, 200), "/large.png": pngOf(t, 5000, 1000), "/page.png": []byte("<html><script>1</script>"),
		"/drawing.svg": []byte(`<svg xmlns="http://www.w3.org/2000/svg"><script>1</script></svg>`), "/many.png": append(pngOf(t, 1, 1), make([]byte, 9<<20)...)}
	host := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)

		b, ok := files[r.URL.Path]
		if !ok {
			http.NotFound(w, r)
			return
		}

		w.Header().Set("Content-Type", "image/png")
		_, _ = w.Write(b)
	}))
	t.Cleanup(host.Close)

	dir := t.TempDir()
	s := pictures.New(pictures.Config{Dir: dir, Client: host.Client()})

	p, err := s.Icon(t.Context(), host.URL+"/icon.png")
	if err != nil {
		t.Fatal(err)
	}

	if size, kind, err := image.DecodeConfig(bytes.NewReader(p.Body)); err != nil ||
		kind != "png" || size.Width != 112 || size.Height != 112 || p.Type != "image/png" {
		t.Errorf("the icon is %v, %s, %s: %v", size, kind, p.Type, err)
	}

	if p, err := s.Remotely(t.Context(), host.URL+"/icon.png"); err != nil || !bytes.Equal(p.Body, files["/icon.png"]) {
		t.Errorf("the picture: %v", err)
	}

	for _, path := range []string{"/large.png", "/page.png", "/drawing.svg", "/many.png", "/none.png"} {
		for range 2 {
			if _, err := s.Icon(t.Context(), host.URL+path); err == nil {
				t.Errorf("the icon %s is accepted", path)
			}
		}
	}

	for _, path := range []string{"/page.png", "/drawing.svg", "/many.png"} {
		if _, err := s.Remotely(t.Context(), host.URL+path); err == nil {
			t.Errorf("the picture %s is accepted", path)
		}
	}

	if n := asked.Load(); n != 10 {
		t.Errorf("the host was asked %d times for 10 pictures", n)
	}

	host.Close()

	again := pictures.New(pictures.Config{Dir: dir})
	if p, err := again.Icon(t.Context(), host.URL+"/icon.png"); err != nil || p.Type != "image/png" {
		t.Errorf("after a restart: %v", err)
	}

	if _, err := again.Icon(t.Context(), host.URL+"/other.png"); err == nil || again.Remote() {
		t.Error("a hub that asks no other host has another picture")
	}
}
