package cdn

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

func TestPolicy(t *testing.T) {
	const (
		forever = "max-age=31536000, immutable"
		bundle  = "/api/v1/servers/acme%2Fdb/bundle/1.0.0"
	)

	for _, c := range []struct {
		target, request, response string // A header is NAME=VALUE.
		status                    int
		plain, purged             string
	}{
		{"/new-route", "", "", 200, noStore, noStore},
		{"/new-route", "", "Cache-Control=public, max-age=60", 200, revalidated, revalidated},
		{"/api/v1/servers/acme%2Fdb/new", "", "Cache-Control=" + Brief, 200, revalidated, revalidated},
		{"/api/v1/servers/acme%2Fdb", "", "", 200, Brief, "public, max-age=30, s-maxage=86400"},
		{"/api/v1/servers/acme%2Fdb", "", "", 404, noStore, noStore},
		{"/api/v1/servers/acme%2Fdb", "", "", 308, noStore, noStore},
		{"/api/v1/servers/acme%2Fdb/versions/1.0.0?pr%6Fof=true", "", "Cache-Control=" + Brief, 200, revalidated, revalidated},
		{"/api/v1/servers/acme%2Fdb/versions/1.0.0", "Mcpm-Command=install", "", 200, noStore, noStore},
		{"/search?q=a", "Cookie=theme=dark", "", 304, Brief, "public, max-age=30, s-maxage=600"},
		{"/search?q=a", "Cookie=a=b; mcphub_renew=x", "Cache-Control=" + Brief, 200, revalidated, revalidated},
		{"/search?q=a", "", "Set-Cookie=a=b", 200, noStore, noStore},
		{"/search?q=a", "", "Cache-Control=no-store", 200, noStore, noStore},
		{"/api/v1/recalls", "", "Cache-Control=no-cache", 200, Brief, Brief},
		{"/api/v1/recalls", "", "Cache-Control=no-cache", 304, Brief, Brief},
		{"/api/v1/recalls?fresh=true", "", "Cache-Control=no-cache", 200, revalidated, revalidated},
		{"/status", "", "", 200, Brief, Brief},
		{bundle, "", "Cache-Control=" + forever, 206, "public, " + forever + halfMinute, "public, " + forever + oneDay},
		{bundle, "Authorization=Bearer x", "Cache-Control=" + forever, 200, "private, " + forever, "private, " + forever},
		{"/v2/acme/db/blobs/sha256:1", "Authorization=Bearer x", "Cache-Control=max-age=5", 200, "private, max-age=5", "private, max-age=5"},
		{"/v2/acme/db/manifests/latest", "", "", 200, noStore, noStore},
	} {
		for purged, want := range map[bool]string{false: c.plain, true: c.purged} {
			w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(core.SeeingPublic(t.Context()), http.MethodGet, c.target, nil)
			if name, value, ok := strings.Cut(c.request, "="); ok {
				r.Header.Set(name, value)
			}

			Policy{Purged: purged}.Wrap(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if name, value, ok := strings.Cut(c.response, "="); ok {
					w.Header().Set(name, value)
				}

				w.WriteHeader(c.status)
			})).ServeHTTP(w, r)

			if got := w.Header().Get("Cache-Control"); got != want || (w.Header().Get(TagHeader) != "") != (purged && strings.HasPrefix(want, "public")) {
				t.Errorf("%+v, purged %t: %v", c, purged, w.Header())
			}
		}
	}
}

func TestSpellingsHaveOneTag(t *testing.T) {
	for _, path := range []string{"/servers/@acme/my-db", "/api/v1/servers/%40ACME%2fmy_db", "/v0.1/servers/acme%2Fmy.db/versions/latest"} {
		u, _ := url.Parse(path)
		if tags := targetOf(u).tags(""); !strings.Contains(tags, serverTag("acme/my-db")) {
			t.Errorf("%s: %s", path, tags)
		}
	}
}

func FuzzTargetOf(f *testing.F) {
	for _, seed := range []string{"/", "/servers/a,all/b", "/v2/a/b/blobs/sha256:", "/api/v1/servers/%2F", "/log/tile/0"} {
		f.Add(seed)
	}

	valid := regexp.MustCompile(`^all(,[a-z]+(-[0-9a-f]{16})?){0,3}$`)

	f.Fuzz(func(t *testing.T, path string) {
		if u, err := url.Parse(path); err == nil && !valid.MatchString(targetOf(u).tags("")) {
			t.Error(targetOf(u).tags(""))
		}
	})
}
