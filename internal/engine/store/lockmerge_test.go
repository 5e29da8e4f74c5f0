package store_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/store"
)

func conflicted(base string) string {
	entry := func(name string) string {
		return `"@acme/` + name + `": {"version": "1.0.0", "manifest": "` + manifestDigest + `"}` + "\n"
	}

	return "{\"lockfileVersion\": 1, \"servers\": {\n<<<<<<< HEAD\n" + entry("a") + base + "=======\n" + entry("b") + ">>>>>>> other\n}}\n"
}

func TestLockfileSides(t *testing.T) {
	utf16 := "\xff\xfe" + strings.Join(strings.Split(conflicted(""), ""), "\x00") + "\x00"

	for _, text := range []string{
		conflicted(""), conflicted("||||||| base\nanything\n"), strings.ReplaceAll(conflicted("|||||||\n"), "\n", "\r\n"), "\xef\xbb\xbf" + conflicted(""), utf16,
	} {
		ours, theirs, err := store.ParseLockfileSides([]byte(text))
		if err != nil || fmt.Sprint(ours.Names(), theirs.Names()) != "[@acme/a] [@acme/b]" {
			t.Errorf("%q: %v, %v, %v", text, ours, theirs, err)
		}
	}

	for text, want := range map[string]string{
		strings.Replace(conflicted(""), ">>>>>>> other\n", "", 1):     "line 2, column 1: the merge conflict has no end",
		strings.Replace(conflicted(""), `"@acme/b":`, `"@acme/b"`, 1): "line 5, column 11: not JSON",
	} {
		if _, _, err := store.ParseLockfileSides([]byte(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v; want %s", err, want)
		}
	}
}

func FuzzLockfileSides(f *testing.F) {
	f.Add([]byte(conflicted("|||||||\n")))
	f.Fuzz(func(_ *testing.T, data []byte) { _, _, _ = store.ParseLockfileSides(data) })
}
