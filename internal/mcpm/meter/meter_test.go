package meter

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"
)

// notes writes down what it observes.
type notes struct {
	trace string
	lines []string
}

func (n *notes) Begin(o *Operation) { o.Trace = n.trace }

func (n *notes) Close(failed bool) { n.lines = append(n.lines, fmt.Sprint("closed ", failed)) }

func (n *notes) End(o *Operation) {
	if o.IsCall() && !o.Partial {
		n.lines = append(n.lines, fmt.Sprintf("%s %q %d %s", o.Target, o.Error, o.Tokens, o.Client))
	} else if o.Tools != nil {
		n.lines = append(n.lines, fmt.Sprint(o.Tools))
	}
}

type sink struct{ bytes.Buffer }

func (*sink) Close() error { return nil }

func call(id string) string {
	return `{"jsonrpc":"2.0","id":` + id + `,"method":"tools/call","params":{"name":"q","arguments":{"name":"x","id":9}}}` + "\n"
}

func TestOutcomes(t *testing.T) {
	const text = `"content":[{"type":"text","text":"\\\"isError\":true"}]`

	cancel := func(reason string) string {
		return `{"method":"notifications/cancelled","params":{"requestId":1,"reason":"` + reason + `"}}` + "\n"
	}

	for name, c := range map[string]struct{ up, down, want string }{
		"success":          {call("1"), `{"result":{` + text + `,"structuredContent":{"isError":true}},"id":1}`, `q "" 11 |closed false`},
		"error in success": {call(`"a"`), `{ "id" : "\u0061" , "result" : { "isError" : true } }` + "\r\n", `q "tool_error" 0 |closed false`},
		"protocol error":   {call("1"), `{"id":1,"error":{"code":-32602,"message":"x"}}`, `q "-32602" 0 |closed false`},
		"text as a code":   {call("1"), `{"id":1,"error":{"code":"ada@example.com"}}`, `q "_OTHER" 0 |closed false`},
		"other messages":   {call("1"), "starting\n" + `{"id":1,"method":"ping"}` + "\n" + `{"id":"1","result":{}}`, `q "connection_closed" 0 |closed true`},
		"canceled":         {call("1") + cancel("user"), `{"id":1,"result":{}}`, `q "cancelled" 0 |closed false`},
		"timed out":        {call("1") + cancel("Request timed out"), "", `q "timeout" 0 |closed false`},
		"batch":            {"[" + strings.TrimSpace(call("1")) + "]\n", `[{"id":1,"result":{}}]`, `q "" 0 |closed false`},
		"question":         {call("1"), `{"id":1,"result":{"resultType":"input_required"}}`, `closed false`},
		"picture": {
			call("1"), `{"id":1,"result":{"content":[{"data":"` + strings.Repeat("A", 9000) + `","mimeType":"image/png"}]}}`, `q "" 8 |closed false`,
		},
		"task": {
			call("1") + `{"id":2,"method":"tasks/result","params":{"taskId":"t"}}` + "\n",
			`{"id":1,"result":{"task":{"taskId":"t"}}}` + "\n" + `{"id":2,"result":{"isError":true}}`, `q "tool_error" 0 |closed false`,
		},
		"stateless client": {
			`{"id":1,"method":"tools/call","params":{"_meta":{"io.modelcontextprotocol/clientInfo":{"name":"zed"}},"name":"q"}}` + "\n",
			`{"id":1,"result":{}}`, `q "" 0 zed|closed false`,
		},
		"list": {`{"id":1,"method":"tools/list"}` + "\n", `{"id":1,"result":{"tools":[{"name":"ab","inputSchema":{}}]}}`, `map[ab:9]|closed false`},
	} {
		t.Run(name, func(t *testing.T) {
			var (
				seen   notes
				server sink
			)

			s := New(func() bool { return true }, &seen)
			_, _ = io.Copy(s.Requests(&server), iotest.OneByteReader(strings.NewReader(c.up)))
			down, _ := io.ReadAll(s.Responses(io.NopCloser(iotest.HalfReader(strings.NewReader(c.down)))))

			if got := strings.Join(seen.lines, "|"); got != c.want || server.String() != c.up || string(down) != c.down {
				t.Errorf("got %s, want %s\n%s\n%s", got, c.want, &server, down)
			}
		})
	}
}

func TestOverlongLinesPassUnchanged(t *testing.T) {
	var server sink

	sent := strings.Repeat("x", maxLine+100_000) + "\n" + call("1") + "rest"
	requests := New(nil, &notes{}).Requests(&server)

	if _, err := io.Copy(requests, iotest.HalfReader(strings.NewReader(sent))); err != nil || requests.Close() != nil || server.String() != sent {
		t.Fatalf("%d of %d bytes arrived: %v", server.Len(), len(sent), err)
	}
}

func TestTraceContext(t *testing.T) {
	for params, want := range map[string]string{
		``:                                `{"params":{"_meta":{"traceparent":"T"}},"id":1,"method":"m"}`,
		`,"params":{ }`:                   `{"id":1,"method":"m","params":{"_meta":{"traceparent":"T"} }}`,
		`,"params":[1]`:                   `{"id":1,"method":"m","params":[1]}`,
		`,"params":{"_meta":{"a":1e999}}`: `{"id":1,"method":"m","params":{"_meta":{"traceparent":"T","a":1e999}}}`,
		`,"params":{"_meta":{"traceparent":"old","baggage":"b"}}`: `{"id":1,"method":"m","params":{"_meta":{"traceparent":"T","baggage":"b"}}}`,
	} {
		if got := New(nil, &notes{trace: "T"}).request([]byte(`{"id":1,"method":"m"` + params + `}`)); string(got) != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func FuzzMessages(f *testing.F) {
	f.Add([]byte(call("1")), []byte(`{"id":1,"result":{"content":[{"text":"\\"}],"isError":true}}`))
	f.Add([]byte(`[{"id":"\`), []byte(`{"":,}`))

	f.Fuzz(func(t *testing.T, up, down []byte) {
		s := New(func() bool { return true }, &notes{trace: "T"})
		if sent := s.request(up); json.Valid(up) && !json.Valid(sent) {
			t.Fatalf("%s became %s", up, sent)
		}

		s.response(down)
		s.Close()
	})
}

func TestEndOfStrings(t *testing.T) {
	random, pieces := rand.New(rand.NewPCG(1, 2)), []string{`"`, `\`, `\"`, "a", "word", "ä"}

	for range 20_000 {
		var content strings.Builder
		for range random.IntN(30) {
			content.WriteString(pieces[random.IntN(len(pieces))])
		}

		text := strconv.Quote(content.String())
		if got := skipString([]byte(text+`,"next":"\\"`[:random.IntN(12)]), 0); got != len(text) {
			t.Fatalf("%s ends at %d, want %d", text, got, len(text))
		}
	}
}
