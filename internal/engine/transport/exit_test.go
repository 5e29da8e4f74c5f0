package transport_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

const ping = `{"jsonrpc":"2.0","id":1,"method":"ping"}`

// TestLocalHTTPServerCrashes: the connection ends with the server, so that a gateway starts it again.
func TestLocalHTTPServerCrashes(t *testing.T) {
	address := testenv.Address()

	s := self("listen and crash")
	s.URL = "http://" + address
	s.Env = append(s.Env, "TEST_ADDR="+address)

	c, err := transport.Open(t.Context(), s, io.Discard, "test", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Stop()
	defer time.AfterFunc(time.Minute, c.Stop).Stop()

	fmt.Fprintln(c.In, ping)

	if _, err = io.ReadAll(c.Out); err == nil || c.Explain(err.Error()).Error() != "it ended with exit code 5 (stderr: out of memory)" {
		t.Error(c.Explain(fmt.Sprint(err)))
	}
}

func TestRemoteErrorsNameTheServer(t *testing.T) {
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer srv.Close()

	var out strings.Builder

	b := &transport.Bridge{Server: &transport.Server{Name: "@acme/away", URL: srv.URL}, In: strings.NewReader(ping + "\n"), Out: &out}
	if err := b.Run(t.Context()); !strings.Contains(out.String(), `"message":"@acme/away: `) {
		t.Errorf("%s, %v", out.String(), err)
	}
}
