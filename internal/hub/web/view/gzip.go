package view

import (
	"bytes"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
)

// gzipLevel makes pages a tenth smaller than the fastest level. The next one gains 1%, and takes twice as long.
const gzipLevel = 6

// compressors is a pool of compressors, each of which takes most of a megabyte.
var compressors = sync.Pool{New: func() any {
	w, err := gzip.NewWriterLevel(io.Discard, gzipLevel)
	if err != nil {
		panic("zip: " + err.Error()) // The level is a constant.
	}

	return w
}}

// Pack compresses with gzip.
func Pack(b []byte) []byte {
	var buf bytes.Buffer
	buf.Grow(len(b)/4 + 256)
	PackInto(&buf, b)

	return buf.Bytes()
}

// PackInto adds to buf what Pack returns.
func PackInto(buf *bytes.Buffer, b []byte) {
	w := compressors.Get().(*gzip.Writer)
	w.Reset(buf)
	_, _ = w.Write(b) // A buffer does not fail.
	_ = w.Close()
	compressors.Put(w)
}

var decompressors = sync.Pool{New: func() any { return new(gzip.Reader) }}

// Unpack undoes Pack.
func Unpack(b []byte) ([]byte, error) {
	r := decompressors.Get().(*gzip.Reader)
	defer decompressors.Put(r)

	if err := r.Reset(bytes.NewReader(b)); err != nil {
		return nil, err
	}

	var out bytes.Buffer
	out.Grow(5 * len(b))
	_, err := out.ReadFrom(r)

	return out.Bytes(), err
}
