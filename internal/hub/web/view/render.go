package view

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/cdn"
	"github.com/mcphub/mcphub/internal/hub/web/static"
)

// csp lets a page load only what this hub serves, and no script or style in the page itself.
const csp = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src " +
	"'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// AllowFormsToLeave lets the response to a page's forms redirect to other sites. Browsers apply form-action to every redirect
// that follows, including those of the other site, so no list of hosts would do.
func AllowFormsToLeave(w http.ResponseWriter) {
	w.Header().Set("Content-Security-Policy", strings.Replace(csp, " form-action 'self';", "", 1))
}

// NoStore is the Cache-Control header of a page that neither the hub nor a proxy may keep.
const NoStore = "no-store"

const htmlType = "text/html; charset=utf-8"

// answer buffers the response of a page until it is complete.
type answer struct {
	header http.Header
	status int
	body   *bytes.Buffer

	problem   string // problem is the text of an error page.
	unchanged bool   // See Unchanged.
}

func (a *answer) replaceBody(page []byte) {
	a.body.Reset()
	a.body.Write(page)
}

// bodies is a pool of buffers for pages.
var bodies = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// maxBody is the largest buffer that is used again, in bytes.
const maxBody = 256 << 10

// free returns the buffer to the pool. The answer must not be used afterward.
func (a *answer) free() {
	if a.body.Cap() <= maxBody {
		a.body.Reset()
		bodies.Put(a.body)
	}
}

func (a *answer) Header() http.Header { return a.header }

// WriteHeader notes the status.
func (a *answer) WriteHeader(status int) { a.status = status }

// Write keeps b.
func (a *answer) Write(b []byte) (int, error) { return a.body.Write(b) }

type PageFunc func(http.ResponseWriter, *http.Request) error

var errPanic = errors.New("panic")

// run turns a panic into an error, so that the visitor gets a page instead of the API's JSON.
func (fn PageFunc) run(w http.ResponseWriter, r *http.Request) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v\n%s", errPanic, p, debug.Stack())
		}
	}()

	return fn(w, r)
}

// Page turns the function of a page into a handler, which identifies the visitor and shows errors as pages.
func (s *Site) Page(fn PageFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		r = s.visit(w, r)
		if !s.finishPress(w, r) {
			s.respond(w, r, fn)
		}
	}
}

// Fail shows an error as a page, for handlers that write their other answers themselves.
func (s *Site) Fail(w http.ResponseWriter, r *http.Request, err error) {
	s.respond(w, r, func(http.ResponseWriter, *http.Request) error { return err })
}

func (s *Site) respond(w http.ResponseWriter, r *http.Request, fn PageFunc) {
	a := s.answerTo(w.Header(), r, fn)
	defer a.free()

	a.header.Set("Cache-Control", NoStore)
	s.send(w, r, a.header.Get("Content-Type"), a.status, a.body.Bytes(), nil)
}

// render runs a page's function. The answer shares the header h.
func (s *Site) render(h http.Header, r *http.Request, fn PageFunc) *answer {
	a := &answer{header: h, status: http.StatusOK, body: bodies.Get().(*bytes.Buffer)}
	if err := fn.run(a, r); err != nil {
		a.body.Reset()

		show := PageFunc(func(http.ResponseWriter, *http.Request) error { return s.problem(a, r, err) })
		if err := show.run(a, r); err != nil {
			s.Log.Error("page failed", "path", r.URL.Path, "error", err)

			a.status = http.StatusInternalServerError
			a.body.Reset()
			a.body.WriteString("The page could not be rendered.\n")
			h.Set("Content-Type", "text/plain; charset=utf-8")
		}
	}

	return a
}

const (
	cacheTTL      = 30 * time.Second // Install counts and relative times change without a generation.
	maxCachedPage = 256 << 10        // The largest compressed page that is cached, in bytes.
	maxCachedURI  = 512
	worthGzip     = 1024
)

// Cached is like Page, for pages that are the same for all anonymous visitors. They are cached, compressed, until the catalog
// changes.
func (s *Site) Cached(fn PageFunc) http.HandlerFunc { return s.CachedIn(s.Cache, fn) }

