package jsonrpc

import (
	"bytes"
	"testing"
)

func TestErrorLine(t *testing.T) {
	if got := string(ErrorLine(nil, ParseError, "a<b")); got != `{"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"a<b"}}` {
		t.Error(got)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("{\"id\":1,\"method\":\"a\",\"params\":{\r\n}}"))
	f.Fuzz(func(t *testing.T, text []byte) {
		m, err := Decode(text)
		if err != nil {
			return
		}

		again, err := Decode(m.Line())
		if err != nil || bytes.ContainsAny(m.Line(), "\r\n") || again.Method != m.Method || again.IsRequest() != m.IsRequest() {
			t.Errorf("%q became %q: %v", text, m.Line(), err)
		}
	})
}
