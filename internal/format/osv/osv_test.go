package osv_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
)

func TestOrderOfVersions(t *testing.T) {
	for ecosystem, versions := range map[string][]string{
		"npm":          {"1.0.0-beta.2", "1.0.0-beta.10", "1.0.0", "1.10.0"},
		"PyPI":         {"1.0.dev1", "1.0a1", "1.0", "1.0.post1", "1!0.1"},
		"Go":           {"0.0.0-20200101000000-abc", "0.1.0", "2.0.0+incompatible"},
		"Debian:12":    {"1.0~rc1-1", "1.0-1", "1.0-1+deb12u2", "1.0-1+deb12u10", "1.0a-1", "1.0+b-1", "1:0.1-1"},
		"Alpine:v3.20": {"1.2_rc1-r0", "1.2-r2", "1.2-r10", "1.2_p1-r0", "1.2a-r0", "1.2.1-r0"},
	} {
		for i, v := range versions[1:] {
			if c, ok := osv.Compare(ecosystem, versions[i], v); !ok || c >= 0 {
				t.Errorf("%s: %s is not before %s", ecosystem, versions[i], v)
			}
		}
	}
}

func TestCVSS(t *testing.T) {
	for vector, want := range map[string]float64{
		"CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H": 9.8, "CVSS:3.1/AV:N/AC:L/PR:N/UI:R/S:C/C:L/I:L/A:N": 6.1,
		"CVSS:3.0/AV:L/AC:L/PR:L/UI:N/S:U/C:N/I:N/A:H": 5.5, "CVSS:3.1/AV:N": 0,
		"CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:H/VI:H/VA:H/SC:N/SI:N/SA:N": 9.3, "CVSS:4.0/AV:N": 0,
		"CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:H/VI:H/VA:H/SC:N/SI:N/SA:N/E:U": 8.1,
		"CVSS:4.0/AV:N/AC:L/AT:N/PR:L/UI:N/VC:H/VI:N/VA:N/SC:N/SI:N/SA:N":     7.1,
		"CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:L/VI:L/VA:L/SC:N/SI:N/SA:N/E:X": 6.9, "CVSS:3.1/A:H/I:H/C:H/S:U/UI:N/PR:N/AC:L/AV:N": 9.8,
	} {
		if got, _ := osv.CVSS(vector); got != want {
			t.Errorf("%s: %v", vector, got)
		}
	}
}

const unordered = `{"id":"PYSEC-1","modified":"2026-01-01T00:00:00Z","affected":[{"package":{"ecosystem":"PyPI","name":"My_Lib"},"versions":["0.1"],
"ranges":[{"type":"ECOSYSTEM","events":[{"last_affected":"3.1"},{"fixed":"2.0"},{"introduced":"3.0"},{"introduced":"1.0"}]}]}]}`

func TestLookupAndDamage(t *testing.T) {
	e, err := osv.ParseEntry([]byte(unordered))
	if err != nil {
		t.Fatal(err)
	}

	path := osvtest.File(t, time.Now(), append([]*osv.Entry{e}, osvtest.Many(2000, time.Now())...)...)
	lookup := func() ([]osv.Record, error) {
		db, err := osv.Open(path)
		if err != nil {
			return nil, err
		}
		defer db.Close()

		return db.Lookup("PyPI", "my-lib")
	}

	records, err := lookup()
	for version, want := range map[string]int{"0.1.0": 1, "0.9": 0, "1.0": 1, "2.0": 0, "3.1": 1, "3.2": 0} {
		if got := len(osv.Affecting(records, version)); got != want || err != nil {
			t.Errorf("%s: %d, %v", version, got, err)
		}
	}

	data, _ := os.ReadFile(path)
	data[20]++

	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}

	if _, err := lookup(); core.KindOf(err) != core.Integrity {
		t.Errorf("a changed byte: %v", err)
	}
}

func FuzzEntry(f *testing.F) {
	f.Add([]byte(unordered), "1.0")
	f.Fuzz(func(_ *testing.T, data []byte, version string) {
		if e, err := osv.ParseEntry(data); err == nil {
			osv.Affecting(e.Records(), version)
		}
	})
}

func TestMalwareThatListsVersions(t *testing.T) {
	for name, tt := range map[string]struct {
		listed []string
		want   string // want has the effect on 1.0.0 and on 2.1.1.
	}{
		"a list":         {[]string{"2.1.1"}, "warn recall"},
		"no list":        {nil, "recall recall"},
		"all versions":   {[]string{"2.1.1", "*"}, "recall recall"},
		"a damaged list": {[]string{"2.1.1", "<2"}, "recall recall"},
	} {
		e := osvtest.Entry("MAL-1", osv.NPM, "lib", "", time.Now())
		e.Affected[0].Versions = tt.listed

		db, err := osv.Open(osvtest.File(t, time.Now(), e))
		if err != nil {
			t.Fatal(err)
		}

		records, _ := db.Lookup(osv.NPM, "lib")
		db.Close()

		var got []string

		for _, r := range append(osv.Affecting(records, "1.0.0"), osv.Affecting(records, "2.1.1")...) {
			got = append(got, map[[2]bool]string{{true, false}: "recall", {false, true}: "warn"}[[2]bool{r.Recalls(), r.Suspect}])
		}

		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

func TestOneCVECountsOnce(t *testing.T) {
	// Each record is its ID and its aliases. Those of GitHub have a rating, so they are preferred.
	for records, want := range map[string]string{
		"A CVE-1, GHSA-1 CVE-1":                         "GHSA-1 CVE-1 A",
		"CVE-1, GHSA-1 CVE-1":                           "GHSA-1 CVE-1",
		"A GHSA-1, B A, GHSA-1":                         "GHSA-1 A B",
		"A CVE-1, B CVE-2":                              "A CVE-1, B CVE-2",
		"DSA-1 CVE-1 CVE-2, GHSA-1 CVE-1, GHSA-2 CVE-2": "GHSA-1 CVE-1, GHSA-2 CVE-2",
		"DSA-1 CVE-1 CVE-2, GHSA-1 CVE-1":               "GHSA-1 CVE-1, DSA-1 CVE-1 CVE-2",
		"GHSA-1 CVE-1 DSA-1, GHSA-2 CVE-2 DSA-1":        "GHSA-1 CVE-1 DSA-1, GHSA-2 CVE-2 DSA-1",
	} {
		var (
			all []osv.Record
			got []string
		)

		for text := range strings.SplitSeq(records, ", ") {
			names := strings.Fields(text)

			r := osv.Record{ID: names[0], Aliases: names[1:], Ecosystem: osv.NPM, Versions: []string{"1.0.0"}}
			if strings.HasPrefix(r.ID, "GHSA") {
				r.Severity = core.High
			}

			all = append(all, r)
		}

		for _, r := range osv.Affecting(all, "1.0.0") {
			got = append(got, strings.Join(r.Names(), " "))
		}

		if strings.Join(got, ", ") != want {
			t.Errorf("%s: %q, want %q", records, got, want)
		}
	}
}

func TestRatingOfOlderVectors(t *testing.T) {
	if got := osv.Rate("AV:N/AC:L/Au:N/C:C/I:C/A:C"); got != core.Critical {
		t.Errorf("CVSS 2 with 10.0 is %s", got)
	}
}
