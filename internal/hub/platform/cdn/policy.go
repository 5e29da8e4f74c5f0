package cdn

import (
	"net/http"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Values of Cache-Control.
const (
	// Brief expires within a minute, even in a cache that is never purged.
	Brief = "public, max-age=30, stale-while-revalidate=20"

	noStore     = "no-store"
	revalidated = "private, no-cache"
)

// VaryJSON is the Vary header of public JSON. It keeps a cache from giving the anonymous view to someone with a key.
const VaryJSON = "Accept-Encoding, Authorization"

// Lifetimes in a shared cache.
const (
	halfMinute = ", s-maxage=30"
	tenMinutes = ", s-maxage=600"
	oneDay     = ", s-maxage=86400"
)

// Policy sets Cache-Control, Vary, and the tags of responses.
type Policy struct {
	Purged  bool // Purged reports whether the shared caches are purged after changes, and may therefore keep responses longer.
	Private bool // Private keeps all responses out of shared caches, for a hub that requires sign-in.
}

// Wrap applies the policy to all responses of a handler. Paths must not have the path of base-url.
func (p Policy) Wrap(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		out := &Writer{ResponseWriter: w, Before: func(status int) { p.apply(w.Header(), r, status) }}

		next.ServeHTTP(out, r)
		out.Begin(http.StatusOK)
	})
}

// HasCredentials reports whether a request has a token, or any cookie of the hub.
func HasCredentials(r *http.Request) bool {
	return r.Header["Authorization"] != nil ||
		slices.ContainsFunc(r.Header["Cookie"], func(line string) bool { return strings.Contains(line, "mcphub_") })
}

// Listed reports whether shared caches may store a route at all.
func Listed(r *http.Request) bool { return targetOf(r.URL).class != private }

func (p Policy) apply(h http.Header, r *http.Request, status int) {
	own := h.Get("Cache-Control")
	shown := h.Get(TagHeader)
	h.Del(TagHeader)

	succeeded := status == http.StatusOK || status == http.StatusPartialContent || status == http.StatusNotModified

	switch {
	case !succeeded, own == noStore, h["Set-Cookie"] != nil, r.Method != http.MethodGet && r.Method != http.MethodHead:
		h.Set("Cache-Control", noStore)
		return
	case strings.HasPrefix(own, "private"):
		return
	}

	t := targetOf(r.URL)
	if p.Private || t.class == private || !isShareable(r) {
		h.Set("Cache-Control", privateCacheControl(t.class, own))
		return
	}

	h.Set("Cache-Control", p.sharedCacheControl(t.class, own))

	if !t.class.isFile() && !slices.Contains(h["Vary"], "Cookie") {
		h.Set("Vary", VaryJSON)
	}

	if p.Purged {
		h.Set(TagHeader, t.tags(shown))
	}
}

// isShareable reports whether a response may be shared with other clients. A request for a version's proof is not shared, because
// the hub counts it as a download. Nor is one that asks for a fresh answer.
func isShareable(r *http.Request) bool {
	if HasCredentials(r) || !core.ViewerOf(r.Context()).Public() || r.Header["Mcpm-Command"] != nil {
		return false
	}

	if r.URL.RawQuery == "" {
		return true
	}

	query := r.URL.Query()
	wantsFresh := r.URL.Path == "/api/v1/recalls" && query.Has(wire.FreshParameter)

	return !query.Has("proof") && !wantsFresh
}

// lifetime returns the max-age from a handler's Cache-Control header, or the default.
func lifetime(own string) string {
	if rest := strings.TrimPrefix(own, "public, "); strings.HasPrefix(rest, "max-age=") {
		return rest
	}

	return "max-age=30"
}

func privateCacheControl(c class, own string) string {
	switch {
	case c.isFile():
		return "private, " + lifetime(own)
	case own == "":
		return noStore
	}

	return revalidated
}

func (p Policy) sharedCacheControl(c class, own string) string {
	browser := "public, max-age=30"
	if c.isFile() {
		browser = "public, " + lifetime(own)
	}

	switch {
	case c == constant:
		return browser
	case !p.Purged && c.isFile():
		return browser + halfMinute
	case !p.Purged, c == brief:
		return Brief
	case c == catalog, c == picture && !strings.Contains(own, "max-age=86400"): // A placeholder icon is temporary.
		return browser + tenMinutes
	}

	return browser + oneDay
}
