package npm

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
)

func TestCommon(t *testing.T) {
	registry := newShelf(t, `
		one@1.0.0 a@^1 rare@1
		two@1.0.0 a@^1 b@2
		rare@1.0.0 c@1
		a@1.2.0 b@1 ?optional@1 peer:beside@1
		b@1.0.0 a@1 c@1
		b@2.0.0
		c@1.0.0
		optional@1.0.0
		beside@1.0.0`)

	var trees []map[string]json.RawMessage

	for _, name := range []string{"one", "two"} {
		root, err := buildTree(t.Context(), registry, name, &Manifest{Dependencies: dependencies{{name, "1.0.0"}}}, nil)
		if err != nil {
			t.Fatal(err)
		}

		packages, err := lock(root)
		if err != nil {
			t.Fatal(err)
		}

		trees = append(trees, packages)
	}

	text, err := Common(trees, 2)
	if want := "a@1.2.0 b@1.0.0\nb@1.0.0 a@1.2.0 c@1.0.0\n"; err != nil || text != want {
		t.Fatalf("got %q, %v, want %q", text, err, want)
	}

	list := parseCommon(text + "a@2.0.0 @new/d@1.0.0\n")

	for rng, want := range map[string][]string{
		"^1":    {"b", "a", "c"},
		">=1":   {"@new/d"},
		"1.0.0": nil,
		"next":  nil,
	} {
		seen := map[string]bool{}
		if got := list.below(parseSpec("a", rng), seen); !slices.Equal(got, want) {
			t.Errorf("a %s: got %q, want %q", rng, got, want)
		}

		if again := list.below(parseSpec("a", rng), seen); again != nil {
			t.Errorf("a %s: got %q again", rng, again)
		}
	}
}

// TestBuiltInCommon: the names become parts of URLs.
func TestBuiltInCommon(t *testing.T) {
	for release := range strings.FieldsSeq(commonText) {
		if name, version := splitRelease(release); parseSpec(name, version).bad {
			t.Errorf("%q is not a release", release)
		}
	}
}

// TestExpected: deep levels are requested before the first has answered. The registry decides the tree, even if it never
// answers for the expected packages.
func TestExpected(t *testing.T) {
	const sdk = "@modelcontextprotocol/sdk"

	expected := builtIn().below(parseSpec(sdk, "^1"), map[string]bool{})
	if len(expected) <= fetch.AtOnce {
		t.Fatal("too little is known of the SDK to fill the queue")
	}

	files := func(name, version string) map[string]string {
		needs := map[string]string{"x": `"` + sdk + `": "^1"`, sdk: `"y": "^1"`}[name]
		return map[string]string{"package.json": `{"name": "` + name + `", "version": "` + version + `", "dependencies": {` + needs + `}}`}
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	asked, tell := context.WithCancel(ctx)
	defer tell()

	var waiting atomic.Int32

	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch name := r.URL.Path[1:]; {
		case slices.Contains(expected, name):
			if waiting.Add(1) == maxGuesses/2 { // Versions of one package share a request.
				tell()
			}

			<-r.Context().Done()

			return
		case name == sdk:
			<-asked.Done()
		}

		npmtest.Handler(files).ServeHTTP(w, r)
	}))
	defer web.Close()

	e := engine(t, Host{}, files)
	e.Config = ReadConfig([]string{"npm_config_registry=" + web.URL}, "", "")

	packages, err := e.Resolve(ctx, "x", "1.0.0")
	if err != nil {
		t.Fatal(err)
	}

	if got, want := tree(t, packages), sdk+"@1.0.0, x@1.0.0, y@1.0.0"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
