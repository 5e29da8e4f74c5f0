package pypi

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
)

const sum = "47de60a1f2b5a3c1f2b5a3c1f2b5a3c1f2b5a3c1f2b5a3c1f2b5a3c1f2b5a3c1"

// show writes the releases of a page as "VERSION:WHEELS/HASHES", "!" before withdrawn ones.
func show(p *project) string {
	var out []string

	for _, r := range p.releases {
		text := fmt.Sprintf("%s:%d/%d", r.version, len(r.wheels), len(r.sums))
		if r.yanked {
			text = "!" + text
		}

		out = append(out, text)
	}

	return strings.Join(out, " ")
}

func TestPages(t *testing.T) {
	one := `{"filename":"a-1.0-py3-none-any.whl","url":"../files/a-1.0-py3-none-any.whl","hashes":{"sha256":"` +
		sum + `"},"yanked":false,"core-metadata":{"sha256":"x"},"size":3}`

	for name, tt := range map[string]struct{ text, want string }{
		"JSON":     {`{"meta":{"api-version":"1.0"},"name":"a","files":[` + one + `]}`, "1.0:1/1"},
		"no files": {` {"files": []} `, ""},
		"escapes": {
			`{"x":"\"}","files":[{"filename":"a-1.0.t\u0061r.gz","url":"http:\/\/127.0.0.1\/a","hashes":{"sha256":"` +
				sum + `"},"yanked":"a \"reason\"","requires-python":null}]}`, "!1.0:0/1",
		},
		"no sha256": {`{"files":[{"filename":"a-1.0.tar.gz","url":"x","hashes":{"md5":"x"}}]}`, "1.0:0/0"},
		"other files": {
			`{"files":[{"filename":"a-1.0.exe","url":"x","hashes":{"sha256":"` + sum + `"}},{"filename":"b-1.0.zip","url":"x","hashes":{"sha256":"` + sum + `"}}]}`, "",
		},
		"HTML": {`<!DOCTYPE html><html><body><a href="/f/a-1.0-py3-none-any.whl#sha256=` + sum +
			`" data-core-metadata="true">x</a><a href="a-1.0.tar.gz#sha256=` + strings.ToUpper(sum) +
			`">x</a><a data-yanked="" data-requires-python="&gt;=3.8" href="a-2.0b1.zip#sha256=` + sum + `">x</a><a href="..">up</a>`, "1.0:1/2 !2.0b1:0/1"},
	} {
		p, err := parsePage("a", "http://127.0.0.1/simple/a/", []byte(tt.text), time.Time{})
		if err != nil || show(p) != tt.want {
			t.Errorf("%s: %v, %v, want %s", name, p, err, tt.want)
		}
	}

	p, err := parsePage("a", "http://127.0.0.1/simple/a/", []byte(`{"files":[`+one+`]}`), time.Time{})
	if err != nil || p.releases[0].wheels[0].url != "http://127.0.0.1/simple/files/a-1.0-py3-none-any.whl" || !p.releases[0].wheels[0].metadata {
		t.Errorf("%+v, %v", p, err)
	}

	for _, bad := range []string{
		`{`, `{"files":[}`, `{"files":[{"url":"ftp://127.0.0.1/x"}]}`, `{"files":{}}`, `{"files":[{"filename":1}]}`, `{"files":[{"filename":"a`,
	} {
		if p, err := parsePage("a", "http://127.0.0.1/simple/a/", []byte(bad), time.Time{}); err == nil {
			t.Errorf("%s: %s", bad, show(p))
		}
	}
}

// FuzzPage compares the scanner with package encoding/json.
func FuzzPage(f *testing.F) {
	f.Add(`{"meta":{"a":[1,2,{}]},"files":[{"filename":"a-1.0.tar.gz","url":"x","hashes":{"sha256":"` + sum + `"},"yanked":true}, {"size": 1.5e3}]}`)
	f.Add(`{"files":[{"filename":"\u00e9\\\"","url":null}]}`)

	f.Fuzz(func(t *testing.T, text string) {
		var want struct {
			Files []struct {
				Name string `json:"filename"`
			} `json:"files"`
		}

		var read page

		err := read.readJSON(&url.URL{Scheme: "http", Host: "127.0.0.1"}, []byte(text))
		p := read.files

		low := strings.ToLower(text) // Package encoding/json ignores the case of names.
		if !json.Valid([]byte(text)) || strings.Count(low, "files") != strings.Count(text, `"files"`) ||
			strings.Count(low, "filename") != strings.Count(text, `"filename"`) || strings.Count(low, "filename") > 1 ||
			strings.Count(low, "files") > 1 || json.Unmarshal([]byte(text), &want) != nil || err != nil {
			return
		}

		names := make([]string, 0, len(p))
		for _, one := range p {
			names = append(names, one.name)
		}

		for i, one := range want.Files {
			if i >= len(names) || names[i] != one.Name {
				t.Errorf("%q: %q, want %q", text, names, want.Files)
			}
		}
	})
}

// FuzzVersionIn: names of files never lead to a wrong project.
func FuzzVersionIn(f *testing.F) {
	f.Add("a-b", "a_b-1.0.tar.gz")
	f.Add("a", "a-1.0-py3-none-any.whl")
	f.Fuzz(func(t *testing.T, name, file string) {
		if version, isWheel := versionIn(name, file); version != "" && !isWheel && !strings.Contains(file, "-"+version+".") {
			t.Errorf("%q has the version %q", file, version)
		}
	})
}

func BenchmarkPage(b *testing.B) {
	file := `{"core-metadata":{"sha256":"` + sum + `"},"filename":"a-1.0-cp311-cp311-manylinux_2_17_x86_64.whl","hashes":{"sha256":"` +
		sum + `"},"requires-python":">=3.8","size":1,"url":"http://127.0.0.1/a-1.0-cp311-cp311-manylinux_2_17_x86_64.whl","yanked":false}`
	text := []byte(`{"files":[` + strings.Join(slices.Repeat([]string{file}, 5000), ",") + `]}`)

	b.SetBytes(int64(len(text)))

	for b.Loop() {
		if _, err := parsePage("a", "http://127.0.0.1/simple/a/", text, time.Time{}); err != nil {
			b.Fatal(err)
		}
	}
}

func parsePage(name, at string, raw []byte, before time.Time) (*project, error) {
	p, err := readPage(name, at, raw)
	if err != nil {
		return nil, err
	}

	return newProject(name, p, before), nil
}
