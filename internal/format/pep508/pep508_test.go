package pep508

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// rows reads a table from testdata, which make.py writes with the packaging library.
func rows(t *testing.T, name string) [][]string {
	t.Helper()

	raw, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}

	var out [][]string

	for line := range strings.Lines(string(raw)) {
		if !strings.HasPrefix(line, "#") {
			out = append(out, strings.Split(strings.TrimSuffix(line, "\n"), " | "))
		}
	}

	return out
}

func parse(t *testing.T, text string) Version {
	t.Helper()

	v, err := ParseVersion(text)
	if err != nil {
		t.Fatal(err)
	}

	return v
}

func TestVersions(t *testing.T) {
	var last Version

	for i, row := range rows(t, "versions.txt") {
		normal := strings.Fields(row[1])
		for j, text := range strings.Fields(row[0]) {
			v := parse(t, text)
			if v.String() != normal[j] {
				t.Errorf("%s is %s, want %s", text, v, normal[j])
			}

			if (j > 0 && v.Compare(last) != 0) || (j == 0 && i > 0 && (v.Compare(last) <= 0 || last.Compare(v) >= 0)) {
				t.Errorf("%s and %s are in the wrong order", last, v)
			}

			last = v
		}
	}

	for _, bad := range []string{
		"", "abc", "1.0-", "1..0", "1.0+", "1.0+a..b", "french toast", "1.0x", "1 .0", "1.0+é", "!1", "1" + strings.Repeat("0", 20), "1" + strings.Repeat(".0", 200),
	} {
		if v, err := ParseVersion(bad); err == nil {
			t.Errorf("%q is the version %s", bad, v)
		}
	}
}

func TestSpecifiers(t *testing.T) {
	var all []string
	for _, row := range rows(t, "versions.txt") {
		all = append(all, strings.Fields(row[0])...)
	}

	for _, row := range rows(t, "specifiers.txt") {
		s, err := ParseSpecifiers(row[0])
		if err != nil {
			t.Error(err)
			continue
		}

		want := strings.Fields(row[1])
		for _, text := range all {
			if got := s.Contains(parse(t, text)); got != slices.Contains(want, text) {
				t.Errorf("%s contains %s: %t", row[0], text, got)
			}
		}
	}

	for _, bad := range []string{
		"=1.0", "1.0", "~=1", ">=1.0.*", "==1.0a1.*", "==1.0+a.*", "<1.0+a", ">=", "== 1 0", "<>1.0", "~=1.0+a", ">1.0 <2", strings.Repeat(">1,", 300),
	} {
		if s, err := ParseSpecifiers(bad); err == nil {
			t.Errorf("%.80q is the range %s", bad, s)
		}
	}
}

// environments are the same as in testdata/make.py.
var environments = map[string]Environment{
	"linux": {
		"implementation_name": "cpython", "implementation_version": "3.11.7", "os_name": "posix", "platform_machine": "x86_64",
		"platform_python_implementation": "CPython", "platform_release": "6.1.0-13-amd64", "platform_system": "Linux",
		"platform_version": "#1 SMP Debian", "python_full_version": "3.11.7", "python_version": "3.11", "sys_platform": "linux",
	},
	"mac": {
		"implementation_name": "cpython", "implementation_version": "3.13.0rc1", "os_name": "posix", "platform_machine": "arm64",
		"platform_python_implementation": "CPython", "platform_release": "23.0.0", "platform_system": "Darwin",
		"platform_version": "Darwin Kernel", "python_full_version": "3.13.0rc1", "python_version": "3.13", "sys_platform": "darwin",
	},
	"windows": {
		"implementation_name": "pypy", "implementation_version": "7.3.17", "os_name": "nt", "platform_machine": "AMD64",
		"platform_python_implementation": "PyPy", "platform_release": "10", "platform_system": "Windows",
		"platform_version": "10.0.22631", "python_full_version": "3.10.14", "python_version": "3.10", "sys_platform": "win32",
	},
}

func TestMarkers(t *testing.T) {
	for _, row := range rows(t, "markers.txt") {
		m, err := ParseMarker(row[0])
		if err != nil {
			t.Error(err)
			continue
		}

		for i, extra := range []string{"fast", ""} {
			want := strings.Fields(row[i+1])
			for name, env := range environments {
				if got := m.True(env, extra); got != slices.Contains(want, name) {
					t.Errorf("%s on %s with the extra %q: %t", row[0], name, extra, got)
				}
			}
		}
	}

	for _, bad := range []string{
		"", "python_version", "python_version < 3", "foo == 'x'", "python_version < '3' and", "(python_version < '3'", "'a' == 'b' 'c'",
		"and", "python_version == '3\"", "python_version ! '3'", strings.Repeat("(", 100) + "os_name == 'nt'" + strings.Repeat(")", 100),
	} {
		if _, err := ParseMarker(bad); err == nil {
			t.Errorf("%q is a marker", bad)
		}
	}
}

func TestRequirements(t *testing.T) {
	for _, tt := range []struct{ text, name, extras, versions, url string }{
		{"requests", "requests", "", "", ""},
		{"Foo.Bar__baz >= 1.0 , <2", "foo-bar-baz", "", ">=1.0,<2", ""},
		{"httpx[http2, Socks]>=0.27,<1;python_version>='3.8'", "httpx", "http2,socks", ">=0.27,<1", ""},
		{"old (>=1.0,!=1.5)", "old", "", ">=1.0,!=1.5", ""},
		{"name@http://127.0.0.1/x.whl ; os_name=='nt'", "name", "", "", "http://127.0.0.1/x.whl"},
		{"name[] ==1.*", "name", "", "==1.*", ""},
		{"name ;", "name", "", "", ""},
		{"name >=1.0<2", "name", "", ">=1.0,<2", ""},
		{"name (>3.4.*, <4)", "name", "", ">3.4,<4", ""},
		{"name >= '2.7'", "name", "", ">=2.7", ""},
	} {
		r, err := ParseRequirement(tt.text)
		if err != nil || r.Name != tt.name || strings.Join(r.Extras, ",") != tt.extras || r.Range.String() != tt.versions || r.URL != tt.url {
			t.Errorf("%s: %+v, %v", tt.text, r, err)
		}
	}

	for _, bad := range []string{"", "-x", "a b", "name[x", "name[x y]", "name>", "name>=1 ; x", "name @ a b", "näme", "-r file", "x-", strings.Repeat("x", 300)} {
		if r, err := ParseRequirement(bad); err == nil {
			t.Errorf("%q is the requirement %+v", bad, r)
		}
	}
}

func FuzzVersion(f *testing.F) {
	for _, seed := range []string{"1.0", "1!2.0rc1.post2.dev3+a.4", "v1-1", "1.0.post-"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		v, err := ParseVersion(text)
		if err != nil {
			return
		}

		if again, err := ParseVersion(v.String()); err != nil || again.Compare(v) != 0 || again.String() != v.String() {
			t.Errorf("%q is %s, which is %s, %v", text, v, again, err)
		}
	})
}

func FuzzRequirement(f *testing.F) {
	for _, seed := range []string{`httpx[http2]>=0.27,<1; python_version < "4" and (os_name == 'nt' or extra == "x")`, "a (==1.*)", "a @ b ; 'x' in os_name"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		r, err := ParseRequirement(text)
		if err != nil {
			return
		}

		r.Marker.True(environments["linux"], "x")
		r.Range.Contains(Version{})

		if !IsName(r.Name) || Normalize(r.Name) != r.Name {
			t.Errorf("%q has the name %q", text, r.Name)
		}
	})
}
