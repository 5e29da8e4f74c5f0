package store_test

import (
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
)

func TestReleaseAge(t *testing.T) {
	for text, want := range map[string]time.Duration{"7d": 7 * 24 * time.Hour, "36h": 36 * time.Hour, "0": 0, "": 0} {
		s, err := store.LoadSettings("", "", func(name string) string {
			return map[string]string{"MCPM_MINIMUM_RELEASE_AGE": text, "MCPM_MINIMUM_RELEASE_AGE_EXCLUDE": "@acme/*, npm:zod"}[name]
		})
		if err != nil || s.MinimumReleaseAge != want {
			t.Errorf("%q: %v, %v", text, s, err)
			continue
		}

		now := time.Now()
		for _, x := range []struct {
			kind, name string
			free       bool
		}{{"", "acme/db", true}, {"", "other/db", false}, {"npm", "zod", true}, {"npm", "@acme/db", false}, {"pypi", "zod", false}} {
			err := s.TooNew(x.kind, x.name, "1.0.0", now)
			if refused := core.KindOf(err) == store.RefusedKind; refused != (want > 0 && !x.free) {
				t.Errorf("%q, %s:%s published now: %v", text, x.kind, x.name, err)
			}

			if err := s.TooNew(x.kind, x.name, "1.0.0", now.Add(-8*24*time.Hour)); err != nil {
				t.Errorf("%q, %s:%s published eight days ago: %v", text, x.kind, x.name, err)
			}
		}
	}

	for _, text := range []string{"soon", "-1d", "7", "9999d"} {
		_, err := store.LoadSettings("", "", func(name string) string { return map[string]string{"MCPM_MINIMUM_RELEASE_AGE": text}[name] })
		if core.KindOf(err) != core.Invalid || !strings.Contains(err.Error(), text) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
