package imported

import (
	"fmt"
	"testing"

	"github.com/mcphub/mcphub/internal/format/findings"
)

var reports = map[string]string{
	"CodeQL critical a b.js:3": `{"version":"2.1.0","runs":[{"tool":{"driver":{"name":"CodeQL"},"extensions":[{"rules":[{"id":"js/x","properties":{"security-severity":"9.8"}}]}]},
		"results":[{"ruleId":"js/x","message":{"text":"m"},"locations":[{"physicalLocation":{"artifactLocation":{"uri":"a%20b.js"},"region":{"startLine":3}}}]},{"kind":"pass"}]}]}`,
	"trivy high npm:@a/b@1.0.0:0": `{"bomFormat":"CycloneDX","metadata":{"tools":{"components":[{"name":"trivy"}]}},"components":[{"bom-ref":"r","purl":"pkg:npm/%40a/b@1.0.0"}],
		"vulnerabilities":[{"id":"CVE-1","ratings":[{"severity":"high"}],"affects":[{"ref":"r"}]},{"id":"CVE-2","analysis":{"state":"not_affected"}}]}`,
	"Clair low debian:zlib@1:0": `{"manifest_hash":"x","packages":{"1":{"name":"zlib","version":"1"}},"package_vulnerabilities":{"1":["2"]},
		"vulnerabilities":{"2":{"name":"CVE-1","normalized_severity":"Negligible","distribution":{"did":"debian"}}}}`,
}

func TestFormats(t *testing.T) {
	for want, text := range reports {
		r, err := Parse([]byte(text))
		if err != nil || len(r.Findings) != 1 {
			t.Fatal(want, r, err)
		}

		if f := r.Findings[0]; fmt.Sprintf("%s %s %s:%d", r.Tool, f.Severity, f.File+f.Package, f.Line) != want {
			t.Errorf("%s: %+v", want, r)
		}
	}

	for _, text := range []string{"", "{}", `{"version":"2.1.0","runs":[{}]}`} {
		if _, err := Parse([]byte(text)); err == nil {
			t.Errorf("accepted %q", text)
		}
	}
}

func TestVEX(t *testing.T) {
	r, err := Parse([]byte(`{"@context":"https://openvex.dev/ns/v0.2.0","statements":[{"vulnerability":{"name":"CVE-1"},"status":"not_affected",
		"justification":"component_not_present","products":[{"@id":"pkg:oci/x","subcomponents":[{"@id":"pkg:npm/a@1.0.0"}]}]}]}`))
	if err != nil {
		t.Fatal(err)
	}

	open, cleared := Apply([]findings.Finding{{Advisory: "GHSA-1", Message: "a (GHSA-1, CVE-1): x", Package: "npm:a@1.0.0"},
		{Advisory: "CVE-1", Package: "npm:a@2.0.0"}, {Advisory: "CVE-1", Package: "npm:a@1.0.0", Malicious: true}}, r.Statements)
	if len(open) != 2 || len(cleared) != 1 || cleared[0].Advisory != "GHSA-1" {
		t.Error(open, cleared)
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range reports {
		f.Add([]byte(text))
	}

	f.Fuzz(func(_ *testing.T, data []byte) {
		if r, err := Parse(data); err == nil {
			Apply(r.Findings, r.Statements)
		}
	})
}
