package api

import (
	"bytes"
	"encoding/binary"
	"net/http"
	"strings"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
)

// answers caches complete responses to public reads, keyed by the generation of the catalog, so that any change
// invalidates them. It also adds an ETag to all other JSON that is read, and compresses it.
type answers struct {
	cache      core.Cache
	searches   core.Cache // searches is separate, so that many cheap lists do not evict the slowest responses.
	doorkeeper doorkeeper
	generation func() (local uint64, seen int64)
}

const (
	answerTTL    = 30 * time.Second // Install counts change without a new generation.
	officialTTL  = 5 * time.Minute  // The official API has no counts.
	maxAnswer    = 1 << 20          // maxAnswer limits a cached response, in bytes.
	maxAnswerURI = 512              // Longer URLs are not cached.
)

// privateCaching is for responses that only the caller may keep, and must revalidate with their ETag.
const privateCaching = "private, no-cache"

// noStore forbids all caching.
const noStore = "no-store"

// cacheable reports whether the response only depends on the URL and the catalog.
func cacheable(r *http.Request) bool {
	p := r.URL.Path

	return (r.Method == http.MethodGet || r.Method == http.MethodHead) && len(r.RequestURI) <= maxAnswerURI &&
		r.Header["Authorization"] == nil && r.Header["Mcpm-Command"] == nil && r.Context().Value(registryURLKey{}) == nil &&
		(strings.HasPrefix(p, "/v0") || strings.HasPrefix(p, "/api/v1/s") || strings.HasPrefix(p, "/api/v1/ca")) &&
		!strings.HasSuffix(p, "/reviews") && // Reviews change without an event.
		!strings.Contains(p, "/bundle/") && !(strings.Contains(p, "/versions/") && isMcpm(r.UserAgent())) // These count as downloads.
}

// key returns the cache key for the response to r. Gzip responses have a separate key, so that a hit never needs converting.
func (a *answers) key(r *http.Request) string {
	separator := " "
	if acceptsGzip(r) {
		separator = " gzip "
	}

	var generation [16]byte

	stamp, seen := a.generation()
	binary.LittleEndian.PutUint64(generation[:], stamp)
	binary.LittleEndian.PutUint64(generation[8:], uint64(seen))

	return r.RequestURI + separator + string(generation[:])
}

// isSearch reports whether the response lists the results of a search.
func isSearch(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Path, "/api/v1/search") || strings.Contains(r.URL.RawQuery, "search=")
}

func (a *answers) cacheOf(r *http.Request) core.Cache {
	if a.searches != nil && isSearch(r) {
		return a.searches
	}

	return a.cache
}

// ttlOf returns how long the response to a request is cached.
func ttlOf(r *http.Request) time.Duration {
	if strings.HasPrefix(r.URL.Path, "/v0") {
		return officialTTL
	}

	return answerTTL
}

const gzipMark = "z"

// kept is a cached response: "ETag newline route newline body". The ETag of a body in gzip has gzipMark in front.
type kept struct {
	representation
	route string
}

// storesCompressed reports whether the cache stores a response compressed. It compresses search results to save memory, because there are
// thousands of different searches but few different lists.
func storesCompressed(r *http.Request, rep representation) bool { return isSearch(r) && !rep.gzipped }

// lookup returns a cached response, whose body may be in scratch.
func (a *answers) lookup(r *http.Request, scratch *bytes.Buffer) (kept, bool) {
	b, ok := a.cacheOf(r).Get(r.Context(), a.key(r))
	if !ok {
		return kept{}, false
	}

	_, rest, _ := bytes.Cut(b, []byte{'\n'})
	_, body, ok := bytes.Cut(rest, []byte{'\n'})
	etag, route, _ := strings.Cut(string(b[:max(len(b)-len(body)-1, 0)]), "\n")

	k := kept{representation{body: body}, route}
	k.etag, k.gzipped = strings.CutPrefix(etag, gzipMark)
	if ok && storesCompressed(r, k.representation) {
		k.body, ok = unpack(scratch, body)
	}

	return k, ok
}

// readsJSON reports whether a request reads from the APIs, and not a file, which is streamed.
func readsJSON(c *gin.Context) bool {
	route := c.FullPath()

	return c.Request.Method == http.MethodGet && (strings.HasPrefix(route, "/api/") || strings.HasPrefix(route, "/v0")) &&
		!strings.Contains(route, "/bundle/") && !strings.Contains(route, "/mcpm/")
}

// record is middleware that buffers the response of the handler, caches it if it is public, and sends it.
func (a *answers) record(c *gin.Context) {
	if !readsJSON(c) {
		return
	}

	key := a.key(c.Request) // The key is read before the handler runs, so that concurrent changes are not missed.

	w := buffer(c)
	defer putBuffer(w.buf)

	if w.status != http.StatusOK || !strings.HasPrefix(w.Header().Get("Content-Type"), "application/json") {
		c.Writer.WriteHeader(w.status)
		_, _ = c.Writer.Write(w.buf.Bytes()) // A write only fails if the client has disconnected.

		return
	}

	rep := newRepresentation(c.Request, w.buf.Bytes())

	public, caching := cacheable(c.Request), w.Header().Get("Cache-Control")
	switch {
	case public && caching != noStore && w.buf.Len() <= maxAnswer:
		a.store(c, key, rep)
	case !public && caching == "":
		w.Header().Set("Cache-Control", privateCaching)
	}

	answer(c.Writer, c.Request, rep)
}

// buffer runs the remaining handlers, and returns their response instead of sending it.
func buffer(c *gin.Context) *recorder {
	w := &recorder{ResponseWriter: c.Writer, buf: getBuffer(), status: http.StatusOK}
	defer func() { c.Writer = w.ResponseWriter }() // This also runs after a panic, so that the client gets the error.

	c.Writer = w
	c.Next()

	return w
}

func (a *answers) store(c *gin.Context, key string, rep representation) {
	if isSearch(c.Request) && !a.doorkeeper.admits(c.Request.RequestURI) {
		return
	}

	body := rep.body
	if storesCompressed(c.Request, rep) {
		scratch := getBuffer()
		defer putBuffer(scratch)

		body = pack(scratch, body)
	}

	head := rep.etag + "\n" + c.FullPath() + "\n"
	if rep.gzipped {
		head = gzipMark + head
	}

	whole := make([]byte, 0, len(head)+len(body))
	a.cacheOf(c.Request).Set(c.Request.Context(), key, append(append(whole, head...), body...), ttlOf(c.Request))
}

// recorder is a gin.ResponseWriter that buffers the response.
type recorder struct {
	gin.ResponseWriter
	buf    *bytes.Buffer
	status int
}

// WriteHeader stores the status.
func (r *recorder) WriteHeader(status int) { r.status = status }

// WriteHeaderNow does nothing: the header is sent with the complete response.
func (r *recorder) WriteHeaderNow() {}

// Write buffers b.
func (r *recorder) Write(b []byte) (int, error) { return r.buf.Write(b) }

// WriteString buffers s.
func (r *recorder) WriteString(s string) (int, error) { return r.buf.WriteString(s) }

// Status returns the stored status.
func (r *recorder) Status() int { return r.status }

// Size returns the number of buffered bytes.
func (r *recorder) Size() int { return r.buf.Len() }

// Written reports whether anything was buffered.
func (r *recorder) Written() bool { return r.buf.Len() > 0 }
