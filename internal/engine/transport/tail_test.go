package transport

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestErrorFirst: the output of a program starts with its error, whatever language it is written in.
func TestErrorFirst(t *testing.T) {
	for output, want := range map[string]string{
		"":                         "",
		"listening\nno database\n": "listening|no database",
		"1\n2\n3\n4\n5\n":          "2|3|4|5",
		"throw err;\n^\n\nError: no x\n    at a\n    at b\n}\nNode.js v20\nlast\n":                                    "Error: no x|at a|at b|}",
		"up\nFatal error in main(): TypeError: no\n at a:1\n [cause]: Error: reset\n at b:2\n code: 1\n}\n":           "Fatal error in main(): TypeError: no|at a:1|[cause]: Error: reset|at b:2",
		"up\nit broke\n at a (a.js:1)\n at b.js:2 {\n code: 1\n}\n":                                                   "it broke|at a (a.js:1)|at b.js:2 {|code: 1",
		"TypeError [ERR_X]: no\n  at a\n":                                                                             "TypeError [ERR_X]: no|at a",
		"Traceback (most recent call last):\n  File a\n    b()\n  File c\nModuleNotFoundError: No module named 'x'\n": "ModuleNotFoundError: No module named 'x'|File a|b()|File c",
		"starting\npanic: no x\n\ngoroutine 1 [running]:\n":                                                           "panic: no x|goroutine 1 [running]:",
	} {
		tail := &tailWriter{}
		if _, err := tail.Write([]byte(output)); err != nil {
			t.Fatal(err)
		}

		if diff := cmp.Diff(want, strings.Join(tail.errorFirst(4), "|")); diff != "" {
			t.Errorf("%q (-want +got):\n%s", output, diff)
		}
	}
}

// TestExplain: the quoted line is short and has no secrets, also not a part of one.
func TestExplain(t *testing.T) {
	const secret = "tok-0123456789"

	for stderr, want := range map[string]string{
		"":                                            "it failed",
		"starting\nbad key " + secret:                 "it failed (stderr: bad key [secret])",
		"a.b.NotFound: no\nbye\n":                     "it failed (stderr: a.b.NotFound: no)",
		"Error: no\n  at x\nNode.js v22\n":            "it failed (stderr: Error: no)",
		"tok-\x1b[0m0123456789\n":                     "it failed (stderr: [secret])",
		strings.Repeat("x", 295) + secret:             "it failed (stderr: " + strings.Repeat("x", 295) + "[secr...)",
		secret + strings.Repeat("x", maxStderrTail-5): "it failed",
		"Error: old\n" + strings.Repeat("fine\n", 50) + "last": "it failed (stderr: last)",
	} {
		c := &Conn{stderr: &tailWriter{}, Mask: func(s string) string { return strings.ReplaceAll(s, secret, "[secret]") }}
		_, _ = c.stderr.Write([]byte(stderr))

		if got := c.Explain("it failed").Error(); got != want {
			t.Errorf("%.40q: %s", stderr, got)
		}
	}
}
