package core_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

var goodNames = []struct{ in, stored, shown, claim string }{
	{"@acme/postgres", "acme/postgres", "@acme/postgres", "acme/postgres"},
	{"acme/postgres", "acme/postgres", "@acme/postgres", "acme/postgres"},
	{"@acme-corp/my.db_2-x", "acme-corp/my.db_2-x", "@acme-corp/my.db_2-x", "acme-corp/mydb2x"},
	{"io.github.acme/postgres", "io.github.acme/postgres", "io.github.acme/postgres", "io.github.acme/postgres"},
	{"io.github.acme-corp/a-b", "io.github.acme-corp/a-b", "io.github.acme-corp/a-b", "io.github.acme-corp/ab"},
	{"a1/bb", "a1/bb", "@a1/bb", "a1/bb"},
}

func TestParseName(t *testing.T) {
	for _, c := range goodNames {
		n, err := core.ParseName(c.in)
		if err != nil {
			t.Errorf("%s: %v", c.in, err)
			continue
		}

		if string(n) != c.stored || n.String() != c.shown || n.Claim() != c.claim {
			t.Errorf("%s: stored %q, shown %q, claim %q", c.in, string(n), n, n.Claim())
		}
	}
}

const nameHint = "use @scope/name, such as @acme/postgres, or a reverse domain, such as io.github.acme/postgres"

var badNames = []struct{ in, message string }{
	{"", `server name "": expected scope/name`},
	{"postgres", `server name "postgres": expected scope/name`},
	{"@acme/", `server name "@acme/": expected scope/name`},
	{"a/b/c", `server name "a/b/c": expected scope/name`},
	{"@io.github.acme/db", `server name "@io.github.acme/db": reverse-DNS namespaces have no @`},
	{"@a/db", `server name "@a/db": the scope "a" has 1 character; use 2 to 39`},
	{
		"@" + strings.Repeat("a", 40) + "/db",
		`server name "@` + strings.Repeat("a", 40) + `/db": the scope "` + strings.Repeat("a", 40) + `" has 40 characters; use 2 to 39`,
	},
	{"@Acme/db", `server name "@Acme/db": the scope "Acme" can only contain a-z, 0-9 and single hyphens`},
	{"@ac--me/db", `server name "@ac--me/db": the scope "ac--me" can only contain a-z, 0-9 and single hyphens`},
	{"@-acme/db", `server name "@-acme/db": the scope "-acme" can only contain a-z, 0-9 and single hyphens`},
	{"io..acme/db", `server name "io..acme/db": the namespace "io..acme" is not a lowercase reverse domain name`},
	{"io.GitHub.acme/db", `server name "io.GitHub.acme/db": the namespace "io.GitHub.acme" is not a lowercase reverse domain name`},
	{"@acme/d", `server name "@acme/d": "d" has 1 character; use 2 to 100`},
	{"@acme/DB", `server name "@acme/DB": "DB" can only contain a-z, 0-9, '.', '_' and '-', and must start and end with a letter or digit`},
	{"@acme/.db", `server name "@acme/.db": ".db" can only contain a-z, 0-9, '.', '_' and '-', and must start and end with a letter or digit`},
	{"@acme/d\x00b", `server name "@acme/d\x00b": "d\x00b" can only contain a-z, 0-9, '.', '_' and '-', and must start and end with a letter or digit`},
	{"@acme/../../etc", `server name "@acme/../../etc": expected scope/name`},
}

func TestParseNameRefuses(t *testing.T) {
	for _, c := range badNames {
		_, err := core.ParseName(c.in)
		if err == nil || err.Error() != c.message || core.KindOf(err) != core.Invalid {
			t.Errorf("%q: %v\nwant %s", c.in, err, c.message)
			continue
		}

		if e, ok := err.(*core.Error); !ok || e.Hint != nameHint {
			t.Errorf("%q: no hint", c.in)
		}
	}
}

// TestParseMirrorName: names from other registries keep their capitals, within the official rules.
func TestParseMirrorName(t *testing.T) {
	for in, ok := range map[string]bool{
		"io.github.GLips/Figma-Context-MCP": true, "com.Example/x": true, "no-slash": false, "a b/c": false,
		"x/" + strings.Repeat("y", 198): true, "x/" + strings.Repeat("y", 199): false, ".x/y": false, "x/y.": false, "x/../y": false,
	} {
		if _, err := core.ParseMirrorName(in); (err == nil) != ok {
			t.Errorf("%s: %v", in, err)
		}
	}
}

func TestParseScope(t *testing.T) {
	for in, want := range map[string]string{
		"@acme": "acme", "acme": "acme", "io.github.acme": "io.github.acme", "io.github.AcmeHQ": "io.github.acmehq",
		"Acme": "", "": "", "a b": "", "@io.github.acme": "io.github.acme", "a/b": "",
	} {
		got, err := core.ParseScope(in)
		if got != want || (err == nil) != (want != "") {
			t.Errorf("%q: %q %v", in, got, err)
		}
	}
}

func FuzzParseName(f *testing.F) {
	for _, c := range goodNames {
		f.Add(c.in)
	}

	for _, c := range badNames {
		f.Add(c.in)
	}

	f.Fuzz(func(t *testing.T, s string) {
		n, err := core.ParseName(s)
		if err != nil {
			if core.KindOf(err) != core.Invalid {
				t.Errorf("%q: kind %q", s, core.KindOf(err))
			}

			return
		}

		again, err := core.ParseName(n.String())
		if err != nil || again != n || again.Claim() != n.Claim() {
			t.Errorf("%q -> %q -> %q %v", s, string(n), string(again), err)
		}

		if _, err := core.ParseMirrorName(string(n)); err != nil {
			t.Errorf("%q is a name here and not elsewhere: %v", s, err)
		}
	})
}
