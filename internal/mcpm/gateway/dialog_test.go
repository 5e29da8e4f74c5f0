package gateway_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
)

// scripted returns a server in this process. handle gets each message except initialize, and returns the result of a request.
func scripted(name, capabilities string, handle func(m *jsonrpc.Message, say func(string)) string) gateway.Member {
	return gateway.Member{Name: name, Prefix: name, Open: func(context.Context) (*transport.Conn, error) {
		fromGateway, in := io.Pipe()
		out, toGateway := io.Pipe()
		say := func(line string) { fmt.Fprintln(toGateway, line) }

		go func() {
			defer toGateway.Close()

			for lines := bufio.NewScanner(fromGateway); lines.Scan(); {
				m, _ := jsonrpc.Decode(lines.Bytes())

				result := `{"capabilities":` + capabilities + `}`
				if m.Method != "initialize" {
					result = handle(m, say)
				}

				if m.IsRequest() {
					say(string((&jsonrpc.Message{ID: m.ID, Result: []byte(result)}).Line()))
				}
			}
		}()

		return new(transport.Conn).Branch(in, out, func() { in.Close(); out.Close() }), nil
	}}
}

// dialog is a client that sends lines as they are.
type dialog struct {
	t     *testing.T
	to    io.Writer
	from  *bufio.Scanner
	heard string // heard has the notifications so far.
}

func dialogWith(t *testing.T, list ...gateway.Member) *dialog {
	g := &gateway.Gateway{Version: "1", Patience: time.Minute}
	g.SetMembers(list)

	return dialogOn(t, g)
}

func dialogOn(t *testing.T, g *gateway.Gateway) *dialog {
	fromClient, toGateway := io.Pipe()
	fromGateway, toClient := io.Pipe()

	go func() { _ = g.ServeLines(t.Context(), fromClient, toClient) }()

	t.Cleanup(func() { toGateway.Close(); fromGateway.Close() })

	return &dialog{t: t, to: toGateway, from: bufio.NewScanner(fromGateway)}
}

// ask sends a request with the members of its params, and returns the response, which must contain some texts.
func (d *dialog) ask(method, params string, want ...string) string {
	d.t.Helper()
	fmt.Fprintf(d.to, `{"jsonrpc":"2.0","id":1,"method":%q,"params":{%s}}`+"\n", method, params)

	for d.from.Scan() && !strings.HasPrefix(d.from.Text(), `{"jsonrpc":"2.0","id":1,`) {
		d.heard += d.from.Text() + "\n"
	}

	for _, text := range want {
		if !strings.Contains(d.from.Text(), text) {
			d.t.Errorf("%s {%s}: no %s in %s", method, params, text, d.from.Text())
		}
	}

	return d.from.Text()
}
