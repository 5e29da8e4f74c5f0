package coalesce_test

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/hub/platform/coalesce"
)

func bodyOf(size int) []byte {
	body := make([]byte, size)
	for i := range body {
		body[i] = byte(i % 251)
	}

	return body
}

// serve starts a server that answers /SIZE, with ?chunked without a length.
func serve(t *testing.T, protocols *http.Protocols) string {
	t.Helper()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	handler := func(w http.ResponseWriter, r *http.Request) {
		size, _ := strconv.Atoi(r.URL.Path[1:])
		if r.URL.RawQuery != "chunked" {
			w.Header().Set("Content-Length", strconv.Itoa(size))
		}

		_ = coalesce.Write(w, r, bodyOf(size)) // The client notices a failure.
	}
	server := &http.Server{Handler: http.HandlerFunc(handler), Protocols: protocols}

	t.Cleanup(func() { server.Close() })

	go func() { _ = coalesce.Serve(server, l) }()

	return "http://" + l.Addr().String()
}

func wantBody(t *testing.T, client *http.Client, method, url string, want []byte) {
	t.Helper()

	request, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}

	response, err := client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()

	got, err := io.ReadAll(response.Body)
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s %s: got %d bytes and %v, want %d bytes", method, url, len(got), err, len(want))
	}
}

func TestResponsesArriveWhole(t *testing.T) {
	t.Parallel()

	for _, http2 := range []bool{false, true} {
		protocols := new(http.Protocols)
		protocols.SetHTTP1(!http2)
		protocols.SetUnencryptedHTTP2(http2)

		base := serve(t, protocols)
		client := &http.Client{Transport: &http.Transport{Protocols: protocols}, Timeout: time.Minute}

		for _, size := range []int{0, 100, 4096, 8191, 8192, 8193, 30_000, 8 << 20, 100} {
			url := base + "/" + strconv.Itoa(size)
			wantBody(t, client, http.MethodGet, url, bodyOf(size))
			wantBody(t, client, http.MethodHead, url, nil)
			wantBody(t, client, http.MethodGet, url+"?chunked", bodyOf(size))
		}
	}
}
