package pypi

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi/wheel"
	"github.com/mcphub/mcphub/internal/format/pep508"
)

// world is a package index in memory: releases by "name version".
type world map[string]offer

// offer is a release on the index.
type offer struct {
	needs  []string
	python string
	yanked bool
	date   string
	source string
	first  string
	builds string
	with   []string
	tags   []string
	files  map[string]string
}

// parseWorld parses lines such as "a 1.0 yanked python>=3.12 tag:py3-none-win_amd64 | b>=2; c", and returns the other
// lines.
func parseWorld(text string) (world, []string) {
	w := world{}

	var other []string

	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)

		head, needs, _ := strings.Cut(line, "|")
		words := strings.Fields(head)

		if line == "" || strings.ContainsAny(line[:1], "#?=") {
			other = append(other, line)
			continue
		}

		o := offer{}

		for need := range strings.SplitSeq(needs, "&") {
			if need = strings.TrimSpace(need); need != "" {
				o.needs = append(o.needs, need)
			}
		}

		for _, word := range words[2:] {
			switch {
			case word == "yanked":
				o.yanked = true
			case strings.HasPrefix(word, "20"):
				o.date = word + "T12:00:00.5Z"
			case word == "source":
				o.source = "dynamic"
			case word == "static":
				o.source = word
			case strings.HasPrefix(word, "with:"):
				o.with = append(o.with, word[5:])
			case strings.HasPrefix(word, "tag:"):
				o.tags = append(o.tags, word[4:])
			case strings.HasPrefix(word, "python"):
				o.python = word[6:]
			}
		}

		w[words[0]+" "+words[1]] = o
	}

	return w, other
}

func (o offer) metadata(name, version string) string {
	text := fmt.Sprintf("Metadata-Version: 2.1\nName: %s\nVersion: %s\n", name, version)
	if o.python != "" {
		text += "Requires-Python: " + o.python + "\n"
	}

	for _, extra := range []string{"x", "y"} {
		text += "Provides-Extra: " + extra + "\n"
	}

	for _, need := range o.needs {
		text += "Requires-Dist: " + need + "\n"
	}

	return text
}

// wheel returns the bytes of a wheel, which only depend on its content.
func (o offer) wheel(name, version string) []byte {
	info := strings.ReplaceAll(name, "-", "_") + "-" + version + ".dist-info/"
	files := map[string]string{
		name + ".py": name + " = '" + version + "'\n", info + "METADATA": o.metadata(name, version), info + "WHEEL": "Wheel-Version: 1.0\nGenerator: " + name + "\n",
	}
	maps.Copy(files, o.files)

	record := info + "RECORD,,\n"

	for path, text := range files {
		sum := sha256.Sum256([]byte(text))
		record += fmt.Sprintf("%s,sha256=%s,%d\n", path, base64.RawURLEncoding.EncodeToString(sum[:]), len(text))
	}

	lines := strings.SplitAfter(record, "\n")
	slices.Sort(lines)

	files[info+"RECORD"] = strings.Join(lines, "")

	var b bytes.Buffer

	z := zip.NewWriter(&b)

	for _, path := range slices.Sorted(maps.Keys(files)) {
		w, err := z.Create(path)
		if err == nil {
			_, err = w.Write([]byte(files[path]))
		}

		if err != nil {
			panic(err) // There is no disk that could be full.
		}
	}

	if err := z.Close(); err != nil {
		panic(err)
	}

	return b.Bytes()
}

// ServeHTTP serves pages under /simple/ and files under /files/.
func (w world) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	parts := strings.Split(strings.Trim(r.URL.Path, "/"), "/")

	out.Header().Set("Cache-Control", "max-age=600")

	if len(parts) == 3 {
		name, version, _ := strings.Cut(parts[1], " ")
		if o, ok := w[parts[1]]; ok && strings.HasSuffix(parts[2], ".metadata") {
			fmt.Fprint(out, o.metadata(name, version))
		} else if ok {
			_, _ = out.Write(o.file(name, version, parts[2]))
		} else {
			http.NotFound(out, r)
		}

		return
	}

	files := []map[string]any{}

	for _, key := range slices.Sorted(maps.Keys(w)) {
		name, version, _ := strings.Cut(key, " ")
		if name != parts[1] {
			continue
		}

		o := w[key]
		add := func(file string) {
			sum := sha256.Sum256(o.file(name, version, file))

			one := map[string]any{
				"filename": file, "url": "/files/" + strings.ReplaceAll(key, " ", "%20") + "/" + file, "hashes": map[string]string{"sha256": hex.EncodeToString(sum[:])},
				"requires-python": o.python, "yanked": o.yanked, "core-metadata": strings.HasSuffix(file, ".whl"),
			}
			if o.date != "" {
				one["upload-time"] = o.date
			}

			files = append(files, one)
		}

		stem := strings.ReplaceAll(name, "-", "_") + "-" + version
		if o.source != "" {
			add(stem + ".tar.gz")
		} else if o.tags == nil {
			o.tags = []string{"py3-none-any"}
		}

		for _, tag := range o.tags {
			add(stem + "-" + tag + ".whl")
		}
	}

	if len(files) == 0 {
		http.NotFound(out, r)
		return
	}

	out.Header().Set("Content-Type", "application/vnd.pypi.simple.v1+json")
	_ = json.NewEncoder(out).Encode(map[string]any{"meta": map[string]string{"api-version": "1.0"}, "name": parts[1], "files": files})
}

// serve starts an index and returns an engine for it, for Linux.
func serve(t testing.TB, h http.Handler) (*Engine, string) {
	t.Helper()

	web := httptest.NewServer(h)
	t.Cleanup(web.Close)

	client := &fetch.Client{HTTP: web.Client(), Sleep: func(context.Context, time.Duration) error { return nil }}

	return &Engine{Fetch: client, Indexes: []Index{{URL: web.URL + "/simple"}}, Python: linux()}, web.URL + "/simple"
}

// linux is the interpreter of most tests.
func linux() wheel.Python { return wheel.CPython(wheel.Systems[0], 11, 7) }

// here lists the packages of a lock that an interpreter needs, such as "a 1.0, b 2.0".
func here(t testing.TB, l *Lock, p wheel.Python) string {
	t.Helper()

	var out []string

	for _, key := range slices.Sorted(maps.Keys(l.Packages)) {
		var one locked
		if err := json.Unmarshal(l.Packages[key], &one); err != nil {
			t.Fatal(err)
		}

		if one.Marker != "" {
			m, err := pep508.ParseMarker(one.Marker)
			if err != nil {
				t.Fatal(err)
			}

			if !m.True(p.Markers, "") {
				continue
			}
		}

		name, _, _ := strings.Cut(key, " ")
		out = append(out, name+" "+one.Version)
	}

	return strings.Join(out, ", ")
}

// says returns the message of an error with its reasons.
func says(err error) string {
	text := string(core.KindOf(err)) + ": " + err.Error()

	var e *core.Error
	if errors.As(err, &e) {
		for _, issue := range e.Issues {
			text += "\n" + issue.Message
		}
	}

	return text
}
