package api

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/mcphub/mcphub/internal/hub/platform/coalesce"
)

// worthGzip is the size in bytes from which responses are compressed. Smaller ones fit into one packet.
const worthGzip = 1024

// representation is the body of a response as it is sent. The ETag is weak, because it is the same with and without
// compression.
type representation struct {
	etag    string
	body    []byte
	gzipped bool
}

// newRepresentation compresses body if that is worthwhile and the client accepts it.
func newRepresentation(r *http.Request, body []byte) representation {
	sum := sha256.Sum256(body)
	etag := `W/"` + hex.EncodeToString(sum[:12]) + `"`

	if len(body) < worthGzip || !acceptsGzip(r) {
		return representation{etag: etag, body: body}
	}

	return representation{etag: etag, body: compress(body), gzipped: true}
}

// acceptsGzip reports whether Accept-Encoding names gzip with a weight above zero.
func acceptsGzip(r *http.Request) bool {
	for _, line := range r.Header["Accept-Encoding"] {
		for part := range strings.SplitSeq(line, ",") {
			coding, weight, _ := strings.Cut(part, ";")
			if !strings.EqualFold(strings.TrimSpace(coding), "gzip") {
				continue
			}

			_, weight, given := strings.Cut(weight, "=")

			return !given || strings.Trim(weight, "0. ") != ""
		}
	}

	return false
}

// compressors are reused, since each takes most of a megabyte.
var compressors = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(io.Discard, gzip.BestSpeed) // The level is valid.
	return w
}}

func compress(body []byte) []byte {
	buf := bytes.NewBuffer(make([]byte, 0, len(body)/4+256))

	w := compressors.Get().(*gzip.Writer)
	defer compressors.Put(w)

	w.Reset(buf)
	_, _ = w.Write(body) // A buffer does not fail.
	_ = w.Close()

	return buf.Bytes()
}

// answer sends a representation, or 304 if the client has it, and returns the status. Unless the headers say otherwise,
// it is JSON that everyone may cache.
func answer(w http.ResponseWriter, r *http.Request, rep representation) int {
	h := w.Header()
	values := []string{rep.etag, strconv.Itoa(len(rep.body))}

	h["Etag"] = values[:1:1]
	h["Vary"] = varyEncoding
	if h["Cache-Control"] == nil {
		h["Cache-Control"] = listCaching
	}

	if match := r.Header["If-None-Match"]; len(match) > 0 && (match[0] == "*" || strings.Contains(match[0], strings.TrimPrefix(rep.etag, "W/"))) {
		w.WriteHeader(http.StatusNotModified)
		return http.StatusNotModified
	}

	if h["Content-Type"] == nil {
		h["Content-Type"] = jsonType
	}

	if rep.gzipped {
		h["Content-Encoding"] = gzipEncoding
	}

	h["Content-Length"] = values[1:]

	w.WriteHeader(http.StatusOK)
	_ = coalesce.Write(w, r, rep.body) // A write only fails if the client has disconnected.

	return http.StatusOK
}
