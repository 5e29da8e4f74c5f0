package api

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/klauspost/compress/s2"
	"github.com/mcphub/mcphub/internal/hub"
)

// answers caches complete responses to public reads, keyed by the generation of the catalog, so that any change
// invalidates them. It also adds an ETag to each response.
type answers struct {
	cache      hub.Cache
	searches   hub.Cache // a separate share, since they are the slowest and many cheap lists must not evict them
	generation func() (local uint64, seen int64)
}

const (
	answerTTL    = 30 * time.Second // install counts change without a new generation
	officialTTL  = 5 * time.Minute  // the official API has no counts
	maxAnswer    = 1 << 20          // maximum size of a cached response
	maxAnswerURI = 512              // longer URLs are not cached
)

// cacheControl allows a CDN to cache lists for 30 seconds, and to serve stale ones while it revalidates.
const cacheControl = "public, max-age=30, stale-while-revalidate=300"

// noStore forbids all caching.
const noStore = "no-store"

// cacheable reports whether the response only depends on the URL and the catalog.
func cacheable(r *http.Request) bool {
	p := r.URL.Path

	return r.Method == http.MethodGet && len(r.RequestURI) <= maxAnswerURI && r.Header["Authorization"] == nil && r.Header["Mcpm-Command"] == nil &&
		(strings.HasPrefix(p, "/v0") || strings.HasPrefix(p, "/api/v1/s") || strings.HasPrefix(p, "/api/v1/ca")) &&
		!strings.Contains(p, "/bundle/") && !(strings.Contains(p, "/versions/") && isMcpm(r.UserAgent())) // counted as a download
}

// key returns the cache key for the response to r.
func (a *answers) key(r *http.Request) string {
	local, seen := a.generation()
	return r.RequestURI + " " + strconv.FormatUint(local, 36) + "." + strconv.FormatInt(seen, 36)
}

// isSearch reports whether the response lists the results of a search.
func isSearch(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Path, "/api/v1/search") || strings.Contains(r.URL.RawQuery, "search=")
}

// cacheOf returns the cache for a request.
func (a *answers) cacheOf(r *http.Request) hub.Cache {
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

// kept is a cached response: "ETag newline route newline body". The body is compressed if the response lists the results
// of a search: users send thousands of different ones, but few different lists.
type kept struct {
	etag, route string
	body        []byte
}

func (a *answers) lookup(r *http.Request) (kept, bool) {
	b, ok := a.cacheOf(r).Get(r.Context(), a.key(r))
	if !ok {
		return kept{}, false
	}

	etag, rest, ok := bytes.Cut(b, []byte{'\n'})
	route, body, more := bytes.Cut(rest, []byte{'\n'})

	return kept{etag: string(etag), route: string(route), body: body}, ok && more
}

// unpacked has buffers for decompressed responses.
var unpacked = sync.Pool{New: func() any { return new([]byte) }}

// answerKept sends a cached response, and returns the status.
func answerKept(w http.ResponseWriter, r *http.Request, k kept) int {
	if !isSearch(r) {
		return answer(w, r, k.etag, k.body)
	}

	buf := unpacked.Get().(*[]byte)
	defer unpacked.Put(buf)

	body, err := s2.Decode(*buf, k.body)
	if err != nil {
		panic("api: answerKept: " + err.Error()) // record compressed it
	}

	*buf = body

	return answer(w, r, k.etag, body)
}

// record is middleware that buffers the response of the handler, caches it and sends it.
func (a *answers) record(c *gin.Context) {
	if !cacheable(c.Request) {
		return
	}

	key := a.key(c.Request) // before the handler runs, so that concurrent changes are not missed
	w := &recorder{ResponseWriter: c.Writer, status: http.StatusOK}
	c.Writer = w
	c.Next()

	c.Writer = w.ResponseWriter
	if w.status != http.StatusOK || !strings.HasPrefix(w.Header().Get("Content-Type"), "application/json") {
		w.ResponseWriter.WriteHeader(w.status)
		_, _ = w.ResponseWriter.Write(w.buf.Bytes()) // the client has disconnected

		return
	}

	body := w.buf.Bytes()
	sum := sha256.Sum256(body)

	etag := `"` + hex.EncodeToString(sum[:12]) + `"`

	if len(body) <= maxAnswer && w.Header().Get("Cache-Control") != noStore {
		stored := body
		if isSearch(c.Request) {
			stored = s2.Encode(nil, body)
		}

		head := etag + "\n" + c.FullPath() + "\n"
		whole := make([]byte, 0, len(head)+len(stored))
		a.cacheOf(c.Request).Set(c.Request.Context(), key, append(append(whole, head...), stored...), ttlOf(c.Request))
	}

	answer(c.Writer, c.Request, etag, body)
}

// answer sends JSON, or 304 if the client has it, and returns the status.
func answer(w http.ResponseWriter, r *http.Request, etag string, body []byte) int {
	h := w.Header()
	values := []string{etag, strconv.Itoa(len(body))}

	h["Etag"] = values[:1:1]
	if h["Cache-Control"] == nil {
		h["Cache-Control"] = listCaching
	}

	if match := r.Header["If-None-Match"]; len(match) > 0 && strings.Contains(match[0], etag) {
		w.WriteHeader(http.StatusNotModified)
		return http.StatusNotModified
	}

	h["Content-Type"] = jsonType
	h["Content-Length"] = values[1:]

	w.WriteHeader(http.StatusOK)
	_, _ = w.Write(body) // the client has disconnected

	return http.StatusOK
}

// recorder is a gin.ResponseWriter that buffers the response.
type recorder struct {
	gin.ResponseWriter
	buf    bytes.Buffer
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
