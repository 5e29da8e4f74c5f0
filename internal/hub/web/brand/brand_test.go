package brand

import (
	"bytes"
	"image"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const svgStart = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 9 9"`

func pngOf(width int) string {
	var b bytes.Buffer

	_ = png.Encode(&b, image.NewGray(image.Rect(0, 0, width, 8)))

	return b.String()
}

func TestLoad(t *testing.T) {
	file := func(content string) string {
		path := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}

		return path
	}

	for s, want := range map[Settings]string{
		{}:                      "",
		{Logo: file(pngOf(64))}: "",
		{Logo: file(`<?xml version="1.0"?>` + svgStart + `><use href="#a"/></svg>`)}: "",
		{Contact: "https://help.example/", Terms: "https://acme.example/terms"}:      "",
		{Name: "Two\nlines"}:                                 "one line",
		{Name: strings.Repeat("x", 41)}:                      "at most 40",
		{Contact: "javascript:alert(1)"}:                     "not an email address",
		{Logo: file(pngOf(3000))}:                            "3000 x 8 pixels",
		{Logo: file(pngOf(64)[:50])}:                         "is damaged",
		{Logo: file("<html></html>")}:                        "is not a PNG",
		{Logo: file("")}:                                     "is not a PNG",
		{Logo: file(strings.Repeat(" ", maxLogo+1))}:         "is larger than",
		{Logo: file(svgStart + `><script>1</script></svg>`)}: "element script",
		{Logo: file(svgStart + ` onload="1"/>`)}:             "script attribute",
		{Logo: file(svgStart + `><image href="https://acme.example/a.png"/></svg>`)}: "refers to",
		{Logo: file(svgStart + `><g>`)}:                                              "is damaged",
		{Terms: filepath.Join(t.TempDir(), "missing.md")}:                            "cannot read the file of the setting terms",
		{Privacy: file(" \n")}:                                                       "is empty",
	} {
		if _, err := Load(s); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%+v: got %v, want %q", s, err, want)
		}
	}
}

func FuzzLogo(f *testing.F) {
	f.Add([]byte(pngOf(8)))
	f.Add([]byte(svgStart + `><path d="M0 0"/></svg>`))

	f.Fuzz(func(t *testing.T, data []byte) {
		if kind, err := logoType(data); err == nil && kind == "image/svg+xml" && !bytes.Contains(data, []byte("svg")) {
			t.Errorf("%q passes for an SVG", data)
		}
	})
}
