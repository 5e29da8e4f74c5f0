package stall

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestDo(t *testing.T) {
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}))
	defer web.Close()

	req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, web.URL, nil)

	res, err := Do(web.Client(), req, time.Millisecond)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()

	if _, err := io.ReadAll(res.Body); !errors.Is(err, Err) {
		t.Error(err)
	}
}