// CachedIn is like Cached with another cache, which may be nil.
func (s *Site) CachedIn(cache core.Cache, fn PageFunc) http.HandlerFunc {
	slow := s.Page(fn)

	return func(w http.ResponseWriter, r *http.Request) {
		if hasSession(r) {
			slow(w, r)
			return
		}

		key := ""

		r, known := withoutTracking(r)
		if uri := r.URL.EscapedPath() + "?" + r.URL.RawQuery; known && cache != nil && len(uri) <= maxCachedURI {
			local, seen := s.Registry.Generation()
			key = "page " + uri + " " + strconv.FormatUint(local, 36) + "." + strconv.FormatInt(seen, 36)
		}

		kept := stored(r.Context(), cache, key)
		if kept == nil {
			var own *answer

			kept, own = s.renderLimited(w, r, cache, key, fn)
			switch {
			case own != nil:
				own.header.Set("Cache-Control", NoStore)
				s.send(w, r, own.header.Get("Content-Type"), own.status, own.body.Bytes(), nil)
				own.free()

				return
			case kept == nil:
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
		}

		s.public(w, r, kept)
	}
}

// stored returns a cached page, or nil. The value is three lines (content type, purge tags, and ETag), followed by the compressed
// page.
func stored(ctx context.Context, cache core.Cache, key string) []byte {
	if key == "" {
		return nil
	}

	b, _ := cache.Get(ctx, key)

	return b
}

// renderLimited renders a page once the limiter allows it. It returns the page in its cached form, or else a response for this request
// alone. If the request has ended, it returns neither.
func (s *Site) renderLimited(w http.ResponseWriter, r *http.Request, cache core.Cache, key string, fn PageFunc) ([]byte, *answer) {
	ctx, give, err := s.Rendering.Acquire(r.Context())
	if err != nil {
		return nil, nil
	}
	defer give()

	if b := stored(ctx, cache, key); b != nil { // Another request has stored it.
		return b, nil
	}

	r = r.WithContext(ctx)

	a := s.render(w.Header(), r, fn)
	if a.status != http.StatusOK || a.header.Get("Location") != "" || a.header.Get("Cache-Control") == NoStore {
		return nil, a
	}
	defer a.free()

	page := a.body.Bytes()
	PackInto(a.body, page)
	small := a.body.Bytes()[len(page):]
	sum := sha256.Sum256(small)

	b := slices.Concat([]byte(a.header.Get("Content-Type")+"\n"+a.header.Get(cdn.TagHeader)+"\n"+`W/"`+hex.EncodeToString(sum[:10])+"\"\n"), small)
	if key != "" && len(small) <= maxCachedPage {
		cache.Set(r.Context(), key, b, cacheTTL)
	}

	return b, nil
}

// parameters are those of cached pages, besides the facets.
var parameters = []string{"after", "exact", "from", "page", "path", "prefix", "q", "scope", "server", "shown", "sort", "to", "topic", "type"}

// withoutTracking returns a request without the parameters that other sites add to links, and whether it has only known ones. A page
// with others is not cached, since it may depend on them.
func withoutTracking(r *http.Request) (_ *http.Request, known bool) {
	if r.URL.RawQuery == "" {
		return r, true
	}

	query := r.URL.Query()
	known = true

	for name := range query {
		if strings.HasPrefix(name, "utm_") || slices.Contains([]string{"fbclid", "gclid", "ref"}, name) {
			query.Del(name)
		} else if !slices.Contains(parameters, name) && !slices.Contains(core.Facets, core.Facet(name)) {
			known = false
		}
	}

	r = r.Clone(r.Context())
	r.URL.RawQuery = query.Encode()

	return r, known
}

// public sends a cached page, with headers that let shared caches keep it briefly.
func (s *Site) public(w http.ResponseWriter, r *http.Request, kept []byte) {
	kind, rest, _ := bytes.Cut(kept, []byte{'\n'})
	shown, rest, _ := bytes.Cut(rest, []byte{'\n'})
	tag, small, _ := bytes.Cut(rest, []byte{'\n'})
	etag := string(tag)
	h := w.Header()
	h.Set("Cache-Control", cdn.Brief)
	h.Add("Vary", "Cookie")
	h.Set("ETag", etag)
	h.Set(cdn.TagHeader, string(shown))

	if strings.Contains(r.Header.Get("If-None-Match"), etag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}

	s.send(w, r, string(kind), http.StatusOK, nil, small)
}

// send writes a response. The caller passes the body as plain, as small (its compressed form), or both.
func (s *Site) send(w http.ResponseWriter, r *http.Request, kind string, status int, plain, small []byte) {
	h := w.Header()
	h.Set("Content-Type", kind)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer") // Keep secret links and search terms from reaching other sites.

	if kind == htmlType {
		h.Set("Content-Security-Policy", cmp.Or(h.Get("Content-Security-Policy"), csp))
		h.Set("Permissions-Policy", "camera=(), microphone=(), geolocation=()")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
	}

	h.Add("Vary", "Accept-Encoding")

	body := plain
	switch {
	case static.AcceptsGzip(r) && (len(small) > 0 || len(plain) > worthGzip) && kind != PNGType:
		if len(small) == 0 {
			small = Pack(plain)
		}

		h.Set("Content-Encoding", "gzip")

		body = small
	case plain == nil && len(small) > 0:
		var err error
		if body, err = Unpack(small); err != nil {
			http.Error(w, "cannot read the page", http.StatusInternalServerError)
			return
		}
	}

	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body) // A write only fails if the browser has disconnected.
}

// Show renders a component as an HTML page.
func (s *Site) Show(w http.ResponseWriter, r *http.Request, status int, page templ.Component) error {
	w.Header().Set("Content-Type", htmlType)
	w.WriteHeader(status)

	return page.Render(r.Context(), w)
}

// Write sends a response that is not an HTML page.
func (s *Site) Write(w http.ResponseWriter, kind string, body []byte) error {
	w.Header().Set("Content-Type", kind)
	_, err := w.Write(body)

	return err
}

// Redirect sends the browser to a path of this hub.
func (s *Site) Redirect(w http.ResponseWriter, status int, path string) error {
	w.Header().Set("Location", s.Prefix+path)
	w.WriteHeader(status)

	return nil
}

const PNGType = "image/png"
