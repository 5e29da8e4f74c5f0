package main

import (
	"testing"

	"github.com/mcphub/mcphub/internal/format/findings"
)

func TestPlaceOfAdvisory(t *testing.T) {
	row := advisory{place: "acme/client.py:27 (also 48)", tool: "fetch, POST /consent, header X-Acme-Url"}
	throughClient := []findings.Step{{File: "acme/main.py"}, {File: "acme/client.py"}, {File: "acme/http.py"}}

	tests := []struct {
		name    string
		finding findings.Finding
		want    bool
	}{
		{"its tool in another file", findings.Finding{Tool: "fetch", File: "acme/http.py"}, true},
		{"its route", findings.Finding{Tool: "route /consent", File: "acme/http.py"}, true},
		{"its file", findings.Finding{File: "src/acme/client.py"}, true},
		{"its tool among further places", findings.Finding{Tool: "search", Also: []string{"tool fetch (url)"}}, true},
		{"its header", findings.Finding{File: "acme/main.py", Message: "Clients can send an address in the header x-acme-url, unchecked."}, true},
		{"a path through its file", findings.Finding{File: "acme/http.py", Path: throughClient}, true},
		{"another tool's path through its file", findings.Finding{Tool: "search", File: "acme/http.py", Path: throughClient}, false},
		{"another header", findings.Finding{File: "acme/main.py", Message: "Clients can send an address in the header x-proxy-url."}, false},
		{"a longer name", findings.Finding{Tool: "fetch_all", File: "acme/other_client.py"}, false},
	}

	for _, test := range tests {
		got := row.isAtToolOrFile(test.finding)
		if got != test.want {
			t.Errorf("%s: got %t, want %t", test.name, got, test.want)
		}
	}
}
