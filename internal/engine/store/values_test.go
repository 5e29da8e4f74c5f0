package store_test

import (
	"encoding/json"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
)

func TestValueInJSON(t *testing.T) {
	for text, want := range map[string]store.Value{
		`"read"`:                          {Text: "read", Plain: true},
		`""`:                              {Plain: true},
		`{"kept":"keychain"}`:             {Kept: "keychain"},
		`{"kept":"file","inArgs":true}`:   {Kept: "file", InArgs: true},
		`{"inArgs":true}`:                 {InArgs: true},
		`{"inArgs":true,"value":"plain"}`: {Text: "plain", Plain: true, InArgs: true},
	} {
		var got store.Value
		if err := json.Unmarshal([]byte(text), &got); err != nil || got != want {
			t.Errorf("%s: %+v %v", text, got, err)
		}

		if back, err := json.Marshal(got); err != nil || string(back) != text {
			t.Errorf("%s is written as %s %v", text, back, err)
		}

		if got.Set() != (want.Plain || want.Kept != "") {
			t.Errorf("%s: set is %v", text, got.Set())
		}
	}

	for _, text := range []string{`1`, `["a"]`, `{"kept":1}`} {
		if err := json.Unmarshal([]byte(text), &store.Value{}); err == nil {
			t.Errorf("%s was read", text)
		}
	}
}

// TestValuesOfProjects: a project's value takes precedence over the global one. Permission for arguments counts from
// either place.
func TestValuesOfProjects(t *testing.T) {
	h := store.Home{Dir: t.TempDir()}
	p := store.Project{Dir: "/home/ana/shop"}

	name, err := core.ParseName("@acme/db")
	if err != nil {
		t.Fatal(err)
	}

	set := func(p store.Project, v map[string]store.Value, unset ...string) {
		t.Helper()

		if err := h.SetValues(p, name, v, unset); err != nil {
			t.Fatal(err)
		}
	}
	set(h.Global(), map[string]store.Value{"A": {Kept: "keychain"}, "B": {Text: "all", Plain: true}, "C": {Kept: "file", InArgs: true}})
	set(p, map[string]store.Value{"A": {InArgs: true}, "B": {Text: "mine", Plain: true}, "C": {Kept: "keychain"}})
	want := map[string]store.Value{
		"A": {Kept: "keychain", InArgs: true, Global: true}, "B": {Text: "mine", Plain: true}, "C": {Kept: "keychain", InArgs: true},
	}

	got, err := h.Values(p, name)
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Error(diff, err)
	}

	own, err := h.OwnValues(h.Global(), name)
	if err != nil || own["B"].Text != "all" || own["A"].Global {
		t.Errorf("%+v %v", own, err)
	}

	set(p, nil, "A", "B", "C")
	set(h.Global(), nil, "A", "B", "C")

	data, err := os.ReadFile(h.ValuesPath())
	if err != nil || strings.TrimSpace(string(data)) != "{}" {
		t.Errorf("%s %v", data, err)
	}

	info, err := os.Stat(h.ValuesPath())
	if err != nil || (info.Mode().Perm() != 0o600 && runtime.GOOS != "windows") { // Windows has no modes.
		t.Errorf("%v %v", info.Mode(), err)
	}
}
