package osv_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
)

// TestEntriesAsPeopleWriteThem: an entry either matches what it means, or says what was left out.
func TestEntriesAsPeopleWriteThem(t *testing.T) {
	events := func(text string) string { return `"ranges": [{"type": "semver", "events": [` + text + `]}]` }

	for _, tt := range []struct{ ecosystem, versions, affected, fine, leftOut string }{
		{"NPM", events(`{"introduced": "0"}, {"fixed": "1.2.0"}`), "1.1.0", "1.2.0", ""},
		{" pip ", events(`{"introduced": "0"}, {"fixed": " 1.2 "}`), "1.1", "1.2.0", ""},
		{"npm", events(`{"introduced": "v1"}, {"fixed": "v1.2"}`), "1.0.0", "0.9.0", ""},
		{"npm", events(`{"fixed": "1.2.0"}`), "1.0.0", "1.2.0", ""},
		{"npm", events(`{"introduced": "0"}, {"limit": "2.0.0"}`), "1.9.0", "2.0.0", ""},
		{"npm", events(`{"introduced": "1.0.0"}, {"limit": "*"}`), "9.0.0", "0.1.0", ""},
		{"npm", `"versions": ["v1.0.0 "]`, "1.0.0", "1.0.1", ""},
		{"npm", events(`{"introduced": "0"}, {"fixed": "next week"}`), "", "", `"next week" is not a version`},
		{"npm", events(`{"patched": "1.0.0"}`), "", "", `a range has no`},
		{"npm", `"versions": ["<1.2.0", "2.0.0"]`, "2.0.0", "", `"<1.2.0" in "versions"`},
		{"npm", `"ranges": [{"type": "GIT", "events": [{"introduced": "0"}]}]`, "", "", "no versions"},
		{"crates.io", `"versions": ["1.0.0"]`, "", "", `"crates.io" is not supported`},
	} {
		e, err := osv.ParseEntry(fmt.Appendf(nil,
			`{"id": "X-1", "modified": "2026-03-01", "affected": [{"package": {"ecosystem": %q, "name": " lib"}, %s}]}`, tt.ecosystem, tt.versions))
		if err != nil {
			t.Fatal(err)
		}

		records, leftOut := e.Read()
		if got := strings.Join(leftOut, "; "); (got == "") != (tt.leftOut == "") || !strings.Contains(got, tt.leftOut) {
			t.Errorf("%s: left out %q, want %q", tt.versions, got, tt.leftOut)
		}

		if (len(records) == 1) != (tt.affected != "") ||
			(tt.affected != "" && (records[0].Name != "lib" || !records[0].Affects(tt.affected) || records[0].Affects(tt.fine))) {
			t.Errorf("%s: %+v", tt.versions, records)
		}
	}
}

func TestRatingsAsPeopleWriteThem(t *testing.T) {
	for text, want := range map[string]core.Risk{
		"AV:N/AC:L/Au:N/C:C/I:C/A:C": core.Critical, "AV:N/AC:L/Au:N/C:P/I:P/A:P": core.High, "7.5": core.High, " Low ": core.Low, "NaN": "",
	} {
		if got := osv.Rate(text); got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
}
