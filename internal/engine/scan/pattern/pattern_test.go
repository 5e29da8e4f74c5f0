package pattern

import (
	"fmt"
	"strings"
	"testing"
)

// TestEveryPosition: among many words that do not match, each match is found once, wherever the pieces are cut.
func TestEveryPosition(t *testing.T) {
	set := Lazily(func() []Rule { return []Rule{{Words: "eval(", Expr: `\beval\(\w+\)`}} })()

	for n := 0; n < 2*piece; n += 3 {
		text := strings.Repeat("retrieval(a) ", n/13) + strings.Repeat(" ", n%13) + "eval(code)" + strings.Repeat(" retrieval(a)", 50)

		var starts []int

		set.Each([]byte(text), func(m Match) bool {
			starts = append(starts, m.Start)
			return true
		})

		if len(starts) != 1 || starts[0] != n {
			t.Fatalf("at %d: found at %v", n, starts)
		}
	}
}

func TestValues(t *testing.T) {
	var got []string

	for v := range Values([]byte(`{"a": {"b": ["c", "\u0064"], /* "x" */ "b" : true,}, // "y"` + "\n" + `"e" "f`)) {
		if !v.IsKey {
			got = append(got, fmt.Sprint(v.Parent, ".", v.Key, "=", v.Text))
		}
	}

	if want := "a.b=c a.b=d a.b=true .a=e .a=f"; strings.Join(got, " ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzValues(f *testing.F) {
	f.Add([]byte(`{"a":["b\`))
	f.Add([]byte(`]]}{"a"/*`))

	f.Fuzz(func(t *testing.T, text []byte) {
		for v := range Values(text) {
			if v.Offset >= len(text) || v.Depth < 0 {
				t.Errorf("%+v", v)
			}
		}
	})
}
