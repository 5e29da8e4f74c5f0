package pypi

import "testing"

// TestEra: an old package gets the major versions that existed when it was released, with their latest fixes.
func TestEra(t *testing.T) {
	for _, tt := range []struct{ name, index, want string }{
		{"dates", `
			server 1.0 2026-01-10 | mcp & tzdata & new>=2
			mcp 1.2 2026-01-01
			mcp 1.9 2026-09-01
			mcp 2.0 2026-07-01
			tzdata 2025.1 2025-01-01
			tzdata 2026.1 2026-08-01
			new 1.0 2025-01-01
			new 2.0 2026-08-01`, "mcp 1.9, new 2.0, server 1.0, tzdata 2026.1"},
		{"an exact SDK", `
			server 1.0 2025-03-01 | mcp==1.6
			mcp 1.6 2025-02-01 | pydantic>=2
			pydantic 2.10 2025-01-01
			pydantic 2.14 2026-08-01`, "mcp 1.6, pydantic 2.10, server 1.0"},
		{"no dates, but a bound since", `
			server 1.0 | mcp & other
			server 1.1 | mcp & other
			server 1.2 | mcp<2 & other
			server 2.0 | mcp<3,>=2 & other
			mcp 1.9
			mcp 2.0
			other 3.0`, "mcp 1.9, other 3.0, server 1.0"},
		{"nothing known but the lowest SDK", `
			server 1.0 | mcp>=1.2 & other>=1
			mcp 1.2
			mcp 1.9
			mcp 2.0
			other 1.0
			other 2.0`, "mcp 1.9, other 2.0, server 1.0"},
		{"an upper bound of its own", `
			server 1.0 | fastmcp>=3.0.2,<5
			fastmcp 3.4
			fastmcp 4.2
			fastmcp 5.0`, "fastmcp 4.2, server 1.0"},
		{"an upper bound above the newest SDK", `
			server 1.0 | mcp>=1.2,<3
			mcp 1.9
			mcp 2.1`, "mcp 2.1, server 1.0"},
		{"an upper bound that is included", `
			server 1.0 | mcp>=1.2,<=2.1
			mcp 1.9
			mcp 2.1
			mcp 2.2`, "mcp 2.1, server 1.0"},
		{"an upper bound for versions that do not exist", `
			server 1.0 | mcp>=1.2,<10
			mcp 1.9
			mcp 2.1`, "mcp 1.9, server 1.0"},
		{"one excluded version is no upper bound", `
			server 1.0 | mcp>=1.2,!=3.0
			mcp 1.9
			mcp 2.1`, "mcp 1.9, server 1.0"},
		{"made for the new SDK", `
			server 1.0 | mcp>=2
			mcp 1.9
			mcp 2.0
			mcp 2.1`, "mcp 2.1, server 1.0"},
	} {
		w, _ := parseWorld(tt.index)
		e, _ := serve(t, w)

		l, err := e.Resolve(t.Context(), Package{Name: "server", Version: "1.0"})
		if err != nil {
			t.Fatal(err)
		}

		if got := here(t, l, linux()); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}
