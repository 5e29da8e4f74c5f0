package osv_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/format/osv"
)

func TestRemedyBringsNoOtherProblem(t *testing.T) {
	between := func(id, introduced, fixed string) osv.Record {
		return osv.Record{ID: id, Ecosystem: osv.NPM, Name: "helper", Ranges: []osv.Range{{Introduced: introduced, Fixed: fixed}}}
	}
	malware := osv.Record{ID: "MAL-1", Malicious: true, Ecosystem: osv.NPM, Name: "helper", Versions: []string{"1.0.6"}}
	suspect := between("MAL-2", "0", "")
	suspect.Suspect = true

	for name, tt := range map[string]struct {
		others []osv.Record
		want   string
	}{
		"alone":                {nil, "fixed in 1.0.6"},
		"a chain":              {[]osv.Record{between("B", "1.0.6", "1.0.7"), between("C", "1.0.7", "1.0.10")}, "fixed in 1.0.10"},
		"a later fix":          {[]osv.Record{between("B", "0", "1.2.0")}, "fixed in 1.2.0"},
		"another major":        {[]osv.Record{between("B", "2.0.0", "2.0.1")}, "fixed in 1.0.6"},
		"a new one, unfixed":   {[]osv.Record{between("B", "1.0.6", "")}, "no safe version is known: the fix has B"},
		"an old one, unfixed":  {[]osv.Record{between("B", "0", "")}, "fixed in 1.0.6, which still has B"},
		"the fix is malware":   {[]osv.Record{malware}, "no safe version is known: the fix has MAL-1"},
		"others were hijacked": {[]osv.Record{suspect}, "fixed in 1.0.6"},
	} {
		own := between("A", "0", "1.0.6")

		if got := osv.UpgradesFrom("1.0.5", append(tt.others, own)).For(&own).String(); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
