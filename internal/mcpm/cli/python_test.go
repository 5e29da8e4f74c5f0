package cli_test

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"
)

func wheelOf(t *testing.T, version, python string) []byte {
	var wheel bytes.Buffer

	archive, dir := zip.NewWriter(&wheel), "shop-"+version+".dist-info/"
	record := dir + "RECORD,,\n"

	add := func(name, text string) {
		f, _ := archive.Create(dir + name)
		_, _ = f.Write([]byte(text))
		sum := sha256.Sum256([]byte(text))
		record += fmt.Sprintf("%s%s,sha256=%s,%d\n", dir, name, base64.RawURLEncoding.EncodeToString(sum[:]), len(text))
	}

	add("METADATA", "Metadata-Version: 2.1\nName: shop\nVersion: "+version+"\nRequires-Python: "+python+"\n")
	add("WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
	add("entry_points.txt", "[console_scripts]\nshop = sys:exit\n")
	add("RECORD", record)

	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}

	return wheel.Bytes()
}

// worldWithPyPI returns a machine whose index has the package shop. releases has the versions of Python by release.
func worldWithPyPI(t *testing.T, releases map[string]string) *world {
	if exec.Command("python3", "-c", "").Run() != nil {
		t.Skip("needs Python")
	}

	routes, page := http.NewServeMux(), ""

	for version, python := range releases {
		wheel := wheelOf(t, version, python)
		file := "shop-" + version + "-py3-none-any.whl"
		page += fmt.Sprintf(`<a href="/%s#sha256=%x" data-requires-python="%s">%[1]s</a>`, file, sha256.Sum256(wheel), html.EscapeString(python))

		routes.HandleFunc("/"+file, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(wheel) })
	}

	routes.HandleFunc("/simple/shop/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>", page, "</html>") })

	web := httptest.NewServer(routes)
	t.Cleanup(web.Close)

	w := newWorld(t)
	w.vars["UV_DEFAULT_INDEX"], w.vars["UV_PYTHON_DOWNLOADS"], w.vars["MCPM_SANDBOX"] = web.URL+"/simple", "never", "0"

	return w
}

func TestExactVersionOfPyPI(t *testing.T) {
	t.Parallel()

	w := worldWithPyPI(t, map[string]string{"2026.10.15.2049": ">=3", "1.0rc1": ">=3", "2027.1.0": ">=3"})

	for asked, version := range map[string]string{"2026.10.15.2049": "2026.10.15.2049", "1.0-RC1": "1.0rc1"} {
		w.expect("", "install --yes --no-hosts --no-start -- uvx shop=="+asked, 0, "pypi:shop "+version)

		if text := w.read("shop/mcp.json"); !strings.Contains(text, `"pypi:shop@`+version+`"`) {
			t.Error(text)
		}

		w.expect("", "ci", 0, "match the lockfile")
		w.expect("", "install --no-hosts", 0, "")
	}
}

func TestNewestReleaseForThisPython(t *testing.T) {
	t.Parallel()

	const install = "install --yes --no-hosts --no-start -- uvx shop"

	w := worldWithPyPI(t, map[string]string{"1.0.0": ">=3", "1.1.0": ">=3", "1.2.0": ">=3.998", "1.3.0": ">=3.999"})

	w.expect("", install+"==1.3.0", 3, "shop needs Python >=3.999, but this machine has")
	w.expect("", install, 0, "so mcpm takes the newest release that fits")
	w.expect("", "update --yes --no-hosts", 0, "")
	w.expect("", "list", 0, "1.1.0")
}
