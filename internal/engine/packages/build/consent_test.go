package build

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
)

// TestConsent: the user is asked once for each source, and other code needs another answer.
func TestConsent(t *testing.T) {
	h := store.Home{Dir: t.TempDir()}
	home := func() (store.Home, error) { return h, nil }
	a, b := Package{"pypi", "a", "1.0", "sha256:aa"}, Package{"npm", "b", "2.0", "sha512-bb"}

	var asked []string

	answer := true
	ask := func(_ context.Context, list []Package) (bool, error) {
		for _, p := range list {
			asked = append(asked, p.String())
		}

		return answer, nil
	}

	check := func(what string, c *Consent, want error, questions string, list ...Package) {
		t.Helper()

		asked = nil

		err := c.To(t.Context(), list...)
		if core.KindOf(err) != core.KindOf(want) || strings.Join(asked, ", ") != questions {
			t.Errorf("%s: asked about %q, %v", what, asked, err)
		}
	}

	refused := store.Refused("")
	first := &Consent{Home: home, Ask: ask}

	check("first", first, nil, "a 1.0", a)
	check("the same again", first, nil, "", a)
	check("another run", &Consent{Home: home}, nil, "", a)
	check("one of two is known", first, nil, "b 2.0", a, b)

	changed := a
	changed.Digest = "sha256:ac"

	check("other code without a terminal", &Consent{Home: home}, refused, "", changed)

	answer = false
	second := &Consent{Home: home, Ask: ask}

	check("no", second, refused, "a 1.0", changed)

	older := a
	older.Version = "0.9"

	check("another version after a no", second, refused, "", older)

	if !second.Refused() || first.Refused() {
		t.Error("refusals are not known")
	}

	check("a flag", &Consent{Home: home, Allow: true}, nil, "", changed)
	check("remembered after a flag", &Consent{Home: home}, nil, "", changed)

	if err := os.WriteFile(filepath.Join(h.Dir, "builds.json"), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}

	check("a damaged file", &Consent{Home: home, Allow: true}, core.Errorf(core.Invalid, ""), "", a)
}

// TestWithoutConsent: nothing runs without consent.
func TestWithoutConsent(t *testing.T) {
	b := newBuilder(t)
	b.Consent.Allow = false

	dir, err := shell(t.Context(), t, b, "echo >ran")
	if core.KindOf(err) != store.RefusedKind ||
		!strings.Contains(says(err), "clock 1.0 must be built on this machine, which needs your consent\nhint: run the command again with --allow-builds") {
		t.Error(says(err))
	}

	if _, err := os.Stat(filepath.Join(dir, "ran")); !errors.Is(err, os.ErrNotExist) {
		t.Error("it ran")
	}
}
