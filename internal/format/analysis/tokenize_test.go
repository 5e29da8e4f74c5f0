package analysis_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/analysis"
)

func termsOf(list []analysis.Word) string {
	var out []string
	for _, w := range list {
		out = append(out, strings.Join(append([]string{w.Term}, w.Parts...), "/"))
	}

	return strings.Join(out, " ")
}

func TestSplit(t *testing.T) {
	for text, want := range map[string]string{
		"":                         "",
		"Reads files":              "read file",
		"readFile2db":              "readfile2db/read/file/2/db",
		"HTTPServer s3 k8s":        "httpserver/http/server s3/s/3 k8s/k/8/s",
		"list_tables, by-name!":    "list tabl by name",
		"数据库":                      "数 据 数据 库 据库",
		"Übersicht 🙂 Straße":       "übersicht straße",
		strings.Repeat("x", 100):   strings.Repeat("x", 64),
		"Ｎｏｔｅｓ　ＡＰＩ":                "note api",
		"ﾃﾞｰﾀ":                     "デ ー デー タ ータ",
		"cafe\u0301":               "café",
		"\xff\xfe a":               "a",
		"queries querying queried": "queri queri queri",
	} {
		if got := termsOf(analysis.Tokenize(text, 50)); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}

	if got := analysis.Tokenize(strings.Repeat("a ", 100), 7); len(got) != 7 {
		t.Errorf("%d words", len(got))
	}
}

func TestPhrases(t *testing.T) {
	phrases := func(text string) string {
		var out []string
		for _, p := range analysis.Phrases(text, 20) {
			out = append(out, fmt.Sprintf("%s=%d", termsOf(p.Words), len(p.Synonyms)))
		}

		return strings.Join(out, " | ")
	}
	for text, want := range map[string]string{
		"zebra":                 "zebra=0",
		"K8S cluster":           "k8s/k/8/s=1 | cluster=1",
		"merge request reviews": "merg request=2 | review=0",
		"Datenbank":             "datenbank=1",
		"terminal":              "termin=0",
	} {
		if got := phrases(text); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}

	if p := analysis.Phrases("查询数据库", 20); len(p) != 2 || p[0].English == "" {
		t.Errorf("%+v", p)
	}
}

func TestEnglish(t *testing.T) {
	for text, want := range map[string]string{
		"Datenbank abfragen": "database query", "enviar un correo electrónico": "send email",
		"un deux": "un deux", "カレンダー": "calendar", "搜索网页": "search website", "read files": "read files", "": "",
	} {
		if got := analysis.Translate(text, 20); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestTypoCost(t *testing.T) {
	if swap, other := analysis.TypoCost("tiem", "time"), analysis.TypoCost("tiem", "them"); swap != 1 || other != 2 || analysis.TypoCost("abc", "abc") != 0 {
		t.Errorf("letters in another order: %d, another letter: %d", swap, other)
	}
}

func FuzzTokenize(f *testing.F) {
	f.Add("readFile2db 数据库 Übersicht")
	f.Fuzz(func(t *testing.T, text string) {
		for _, w := range analysis.Tokenize(text, 50) {
			if w.Lower == "" || len(w.Lower) > 64 || len(w.Term) > 64 {
				t.Fatalf("%q: %+v", text, w)
			}
		}

		analysis.Phrases(text, 50)
		analysis.Translate(text, 50)
	})
}
